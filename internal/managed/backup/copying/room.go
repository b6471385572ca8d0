// Package copying has the limits that all copies of a network's files share, whether they come from a node or from a
// store: the room that they leave on a disk, their attempts, and the length of their lists.
package copying

import (
	"fmt"

	"synod/internal/base/shortage"
	"synod/internal/store/ledger"
)

// roomForNodes is what a copy must leave free. The server's nodes may share the disk, and a copy that fills it stops
// their writes, or their restart, at each of its attempts. It is small, so that backups go on as long as they can.
var roomForNodes = ledger.Reserve{Divisor: 100, BytesMax: 8 << 20}

// smallFileMax is the size up to which a file may use that room too, such as a manifest or the mark of a damaged backup.
const smallFileMax = 64 << 10

// NeedRoom returns an error unless a directory can take a file of a size.
func NeedRoom(dir string, size int64) error {
	if size <= smallFileMax || roomForNodes.Allows(ledger.Space, dir, size) {
		return nil
	}
	return fmt.Errorf("%w: %s has no room for a file of %d bytes: free some space", shortage.ErrDisk, dir, size)
}
