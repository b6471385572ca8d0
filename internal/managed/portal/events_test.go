package portal

import (
	"context"
	"encoding/json"
	"log/slog"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"synod/internal/managed/azure"
	"synod/internal/managed/backup"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/model"
)

func newARM(t *testing.T) (*model.Store, *azure.Server) {
	t.Helper()
	store, err := model.OpenStore(t.Context(), filepath.Join(t.TempDir(), "server.db"), time.Now)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := store.Close(); err != nil {
			t.Error(err)
		}
	})
	auth, err := azure.NewAuth(azure.AuthConfig{Now: time.Now})
	if err != nil {
		t.Fatal(err)
	}
	api, err := azure.NewServer(t.Context(), azure.Config{Store: store, Auth: auth, Now: time.Now, Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	return store, api
}

// Who may not read a network is told so, and is in the audit log.
func TestRefusedReadsAreAudited(t *testing.T) {
	store, api := newARM(t)
	if _, err := store.PutDesired(t.Context(), model.Network{ID: model.NetworkID{Subscription: "s", Group: "g", Name: "bank"}}, model.Precondition{}, nil); err != nil {
		t.Fatal(err)
	}
	p := &Portal{c: Config{Store: store, ARM: api}}
	r := httptest.NewRequestWithContext(context.WithValue(t.Context(), sessionKey{}, session{who: azure.Principal{Name: "cert:bob"}, request: "r1"}), "GET", "/portal/v1/networks/bank", nil)
	r.SetPathValue("name", "bank")
	if err := ofNetwork(p, p.network).serve(httptest.NewRecorder(), r); err == nil {
		t.Error("he may read it")
	}
	all, err := store.Audit(t.Context(), model.AuditFilter{})
	if err != nil || len(all) != 1 || all[0].Principal != "cert:bob" || all[0].RequestID != "r1" || all[0].Result != "403 AuthorizationFailed" {
		t.Errorf("got %+v, %v, want one entry with the refusal of cert:bob", all, err)
	}
}

// A network is shown its own backups, not those of one whose name begins with its own.
func TestBackupsOfOneNetwork(t *testing.T) {
	store, api := newARM(t)
	mine, other := model.NetworkID{Subscription: "s", Group: "g", Name: "bank"}, model.NetworkID{Subscription: "s", Group: "g", Name: "bank-2026"}
	if _, err := store.PutDesired(t.Context(), model.Network{ID: mine}, model.Precondition{}, nil); err != nil {
		t.Fatal(err)
	}
	if err := store.AddRole(t.Context(), model.RoleAssignment{Principal: "cert:ann", Role: "reader", Scope: mine.ResourceID()}); err != nil {
		t.Fatal(err)
	}
	p := &Portal{c: Config{Store: store, ARM: api, Backups: func(context.Context, model.Network) ([]model.BackupRecord, error) {
		return []model.BackupRecord{
			{Share: "bank-20260501-120000", Network: strings.ToUpper(mine.ResourceID()), Target: "s3://key:secret@bucket", At: time.Now()},
			{Share: "bank-2026-20260501-120000", Network: other.ResourceID(), At: time.Now()},
		}, nil
	}}}
	made := model.Operation{
		Network: mine, Kind: model.KindBackup, Status: model.OperationSucceeded,
		Result: json.RawMessage(`{"message":"made","backup":{"share":"bank-20260501-120000","view":2,"verifiedAt":"2026-05-01T12:00:07Z"}}`),
	}
	if err := store.StartOperation(t.Context(), &made); err != nil {
		t.Fatal(err)
	}
	r := httptest.NewRequestWithContext(context.WithValue(t.Context(), sessionKey{}, session{who: azure.Principal{Name: "cert:ann"}}), "GET", "/portal/v1/networks/bank/backups", nil)
	r.SetPathValue("name", "bank")
	w := httptest.NewRecorder()
	if err := ofNetwork(p, p.backups).serve(w, r); err != nil || !strings.Contains(w.Body.String(), "bank-20260501") || strings.Contains(w.Body.String(), "bank-2026-") || strings.Contains(w.Body.String(), "secret") {
		t.Errorf("got %s, %v, want the network's own backups without a secret", w.Body, err)
	}
	if !strings.Contains(w.Body.String(), `"view":2`) || !strings.Contains(w.Body.String(), `"verifiedAt":"2026-05-01T12:00:07Z"`) {
		t.Errorf("an older backup does not say its view and when it was verified: %s", w.Body)
	}

	intact := p.c.Backups
	p.c.Backups = func(ctx context.Context, n model.Network) ([]model.BackupRecord, error) {
		all, err := intact(ctx, n)
		for i := range all {
			all[i].Damage = "a file is missing"
		}
		return all, err
	}
	w = httptest.NewRecorder()
	if err := ofNetwork(p, p.backups).serve(w, r); err != nil || !strings.Contains(w.Body.String(), "a file is missing") || strings.Contains(w.Body.String(), "verifiedAt") {
		t.Errorf("got %s, %v, want the damage instead of the verification", w.Body, err)
	}
}

// Who may read one network is told of that one, and not that there are others.
func TestEventsOfWhatMayBeRead(t *testing.T) {
	store, api := newARM(t)
	mine, other := model.NetworkID{Subscription: "s", Group: "g", Name: "mine"}, model.NetworkID{Subscription: "s", Group: "g", Name: "other"}
	if err := store.AddRole(t.Context(), model.RoleAssignment{Principal: "cert:ann", Role: "reader", Scope: mine.ResourceID()}); err != nil {
		t.Fatal(err)
	}
	p := &Portal{c: Config{Store: store, ARM: api}}
	told := func(who azure.Principal) string {
		changes := make(chan model.Change, 8)
		changes <- model.Change{Kind: model.ChangeStatus, Network: other}
		changes <- model.Change{Kind: model.ChangeOperation, Network: other, Operation: "op-other"}
		changes <- model.Change{Kind: model.ChangeAudit}
		changes <- model.Change{Kind: model.ChangeAll}
		close(changes)
		r := httptest.NewRequestWithContext(context.WithValue(t.Context(), sessionKey{}, session{who: who}), "GET", "/portal/v1/events", nil)
		w := httptest.NewRecorder()
		p.writeBatch(w, r, model.Change{Kind: model.ChangeNetwork, Network: mine}, changes)
		return w.Body.String()
	}
	ann := told(azure.Principal{Name: "cert:ann"})
	if !strings.Contains(ann, `"mine"`) || !strings.Contains(ann, model.ChangeAll) || strings.Contains(ann, "other") || strings.Contains(ann, model.ChangeAudit) {
		t.Errorf("a reader of one network is told %s", ann)
	}
	if nobody := told(azure.Principal{Name: "cert:bob"}); strings.Contains(nobody, "mine") || strings.Contains(nobody, "other") {
		t.Errorf("who has no role is told %s", nobody)
	}
}

// One user's pages leave room for those of others.
func TestStreamsOfOneUser(t *testing.T) {
	p := &Portal{streams: map[string]int{}}
	for range userStreamsMax {
		if !p.enter("cert:ann") {
			t.Fatal("refused too early")
		}
	}
	if p.enter("cert:ann") || !p.enter("cert:bob") {
		t.Error("ann has all of them")
	}
	p.leave("cert:ann")
	p.leave("cert:bob")
	if !p.enter("cert:ann") || len(p.streams) != 1 {
		t.Errorf("got %v, want one user with streams", p.streams)
	}
}

// A member of a network gets no backup of an earlier network with its name.
func TestBackupsOfThePredecessor(t *testing.T) {
	store, api := newARM(t)
	n, err := store.PutDesired(t.Context(), model.Network{ID: model.NetworkID{Subscription: "s", Group: "g", Name: "bank"}}, model.Precondition{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	dir, err := backupstore.OpenDir(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	records := []model.BackupRecord{
		{Share: "own", Network: n.ID.ResourceID(), At: n.CreatedAt.Add(time.Minute)},
		{Share: "earlier", Network: n.ID.ResourceID(), At: n.CreatedAt.Add(-time.Minute)},
	}
	for _, b := range records {
		text, err := json.Marshal(backup.Manifest{Format: 1, Name: b.Share, Network: b.Network, UpdatedAt: b.At})
		if err != nil || dir.Put(t.Context(), b.Share+"/manifest.json", strings.NewReader(string(text)), int64(len(text))) != nil {
			t.Fatal("cannot write a manifest", err)
		}
	}
	p := &Portal{c: Config{
		Store: store, ARM: api, BackupStore: func(model.Network) (backupstore.Store, error) { return dir, nil },
		Backups: func(context.Context, model.Network) ([]model.BackupRecord, error) { return records, nil },
	}}
	for user, scope := range map[string]string{"cert:member": n.ID.ResourceID(), "cert:admin": "/subscriptions/s"} {
		if err := store.AddRole(t.Context(), model.RoleAssignment{Principal: user, Role: "member", Scope: scope}); err != nil {
			t.Fatal(err)
		}
		for _, b := range records {
			r := httptest.NewRequestWithContext(context.WithValue(t.Context(), sessionKey{}, session{who: azure.Principal{Name: user}}), "GET", "/", nil)
			r.SetPathValue("name", "bank")
			r.SetPathValue("share", b.Share)
			want, list := user == "cert:admin" || b.Share == "own", httptest.NewRecorder()
			if err := ofNetwork(p, p.backups).serve(list, r); err != nil || strings.Contains(list.Body.String(), `"`+b.Share+`"`) != want {
				t.Errorf("%s, %s: got %s, %v, want the backup only for those who may read it", user, b.Share, list.Body, err)
			}
			if err := p.downloadBackup(httptest.NewRecorder(), r); (err == nil) != want {
				t.Errorf("%s downloads %s: %v", user, b.Share, err)
			}
		}
	}
}
