//go:build e2e && linux

package seats

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"synod"
	"synod/client"
	"synod/internal/lab/testkit"
	"synod/internal/member/seats"
)

// connect returns a client that has only the trust file of the founding, and all addresses.
func (w *world) connect(ctx context.Context, opts ...client.Option) (*client.Service, error) {
	return w.connectPatiently(ctx, append(opts, client.WithTimeout(3*time.Second))...)
}

// connectPatiently leaves the client its default time limits.
func (w *world) connectPatiently(ctx context.Context, opts ...client.Option) (*client.Service, error) {
	opts = append(opts, client.WithPolicyFile(w.bob.path("trust.json")), client.WithNodes(w.bob.url(), w.carol.url()),
		client.WithoutProxy(), client.WithLogger(slog.New(slog.DiscardHandler)))
	return client.Connect(ctx, w.alice.url(), opts...)
}

// ask calls f with a client for the service as it is now.
func (w *world) ask(f func(context.Context, *client.Client) error) error {
	ctx, cancel := context.WithTimeout(w.t.Context(), 15*time.Second)
	defer cancel()
	service, err := w.connect(ctx)
	if err != nil {
		return err
	}
	defer service.Close()
	return f(ctx, service.Client())
}

// nodes has the ID of each seat's node.
type nodes map[string]synod.NodeID

// awaitVoters waits until exactly the nodes of these machines vote, and none of them is one of the old ones.
func (w *world) awaitVoters(machines []*machine, old ...synod.NodeID) nodes {
	w.t.Helper()
	found := nodes{}
	testkit.Retry(w.t, patience, func() error {
		return w.ask(func(ctx context.Context, cl *client.Client) error {
			view, err := seats.Observe(ctx, cl)
			if err != nil {
				return err
			}
			for _, m := range machines {
				i := slices.IndexFunc(view.Seats, func(s seats.Seat) bool { return s.Name == m.name })
				if i < 0 || view.StateOf(view.Seats[i]) != seats.Voting || slices.Contains(old, view.Seats[i].NodeID) {
					return fmt.Errorf("%s has no new node that votes: %+v", m.name, view)
				}
				found[m.name] = view.Seats[i].NodeID
			}
			if len(view.Voters) != len(machines) {
				return fmt.Errorf("got the voters %v, want %d", view.Voters, len(machines))
			}
			return nil
		})
	})
	return found
}

func (n nodes) all() []synod.NodeID {
	var ids []synod.NodeID
	for _, id := range n {
		ids = append(ids, id)
	}
	return ids
}

func (w *world) serviceKey() (key string) {
	testkit.Retry(w.t, patience, func() error {
		return w.ask(func(_ context.Context, cl *client.Client) (err error) {
			key, err = client.ServiceIDOf(cl.ServiceCertificate())
			return err
		})
	})
	return key
}

var proposalID = regexp.MustCompile(`"proposalId": "([0-9a-f]{64})"`)

// pass lets Alice run a command that proposes, and Bob and Carol vote.
func (w *world) pass(command string) {
	w.t.Helper()
	w.passBy(command, w.bob, w.carol)
}

func (w *world) passBy(command string, voters ...*machine) {
	w.t.Helper()
	out, _ := w.alice.try(command + " -o json")
	id := proposalID.FindStringSubmatch(out)
	if id == nil {
		w.t.Fatalf("%s has made no proposal: %s", command, out)
	}
	for _, m := range voters {
		out, _ = m.try(fmt.Sprintf("synod proposal vote %s --yes --as %s --policy trust.json --url %s", id[1], m.name, m.url()))
		if strings.Contains(out, "Accepted") {
			return
		}
	}
	w.t.Fatalf("the proposal has not passed: %s", out)
}

func (w *world) propose(args string) {
	w.t.Helper()
	w.pass("synod proposal create " + args + " --as alice --policy trust.json --url " + w.alice.url())
}

const application = `
export function put(request) {
  ccf.kv.notes.set(ccf.strToBuf(request.params.key), request.body.arrayBuffer());
  return {};
}
export function keys() {
  const all = [];
  ccf.kv.notes.forEach((_, key) => all.push(ccf.bufToStr(key)));
  return { body: all };
}`

