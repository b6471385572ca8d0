package server

import (
	"bytes"
	"database/sql"
	"encoding/json"
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"synod/internal/lab/promises"
	"synod/internal/managed/alerts"
	"synod/internal/managed/model"
	"synod/internal/managed/notify"
	"synod/internal/managed/votes"
)

// documents are the names of 0.2.0's files, without .json.
var documents = []string{"alerts", "notifications", "votes"}

// upgrade is a server on a copy of the data directory of 0.2.0.
type upgrade struct {
	*Server
	t     *testing.T
	files map[string][]byte // as 0.2.0 wrote them, by document
	r     *running
}

func newUpgrade(t *testing.T) *upgrade {
	t.Helper()
	dir, _ := releasedData(t, "0.2.0")
	u := &upgrade{Server: &Server{Options: Options{Data: dir}, log: slog.New(slog.DiscardHandler)}, t: t, files: map[string][]byte{}}
	for _, name := range documents {
		text, err := fs.ReadFile(os.DirFS("../../../e2e/managed/testdata/release-0.2.0/data"), name+".json")
		u.must(err)
		u.files[name] = text
		u.write(name, text)
	}
	t.Cleanup(u.stop)
	return u
}

func (u *upgrade) must(err error) {
	u.t.Helper()
	if err != nil {
		u.t.Fatal(err)
	}
}

func (u *upgrade) write(name string, text []byte) {
	u.t.Helper()
	u.must(os.WriteFile(u.path(name+".json"), text, 0o600))
}

func (u *upgrade) stop() {
	if u.r != nil {
		u.must(u.r.store.Close())
		u.r = nil
	}
}

// start opens the store and the owners of its documents. It delivers no notification.
func (u *upgrade) start() error {
	u.t.Helper()
	u.stop()
	store, err := model.OpenStore(u.t.Context(), u.path("server.db"), time.Now)
	u.must(err)
	u.r = &running{store: store}
	return u.openAlerts(u.t.Context(), u.r)
}

// wantIn checks where the state is: all in the store and no file left, or the reverse.
func (u *upgrade) wantIn(store bool) {
	u.t.Helper()
	for _, name := range documents {
		var got, want json.RawMessage
		if store {
			want = bytes.TrimSpace(u.files[name])
		}
		if err := u.r.store.Document(name).Load(u.t.Context(), &got); err != nil || !bytes.Equal(got, want) {
			u.t.Errorf("document %s: got %q, %v, want %q", name, got, err, want)
		}
		if _, err := os.Stat(u.path(name + ".json")); errors.Is(err, fs.ErrNotExist) != store {
			u.t.Errorf("%s.json: got %v, want it removed: %t", name, err, store)
		}
	}
}

func TestPromisedAlertsNotificationsAndVotes(t *testing.T) {
	promises.Stored(t)
	u := newUpgrade(t)
	for range 2 { // from the files, then from the store
		u.must(u.start())
		u.wantIn(true)
		for name, state := range map[string]any{"alerts": new(alerts.State), "notifications": new(notify.State), "votes": new(votes.State)} {
			u.must(u.r.store.Document(name).Load(t.Context(), state))
			promises.Whole(t, name, u.files[name], state)
		}
		u.wantReleasedState(2)
	}
}

// Since 0.3.0, the same state is in server.db.
func TestPromisedDocumentsInTheStore(t *testing.T) {
	promises.Stored(t)
	for _, version := range promises.Since("0.3.0") {
		dir, _ := releasedData(t, version)
		u := &upgrade{Server: &Server{Options: Options{Data: dir}, log: slog.New(slog.DiscardHandler)}, t: t}
		t.Cleanup(u.stop)
		u.must(u.start())
		u.wantReleasedState(map[string]int{"0.3.0": 2, "0.4.0": 3, "0.5.0": 3, "0.6.0": 3}[version])
	}
}

// wantReleasedState wants the alerts, notifications and votes that each release's make.sh has left.
// The waiting notifications are an alert, a vote, and since 0.4.0 a call to the members.
func (u *upgrade) wantReleasedState(waiting int) {
	t := u.t
	t.Helper()
	v := u.r.alerts.View(time.Time{}, func(string) bool { return true })
	if len(v.Silences) != 1 || len(v.Active) != 1 || v.Active[0].Rule != "SynodDiskNearlyFull" || v.Active[0].Delivery != notify.Waiting {
		t.Errorf("got %+v, want a silence, and an alert whose notification waits", v)
	}
	// A setting is lost if its rule gets another name.
	if !slices.ContainsFunc(v.Rules, func(r alerts.RuleView) bool { return len(r.Settings) == 1 }) {
		t.Errorf("got %+v, want a rule with a setting", v.Rules)
	}
	if got := u.r.notifier.Channels(); len(got) != 1 || got[0].Name != "on call" || got[0].Waiting != waiting || got[0].Error == "" {
		t.Errorf("got %+v, want the failing channel on call, for which %d notifications wait", got, waiting)
	}
	if got := u.r.votes.Open(model.NetworkID{Subscription: model.DefaultSubscription, Group: "default", Name: "bank"}); got != 1 {
		t.Errorf("got %d open proposals, want 1", got)
	}
}

