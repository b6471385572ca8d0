package provision

import (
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
		w.tellIfHorizonMovesBack(t.Context(), tt.backup)
		if strings.Contains(horizonNote(op.Steps), "moved to transaction 40") != tt.tells {
			t.Errorf("%s: got %+v", name, op.Steps)
		}
	}
}
