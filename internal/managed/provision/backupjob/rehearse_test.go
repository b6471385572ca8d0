package backupjob

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"synod"
	"synod/internal/base/progress"
	"synod/internal/managed/provision/driver"
)

// slowRecovery has one node, which advances for an hour and then stands.
type slowRecovery struct {
	driver.Driver
	began time.Time
}

func (slowRecovery) Nodes(context.Context, string) ([]driver.Node, error) {
	return []driver.Node{{Alive: true}}, nil
}

func (d slowRecovery) Progress(context.Context, string, int) (progress.Status, bool) {
	return progress.Status{Step: "reading the ledger", Done: int64(min(time.Since(d.began), time.Hour) / time.Minute)}, true
}

func TestRehearsalEndsOnlyWithoutProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := slowRecovery{began: time.Now()}
		_, err := New(Options{Driver: d}).watchRehearsal(t.Context(), "bank", 0, synod.TxID{})
		if took := time.Since(d.began).Truncate(time.Minute); !errors.Is(err, progress.ErrStalled) || took != time.Hour+rehearseStalled {
			t.Errorf("got %v after %v, want no progress after %v", err, took, time.Hour+rehearseStalled)
		}
	})
}