func (w *world) deploy() {
	w.t.Helper()
	endpoint := func(function, mode string) map[string]any {
		return map[string]any{"js_module": "app.js", "js_function": function, "mode": mode, "authn_policies": []string{"no_auth"}}
	}
	bundle := testkit.Must(json.Marshal(map[string]any{
		"modules": []any{map[string]any{"name": "app.js", "module": application}},
		"metadata": map[string]any{"endpoints": map[string]any{
			"/notes/{key}": map[string]any{"post": endpoint("put", "readwrite")}, "/notes": map[string]any{"get": endpoint("keys", "readwrite")},
		}},
	}))
	proposal := fmt.Sprintf(`{"actions": [{"name": "set_js_app", "args": {"bundle": %s}}]}`, bundle)
	testkit.NoError(w.t, os.WriteFile(w.alice.path("app.json"), []byte(proposal), 0o600))
	w.propose("app.json")
}

// fill makes the ledger larger by some megabytes, but not the state.
func (w *world) fill(megabytes int) {
	service := testkit.Must(w.connect(w.t.Context(), client.WithCallTimeout(patience)))
	defer service.Close()
	var writing sync.WaitGroup
	for i := range 4 {
		writing.Go(func() {
			for range megabytes / 2 {
				_, err := service.Write(w.t.Context(), fmt.Sprint("/app/notes/large", i), strings.Repeat("x", 512<<10), nil)
				if err != nil {
					w.t.Error(err)
					return
				}
			}
		})
	}
	writing.Wait()
}

// writer writes all the time, through one verifying client, which also notices a rollback.
type writer struct {
	w       *world
	service *client.Service
	stop    func()

	mu        sync.Mutex
	committed []string // keys whose receipts the client has verified
}

func (w *world) startWriter() *writer {
	ctx, cancel := context.WithCancel(w.t.Context())
	wr := &writer{w: w, service: testkit.Must(w.connect(ctx, client.WithCallTimeout(10*time.Second)))}
	var running sync.WaitGroup
	running.Go(func() {
		for i := 0; ctx.Err() == nil; i++ {
			testkit.Elapse(150*time.Millisecond, "a steady load leaves CPU time for the three hosts")
			wr.write(ctx, fmt.Sprint("note", i))
		}
	})
	wr.stop = func() {
		cancel()
		running.Wait()
	}
	w.t.Cleanup(wr.service.Close)
	w.t.Cleanup(wr.stop)
	return wr
}

func (wr *writer) write(ctx context.Context, key string) {
	_, err := wr.service.Write(ctx, "/app/notes/"+key, key, nil)
	if errors.As(err, new(*client.HistoryError)) {
		wr.w.t.Errorf("the service has lost a commit: %v", err)
		<-ctx.Done()
	}
	if err == nil {
		wr.mu.Lock()
		defer wr.mu.Unlock()
		wr.committed = append(wr.committed, key)
	}
}

func (wr *writer) count() int {
	wr.mu.Lock()
	defer wr.mu.Unlock()
	return len(wr.committed)
}

// awaitCommits waits until the service has committed some more writes.
func (wr *writer) awaitCommits() {
	wr.w.t.Helper()
	before := wr.count()
	testkit.Eventually(wr.w.t, patience, "more commits", func() bool { return wr.count() >= before+3 })
}

// check ends the writes, and wants all committed ones in the service.
func (wr *writer) check() {
	wr.w.t.Helper()
	wr.stop()
	var present []string
	testkit.Retry(wr.w.t, patience, func() error {
		_, err := wr.service.Read(wr.w.t.Context(), "/app/notes", &present)
		return err
	})
	missing := slices.DeleteFunc(slices.Clone(wr.committed), func(key string) bool { return slices.Contains(present, key) })
	if len(missing) > 0 {
		wr.w.t.Errorf("of %d committed writes, these are lost: %v", len(wr.committed), missing)
	}
	wr.w.t.Logf("all %d committed writes are there", len(wr.committed)-len(missing))
}
