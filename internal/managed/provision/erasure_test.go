package provision

import (
	"context"
	"errors"
	"strings"
	"testing"

	"synod/internal/lab/testkit"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/backupjob"
)

func TestRestoreTellsOfAHorizonThatHasMovedSinceTheBackup(t *testing.T) {
	t.Parallel()
	m := newIdle(t, nil)
	source := stuck(t, m.store, wanted())
	source.Status.Retention = &model.Retention{Horizon: 40, RecordedAt: 50}
	testkit.NoError(t, m.store.PutStatus(t.Context(), source.ID, source.Status))
	service := source.Status.ServiceCertificate
	for name, tt := range map[string]struct {
		replaced model.Status
		backup   backupjob.Stage
		tells    bool
	}{
		"in place":           {source.Status, backupjob.Stage{Service: service, Entries: 49}, true},
		"under another name": {model.Status{}, backupjob.Stage{Service: service, Entries: 49}, true},
		"a later backup":     {model.Status{}, backupjob.Stage{Service: service, Entries: 50}, false},
		"another service":    {source.Status, backupjob.Stage{Entries: 49}, false},
	} {
		op := &model.Operation{}
		w := newWorker(m.manager, testID)
		w.net.Status = tt.replaced
		w.op = op
		testkit.NoError(t, w.checkHorizon(t.Context(), tt.backup))
		if strings.Contains(horizonNote(op.Steps), "moved to transaction 40") != tt.tells {
			t.Errorf("%s: got %+v", name, op.Steps)
		}
	}
}

func TestRestoreWithoutTheAPIUndoesRetentionOnlyByChoice(t *testing.T) {
	t.Parallel()
	m := newIdle(t, nil)
	source := stuck(t, m.store, wanted())
	source.Status.Retention = &model.Retention{Horizon: 40, RecordedAt: 50}
	var deleted []model.Network
	m.manager.o.LastRecords = func(context.Context) ([]model.Network, error) { return deleted, nil }
	check := func(what string) {
		for _, tt := range []struct {
			input   string
			entries uint64
			refused bool
		}{{`{}`, 49, true}, {`{"acceptErased":true}`, 49, false}, {`{}`, 50, false}} {
			w := newWorker(m.manager, testID)
			w.op = &model.Operation{Input: []byte(tt.input)}
			err := w.checkHorizon(t.Context(), backupjob.Stage{Service: source.Status.ServiceCertificate, Entries: tt.entries})
			refusal, refused := errors.AsType[*model.Error](err)
			if refused != tt.refused || err != nil && (!refused || refusal.Code != model.CodeRestoreUndoesErasure) {
				t.Errorf("%s, %+v: got %v", what, tt, err)
			}
		}
	}
	testkit.NoError(t, m.store.PutStatus(t.Context(), source.ID, source.Status))
	check("an existing network")
	testkit.NoError(t, m.store.DeleteNetwork(t.Context(), source.ID))
	deleted = []model.Network{source}
	check("a deleted network")
}
