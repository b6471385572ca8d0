package backupjob

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"

	"synod/internal/managed/backup"
	"synod/internal/managed/model"
)

// operation returns a backup that begins now.
func (g *rig) operation() *model.Operation {
	return &model.Operation{Kind: model.KindBackup, Input: []byte("{}"), StartedAt: g.now}
}

// run runs a backup as a worker does, and returns its name.
func (g *rig) run(op *model.Operation) string {
	g.t.Helper()
	n := g.n
	n.Status.RunningState = model.RunningPaused
	text, err := g.r.Backup(g.t.Context(), n, *op, func(name, status, message string) {
		op.Steps = append(op.Steps, model.OperationStep{Name: name, Status: status, Message: message})
	})
	g.must(err)
	var result model.MessageResult
	g.must(json.Unmarshal(text, &result))
	return result.Backup.Share
}

func (g *rig) markDamaged(name string) {
	g.t.Helper()
	m, err := backup.Read(g.t.Context(), g.st, name)
	g.must(err)
	g.must(m.Mark(g.t.Context(), g.st, backup.BadRecovery, errors.New("a test")))
}

func TestBackupsOfOneSecondStayApart(t *testing.T) {
	for what, between := range map[string]func(g *rig, first string){
		"at once":         func(*rig, string) {},
		"after damage":    (*rig).markDamaged,
		"after a restart": func(g *rig, _ string) { g.r = New(g.r.o) },
		"after a delete":  func(g *rig, first string) { g.must(backup.Delete(g.t.Context(), g.st, first)) },
		"of another group's network": func(g *rig, _ string) {
			g.r = New(g.r.o)
			g.n.ID.Group = "other"
		},
	} {
		t.Run(what, func(t *testing.T) {
			g := newRig(t, model.BackupPolicy{})
			first := g.run(g.operation())
			between(g, first)
			second := g.run(g.operation())
			want := nameAt(g.n, g.now.Add(time.Second))
			if first != nameAt(g.n, g.now) || second != want || g.listed(second).Damage != "" {
				t.Errorf("got %s, then %+v, want an intact %s", first, g.listed(second), want)
			}
		})
	}
}

// stepsOf030 are those of a backup that release 0.3.0 has begun.
var stepsOf030 = []model.OperationStep{{Name: "RotateLedger", Status: model.OperationRunning}}

func TestOnlyABackupThatHasBegunRemovesFiles(t *testing.T) {
	g := newRig(t, model.BackupPolicy{})
	op := g.operation()
	name := Name(g.n, *op)
	g.must(g.st.Put(t.Context(), name+"/ledger/ledger_1-2.committed", strings.NewReader("a"), 1))
	for _, steps := range [][]model.OperationStep{nil, stepsOf030} {
		op.Steps = steps
		_, err := g.r.Undo(t.Context(), g.n, *op)
		g.must(err)
		left, err := backup.NameInUse(t.Context(), g.st, name)
		if err != nil || left != (steps == nil) {
			t.Errorf("after the steps %v: got that the files are left: %v, %v", steps, left, err)
		}
	}
}

func TestCanceledBackupRemovesOnlyItsOwn(t *testing.T) {
	g := newRig(t, model.BackupPolicy{})
	first := g.run(g.operation())
	unnamed, named := g.operation(), g.operation()
	unnamed.Steps = stepsOf030
	g.run(named)
	g.r = New(g.r.o)
	for _, op := range []*model.Operation{unnamed, named} {
		_, err := g.r.Undo(t.Context(), g.n, *op)
		g.must(err)
	}
	left, err := g.r.List(t.Context(), "")
	if err != nil || len(left) != 1 || left[0].Share != first {
		t.Errorf("got %+v, %v, want only %s", left, err, first)
	}
}

func TestRepeatedBackupKeepsItsNameAndLosesItsMark(t *testing.T) {
	g := newRig(t, model.BackupPolicy{})
	g.run(g.operation())
	op := g.operation()
	name := g.run(op)
	g.markDamaged(name)
	g.r = New(g.r.o)
	again := g.run(op)
	if again != name || g.listed(name).Damage != "" {
		t.Errorf("got %s and %+v, want an intact %s", again, g.listed(name), name)
	}
}