func TestImportLeavesNoSecretInPlainText(t *testing.T) {
	u := newUpgrade(t)
	var state notify.State
	u.must(json.Unmarshal(u.files["notifications"], &state))
	u.must(u.start())
	u.must(u.r.notifier.Send(notify.Notification{ID: "a", State: notify.Began})) // saves the secrets again
	u.must(os.Remove(u.path("revoked")))                                         // fails unless it is empty
	names, err := fs.Glob(os.DirFS(u.Data), "*")
	u.must(err)
	for _, name := range names {
		text, err := fs.ReadFile(os.DirFS(u.Data), name)
		u.must(err)
		for _, secret := range []string{state.Mail.Password, state.Channels[0].Secret, state.Channels[0].URL} {
			if bytes.Contains(text, []byte(secret)) {
				t.Errorf("got %q in %s, want it encrypted", secret, name)
			}
		}
		info, err := os.Stat(u.path(name))
		u.must(err)
		if got := info.Mode().Perm(); got != 0o600 {
			t.Errorf("%s: got mode %o, want 600", name, got)
		}
	}
}

func TestImportThatFailsBeforeItsCommitChangesNothing(t *testing.T) {
	u := newUpgrade(t)
	store, err := OpenStore(t.Context(), u.Data) // as a command does
	u.must(err)
	u.must(store.Close())
	exec := func(statement string) {
		db, err := sql.Open("sqlite", u.path("server.db"))
		u.must(err)
		_, err = db.ExecContext(t.Context(), statement)
		u.must(errors.Join(err, db.Close()))
	}
	exec(`CREATE TRIGGER broken BEFORE INSERT ON documents WHEN NEW.name = 'votes' BEGIN SELECT RAISE(ABORT, 'last write fails'); END`)
	if err := u.start(); err == nil || !strings.Contains(err.Error(), "last write fails") {
		t.Fatalf("got %v, want the failure of the last write", err)
	}
	u.wantIn(false)
	u.stop()
	exec(`DROP TRIGGER broken`)
	u.must(u.start())
	u.wantIn(true)
}

// A crash after the commit can leave any subset of the files.
func TestImportResumesAfterItsCommit(t *testing.T) {
	u := newUpgrade(t)
	u.must(u.start())
	for left := range 1 << len(documents) {
		for i, name := range documents {
			if left>>i&1 == 1 {
				u.write(name, u.files[name])
			}
		}
		u.must(u.start())
		u.wantIn(true)
	}
}

func TestImportRefusesADamagedFileByName(t *testing.T) {
	u := newUpgrade(t)
	for _, name := range documents {
		whole := u.files[name]
		for _, text := range [][]byte{nil, whole[:len(whole)/2], []byte(`{"settings":1,"channels":1}`)} {
			u.write(name, text)
			want := u.path(name+".json") + " is damaged"
			if err := u.start(); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "whsec_") {
				t.Fatalf("%q: got %v, want %q and no secret", text, err, want)
			}
			u.wantIn(false)
		}
		u.write(name, whole)
	}
	u.must(os.Remove(u.path("votes.json"))) // as the message advises
	u.must(u.start())
	if got := len(u.r.notifier.Channels()); got != 1 {
		t.Errorf("got %d channels, want 1", got)
	}
}

func TestImportNeverOverwritesNewerState(t *testing.T) {
	u := newUpgrade(t)
	u.must(u.start())
	u.must(u.r.notifier.RemoveChannel(u.r.notifier.Channels()[0].ID))
	u.write("notifications", u.files["notifications"])
	if err := u.start(); err == nil || !strings.Contains(err.Error(), u.path("notifications.json")) {
		t.Fatalf("got %v, want a refusal that names notifications.json", err)
	}
	u.must(os.Remove(u.path("notifications.json")))
	u.must(u.start())
	if got := u.r.notifier.Channels(); len(got) != 0 {
		t.Errorf("got %+v, want the channel to stay removed", got)
	}
}
