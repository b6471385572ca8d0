package oldest

import (
	"fmt"
	"slices"
)

// Number has the three numbers of a release.
type Number [3]int

// Parse reads the numbers with which a text begins, such as 0.6.0-5f3c.
func Parse(text string) (n Number, ok bool) {
	_, err := fmt.Sscanf(text, "%d.%d.%d", &n[0], &n[1], &n[2])
	return n, err == nil
}

func (n Number) String() string { return fmt.Sprintf("%d.%d.%d", n[0], n[1], n[2]) }

// IsBefore reports whether a release is older than another.
func (n Number) IsBefore(other Number) bool { return slices.Compare(n[:], other[:]) < 0 }
