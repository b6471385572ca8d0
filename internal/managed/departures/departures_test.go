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

// TestOnlyCommittedDeparturesEndAccess restarts the watcher before each step.
func TestOnlyCommittedDeparturesEndAccess(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	store, err := model.OpenStore(t.Context(), filepath.Join(t.TempDir(), "server.db"), time.Now)
	must(err)
	defer store.Close()
	n := storetest.Network("bank")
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
		for id := range strings.FieldsSeq(step.grant) {
			must(store.AddRole(t.Context(), model.RoleAssignment{Principal: model.KeyPrincipal(id), Role: "reader", Scope: n.ID.ResourceID()}))
		}
		node := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("x-ms-ccf-transaction-id", "2.9")
			fmt.Fprintf(w, `{"transaction_id":"2.9","status":%q,"value":[{"memberId":"%s"}]}`, step.transaction, strings.ReplaceAll(step.members, " ", `"},{"memberId":"`))
		}))
		n.Status.ServiceStatus = step.service
		n.Status.ServiceCertificate = identity.CertPEM(node.Certificate().Raw)
		n.Status.Nodes = []model.NodeStatus{{Role: model.RolePrimary, Health: model.HealthOk, Address: node.Listener.Addr().String()}}
		w, err := New(t.Context(), Options{
			Store: store, Log: slog.New(slog.DiscardHandler), Polling: func(context.Context) []client.Option { return nil },
			Removals: func(context.Context, model.Network) ([]decisions.Removal, error) {
				if step.inLedger == "unreadable" {
					return nil, errors.New(step.inLedger)
				}
				return []decisions.Removal{{MemberID: step.inLedger}}, nil
			},
		})
		must(err)
		f := &follower{Watcher: w}
		failure := f.turn(t.Context(), n)
		f.disconnect()
		node.Close()
		keys, err := w.keysWithAccess(t.Context(), n)
		must(err)
		if strings.Join(keys, " ") != step.want || (failure != nil) != step.fails {
			t.Fatalf("%s: got %v and %v, want %s", step.why, keys, failure, step.want)
		}
	}
}

func TestSuccessorIsAPresentMember(t *testing.T) {
	r := removed{"first": "second", "second": "third", "x": "y", "y": "x", "gone": ""}
	for id, want := range map[string]string{"first": "third", "x": "", "gone": ""} {
		if got := r.successorOf(id, []string{"third"}); got != want {
			t.Errorf("%s: got %q, want %q", id, got, want)
		}
	}
}
