package votes

import (
	"context"
	"encoding/pem"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"path"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	_ "modernc.org/sqlite" // the driver of the index and the store

	"synod/client"
	"synod/internal/managed/decisions"
	"synod/internal/managed/model"
	"synod/internal/managed/notify"
)

var proposalID, memberID = strings.Repeat("a", 64), strings.Repeat("b", 64)

// newNetwork returns a network with one proposal in a state. In the state "", its node fails. The proposal
// opens the service, which in the state "Dead" has happened otherwise. In the states "Keepers" and "People", it
// opens a recovery that waits for these. In the state "Old", its node runs release 0.6.0.
func newNetwork(t *testing.T, state *atomic.Value) model.Network {
	t.Helper()
	node := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch last := path.Base(r.URL.Path); {
		case state.Load() == "":
			w.WriteHeader(http.StatusInternalServerError)
		case last == "version" && state.Load() == "Old":
			fmt.Fprint(w, `{"ccf_version":"synod-0.6.0"}`)
		case last == "info" && state.Load() == "Dead":
			fmt.Fprint(w, `{"status":"Open"}`)
		case last == "info" && (state.Load() == "Keepers" || state.Load() == "People"), last == "recovery":
			fmt.Fprint(w, `{"status":"Recovering","service_status":"Recovering"}`)
		case last == "proposals":
			state := strings.NewReplacer("Dead", "Open", "Keepers", "Open", "People", "Open").Replace(state.Load().(string))
			fmt.Fprintf(w, `{"value":[{"proposalId":%q,"proposerId":%q,"proposalState":%q,"ballotCount":1}]}`, proposalID, memberID, state)
		case last == proposalID:
			_, _ = fmt.Fprintf(w, `{"proposalState":%q,"ballotCount":1,"ballotSubmitters":[%q]}`, state.Load(), memberID)
		case last == "members":
			fmt.Fprintf(w, `{"value":[{"memberId":%q,"status":"Active","memberData":{"identifier":"alice"}},{"memberId":"c","status":"Active","memberData":{"identifier":"bob"}}]}`, memberID)
		case last == memberID:
			fmt.Fprint(w, "// comment: \"Ready\\u001b\"\n"+client.BallotAgainst)
		default:
			fmt.Fprint(w, `{"actions":[{"name":"transition_service_to_open","args":{}}],"reason":{"title":"Go live","description":"a\nOutcome: b","links":["https://example.com"]}}`)
		}
	}))
	t.Cleanup(node.Close)
	return model.Network{ID: model.NetworkID{Name: "bank"}, Status: model.Status{
		ServiceCertificate: string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: node.Certificate().Raw})),
		Nodes:              []model.NodeStatus{{Role: model.RolePrimary, Health: model.HealthOk, Address: node.Listener.Addr().String()}},
	}}
}

// TestProposalIsAnnouncedWhenItOpensAndEnds restarts the watcher before each round.
func TestProposalIsAnnouncedWhenItOpensAndEnds(t *testing.T) {
	var state atomic.Value
	n, dir, log := newNetwork(t, &state), t.TempDir(), slog.New(slog.DiscardHandler)
	index, err := decisions.Open(t.Context(), filepath.Join(dir, "index"), log)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = index.Close() })
	store, err := model.OpenStore(t.Context(), filepath.Join(dir, "server.db"), time.Now)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = store.Close() })
	const votes = " Votes for: none; against: alice; missing: bob."
	const began = "began: Vote: Open the service. Proposed by alice." + votes +
		"\n\nThe proposer wrote:\n> Go live\n> a\n> Outcome: b\n> https://example.com"
	for i, step := range []struct {
		state, told string
		fails       error
		open        int
	}{
		{"Open", began, errors.New("the disk is full"), 0},
		{"Open", began, nil, 1},
		{"Open", "", nil, 1},
		{"", "", nil, 1},
		{"Rejected", "ended: Vote: Open the service. The proposal needs no more votes. Outcome: rejected. " +
			"It was refused, and nothing was changed. It takes no more votes." + votes + "\n\nalice wrote:\n> Ready<U+001B>", nil, 0},
		{"Rejected", "", nil, 0},
		{"Dead", "", nil, 0},
		{"Open", began, nil, 1},
		{"Dead", "ended: Vote: Open the service. The proposal needs no more votes. It is still open, but can no longer have an effect.", nil, 0},
		{"Keepers", "", nil, 0},
		{"People", began, nil, 1},
	} {
		state.Store(step.state)
		n.Status.Waiting = &model.Waiting{People: step.state == "People"}
		told := ""
		w, err := New(t.Context(), Options{
			Document: store.Document("votes"), Calls: store.Document("recoveries"), Decisions: index, Log: log,
			Networks: func(context.Context, model.Filter) ([]model.Network, error) { return []model.Network{n}, nil },
			Notify: func(note notify.Notification) error {
				if strings.HasPrefix(note.ID, "recovery-") {
					return nil
				}
				told += note.State + ": " + note.Title + ". " + note.Text
				return step.fails
			},
		})
		if err != nil {
			t.Fatal(err)
		}
		if err := w.round(t.Context()); err != nil || told != step.told || w.Open(n.ID) != step.open {
			t.Errorf("round %d: got %q, %d open, %v, want %q, %d open", i, told, w.Open(n.ID), err, step.told, step.open)
		}
		w.closeExcept(nil)
	}
}

// Teams refuses a message above 28 kB, and its card has about 100 bytes for each line.
func TestLongTextCannotStopANotification(t *testing.T) {
	for _, part := range []string{"a\n", "\u200b", "&"} {
		got := quoted("alice", strings.Repeat(part, 2000))
		if lines := strings.Count(got, "\n"); lines > 15 || len(got) > 1100 || !strings.HasSuffix(got, "…") {
			t.Errorf("%q: got %d lines and %d bytes, want a beginning", part, lines, len(got))
		}
	}
}
