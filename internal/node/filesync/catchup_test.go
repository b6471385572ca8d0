package filesync

import (
	"testing"

	"synod/internal/node/config"
)

func TestOnlyAJoinedNodeLimitsItsSnapshot(t *testing.T) {
	for _, c := range []config.Command{{Type: config.CommandStart}, {Type: config.CommandRecover}, {Type: config.CommandJoin}} {
		c.Join.FetchSnapshotSizeMax = config.DefaultFetchSnapshotSizeMax
		if got := catchUpLimit(&c).Bytes; (got > config.DefaultFetchSnapshotSizeMax) == (c.Type == config.CommandJoin) {
			t.Errorf("%s: got a limit of %d bytes", c.Type, got)
		}
	}
}
