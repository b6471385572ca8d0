package process

import (
	"synod/internal/managed/provision/driver"
	"synod/internal/node/memory"
)

// StateLimit returns the bytes of state that new nodes may have, in a network whose present nodes had no limit.
func (l Limits) StateLimit(voters int) int64 {
	total := l.MemoryBytes
	if total == 0 {
		d := &Driver{o: Options{Limits: l}}
		total = share(d.machineMemory(), driver.NodeSpec{Kind: driver.KindJoin, Voters: voters}, 0)
	}
	return memory.Divide(total, memory.SourceVariable).State
}
