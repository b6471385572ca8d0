package memory

import (
	"math"
	"strconv"
)

// Machine returns the bytes that this process and its children have together: the smaller of its
// control group's limit and the machine's memory. Limits that cannot be read do not count, and each
// node logs them.
func Machine() int64 {
	b, _ := find("/", math.MaxInt64)
	return b.Total
}

// Share returns the bytes for each of several nodes that run on one machine. It is at least TotalMin,
// so the shares of a very small machine add up to more than it has.
func Share(machine int64, nodes int) int64 {
	return max(machine/int64(max(nodes, 1)), TotalMin)
}

// Variable returns the entry of the environment that gives a node total bytes. The node
// collects more garbage near that limit.
func Variable(total int64) string {
	return SourceVariable + "=" + strconv.FormatInt(Budget{Total: total}.Soft(), 10)
}
