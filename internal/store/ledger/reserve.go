package ledger

import "math"

// Reserve is the disk space that work in the background must leave free. A node with a full disk
// cannot append to its ledger, so whatever can wait has to stop well before that.
type Reserve struct {
	Divisor  int64 // of the disk's size: 20 reserves a twentieth
	BytesMax int64 // keeps the reserve of a large disk from being wasteful
}

// Allows reports whether the reserve is still free after more bytes are written to dir. space is
// Space, except in tests. Where the free space is unknown, the work may go on.
func (r Reserve) Allows(space func(dir string) (free, size int64, ok bool), dir string, more int64) bool {
	return more <= r.Room(space, dir)
}

// Room returns the most bytes that Allows accepts. It is negative if a part of the reserve is in use.
func (r Reserve) Room(space func(dir string) (free, size int64, ok bool), dir string) int64 {
	free, size, known := space(dir)
	if !known {
		return math.MaxInt64
	}
	return free - min(size/r.Divisor, r.BytesMax)
}
