package votes

import (
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"synod"
	"synod/client"
	"synod/internal/consortium/tally"
	"synod/internal/consortium/todo"
	"synod/internal/lab/testkit"
	"synod/internal/managed/model"
	"synod/internal/managed/notify"
)

func TestNodeTellsWhetherItIsOld(t *testing.T) {
	var state atomic.Value
	n := newNetwork(t, &state)
	n.Status.Release = "ours"
	c := testkit.Must(client.Dial("https://"+n.Status.Nodes[0].Address, client.WithServiceCertificate([]byte(n.Status.ServiceCertificate))))
	defer c.Close()
	for name, want := range map[string]bool{"Old": true, "Accepted": false} {
		state.Store(name)
		in := testkit.Must(ReadTasks(t.Context(), n, c, &tally.Electorate{}))
		if in.HasOldNodes != want {
			t.Errorf("%s: got old nodes %t, want %t", name, in.HasOldNodes, want)
		}
	}
}

// The watcher restarts before each round.
func TestMembersAreCalledOnceForEachTask(t *testing.T) {
	store, err := model.OpenStore(t.Context(), filepath.Join(t.TempDir(), "server.db"), time.Now)
	testkit.NoError(t, err)
	t.Cleanup(func() { testkit.NoError(t, store.Close()) })
	n := model.Network{ID: model.NetworkID{Name: "bank"}}
	in := &todo.Input{Electorate: &tally.Electorate{Members: []tally.Member{{ID: "c", Name: "carol"}}}}
	of := func(kind todo.Kind) []todo.Task {
		return []todo.Task{{Kind: kind, Members: []synod.MemberID{"c"}, Text: "Act", Command: "now"}}
	}
	for i, step := range []struct {
		tasks []todo.Task // nil: the network does not respond
		want  []string
	}{
		{of(todo.KindKeeper), []string{"began Keeper: that of carol is blocked", "For carol: Act.\nsynod now"}},
		{nil, nil},
		{of(todo.KindKeeper), nil},
		{of(todo.KindMembers), []string{
			"ended Keeper: that of carol is blocked", "This no longer waits for anybody.",
			"began Trust files: waiting for members' signatures", "For carol: Act.\nsynod now",
		}},
		{of(todo.KindRules), []string{"ended Trust files: waiting for members' signatures", "This no longer waits for anybody."}},
	} {
		var told []string
		tell := func(note notify.Notification) error {
			told = append(told, note.State+" "+note.Title, note.Text)
			return nil
		}
		w, err := New(t.Context(), Options{Document: store.Document("votes"), Calls: store.Document("recoveries"), Notify: tell})
		testkit.NoError(t, err)
		if step.tasks != nil {
			w.services[n.ID.Key()] = &service{calls: w.callsFor(n, in, step.tasks, w.taskCalls(n))}
		}
		testkit.NoError(t, w.callMembers([]model.Network{n}))
		if strings.Join(told, "|") != strings.Join(step.want, "|") {
			t.Errorf("round %d: got %q, want %q", i, told, step.want)
		}
	}
}
