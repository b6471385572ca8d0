package driver

import (
	"fmt"
	"testing"

	"synod/internal/node/config"
)

func TestNewNodeFetchesASnapshotOfAnySize(t *testing.T) {
	if got, err := config.ParseSize(fmt.Sprint(Join{}.Config()["fetch_snapshot_max_size"])); err != nil || got < 1<<50 {
		t.Errorf("got a limit of %d bytes and %v, want more than any disk", got, err)
	}
}
