package departures

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"
	"time"

	_ "modernc.org/sqlite" // the driver of the store

	"synod/client"
	"synod/internal/crypto/identity"
	"synod/internal/managed/decisions"
	"synod/internal/managed/model"
	"synod/internal/managed/model/storetest"
)

// fixture is a store, and a network whose node says what a test wants.
type fixture struct {
	t           *testing.T
	store       *model.Store
	network     model.Network
	transaction string // the status of the list of members
}

func newFixture(t *testing.T) *fixture {
	t.Helper()
	store, err := model.OpenStore(t.Context(), filepath.Join(t.TempDir(), "server.db"), time.Now)
	f := &fixture{t: t, store: store, network: storetest.Network("bank"), transaction: "Committed"}
	f.must(err)
	t.Cleanup(func() { _ = store.Close() })
	f.network.Status.ServiceStatus = "Open"
	return f
}

func (f *fixture) must(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

func (f *fixture) grant(keys, role, by string) {
	for id := range strings.FieldsSeq(keys) {
		f.must(f.store.AddRole(f.t.Context(), model.RoleAssignment{Principal: model.KeyPrincipal(id), Role: role, Scope: f.network.ID.ResourceID(), AddedBy: by}))
	}
}

// check starts a new watcher for one turn. inLedger are the keys whose removal is in the ledger.
func (f *fixture) check(members, inLedger string) error {
	node := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("x-ms-ccf-transaction-id", "2.9")
		fmt.Fprintf(w, `{"transaction_id":"2.9","status":%q,"value":[{"memberId":"%s"}]}`, f.transaction, strings.ReplaceAll(members, " ", `"},{"memberId":"`))
	}))
	defer node.Close()
	f.network.Status.ServiceCertificate = identity.CertPEM(node.Certificate().Raw)
	f.network.Status.Nodes = []model.NodeStatus{{Role: model.RolePrimary, Health: model.HealthOk, Address: node.Listener.Addr().String()}}
	w, err := New(f.t.Context(), Options{
		Store: f.store, Log: slog.New(slog.DiscardHandler), Polling: func(context.Context) []client.Option { return nil },
		Removals: func(context.Context, model.Network, *client.Client) ([]decisions.Removal, error) {
			if inLedger == "unreadable" {
				return nil, errors.New(inLedger)
			}
			var all []decisions.Removal
			for id := range strings.FieldsSeq(inLedger) {
				all = append(all, decisions.Removal{MemberID: id})
			}
			return all, nil
		},
	})
	f.must(err)
	one := &follower{Watcher: w}
	defer one.disconnect()
	return one.turn(f.t.Context(), f.network)
}

func (f *fixture) wantAccess(when, want string) {
	f.t.Helper()
	keys, err := (&Watcher{o: Options{Store: f.store}}).keysWithAccess(f.t.Context(), f.network)
	f.must(err)
	if strings.Join(keys, " ") != want {
		f.t.Fatalf("%s: got %v, want %s", when, keys, want)
	}
}

func TestOnlyCommittedDeparturesEndAccess(t *testing.T) {
	f := newFixture(t)
	for _, step := range []struct {
		why, grant, members, service, transaction, inLedger, want string
		fails                                                     bool
	}{
		{"an invited key is no former member", "a b guest", "a b", "Open", "Committed", "", "a b guest", false},
		{"a removal that is rolled back", "", "a", "Open", "Invalid", "", "a b guest", true},
		{"an older ledger that members have not opened", "", "a", "Recovering", "Committed", "", "a b guest", false},
		{"a removal, although the ledger cannot be read", "", "a", "Open", "Committed", "unreadable", "a guest", true},
		{"an owner lets the former member read", "b", "a", "Open", "Committed", "b", "a b guest", false},
		{"a key has joined and left unseen", "", "a", "Open", "Committed", "guest", "a b", false},
		{"the former member returns", "", "a b", "Open", "Committed", "b", "a b", false},
		{"and leaves again", "", "a", "Open", "Committed", "b", "a", false},
	} {
		f.grant(step.grant, "member", "")
		f.network.Status.ServiceStatus = step.service
		f.transaction = step.transaction
		err := f.check(step.members, step.inLedger)
		if (err != nil) != step.fails {
			t.Fatalf("%s: got the error %v", step.why, err)
		}
		f.wantAccess(step.why, step.want)
	}
}

func TestGuestsEndAlthoughTheInviterHasNoRoleLeft(t *testing.T) {
	f := newFixture(t)
	f.grant("a", "member", "")
	f.grant("thief", "member", "invitation of key:stolen")
	f.must(f.check("a stolen", ""))
	f.must(f.check("a", "stolen"))
	f.wantAccess("after the vote", "a")
}

func TestRestoreOfAnOlderBackupEndsNothing(t *testing.T) {
	f := newFixture(t)
	f.grant("a b later", "owner", "")
	f.must(f.check("a b later", ""))
	f.network.Status.RestoredBy = "operation"
	f.must(f.check("a b", ""))
	f.wantAccess("after the restore", "a b later")
	f.must(f.check("a", ""))
	f.wantAccess("after a removal from the restored network", "a later")
}

// TestOldRemovalsEndOnlyTheRoleMember is the first check after an upgrade from 0.3.0.
func TestOldRemovalsEndOnlyTheRoleMember(t *testing.T) {
	f := newFixture(t)
	f.grant("a former", "member", "")
	f.grant("auditor", "reader", "")
	f.grant("founder", "owner", "")
	f.grant("guest", "reader", "invitation of key:founder")
	f.must(f.check("a", "auditor former founder"))
	f.wantAccess("after the upgrade", "a auditor founder guest")
}

func TestSuccessorIsAPresentMember(t *testing.T) {
	r := removed{"first": "second", "second": "third", "x": "y", "y": "x", "gone": ""}
	for id, want := range map[string]string{"first": "third", "x": "", "gone": ""} {
		if got := r.successorOf(id, []string{"third"}); got != want {
			t.Errorf("%s: got %q, want %q", id, got, want)
		}
	}
}
