package provision

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"

	"synod/internal/lab/testkit"
	"synod/internal/managed/model"
)

func TestDeletionDestroysKeptDisksOnlyWithoutFinalBackup(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		kept  string
		nodes int
		skip  bool
	}{
		"after a recovery":         {model.ReasonNotRead, 3, false},
		"after a restore in place": {model.ReasonReplaced, 3, false},
		"all nodes set aside":      {model.ReasonReplaced, 0, false},
		"no final backup":          {model.ReasonNotRead, 3, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m := newIdle(t, nil)
			m.three()
			m.driver.nodes, m.driver.kept = m.driver.nodes[:c.nodes], c.kept
			d := wanted()
			d.Deleted = true
			op := &model.Operation{Kind: model.KindDelete, Input: testkit.Must(json.Marshal(model.DeleteInput{SkipFinalBackup: c.skip}))}
			m.alone(d, op).runRound(t.Context())
			n, err := m.store.Network(t.Context(), testID)
			if c.skip {
				if !errors.Is(err, model.ErrNotFound) {
					t.Errorf("got %v, want a network that is gone", err)
				}
				return
			}
			_, left := m.driver.started()
			if err != nil || n.Desired.Deleted || left != c.nodes || len(m.driver.removed) > 0 {
				t.Fatalf("got %v, deleted: %t, %d nodes, and removed %q, want the network as it was", err, n.Desired.Deleted, left, m.driver.removed)
			}
			failure := testkit.Must(m.store.Operations(t.Context(), testID, 1))[0].Error
			if failure == nil || failure.Code != model.CodeFinalBackupFailed || !strings.Contains(failure.Message, "networks/net1/aside") {
				t.Errorf("got %+v, want an error that names the disks", failure)
			}
		})
	}
}
