//go:build e2e

package reverseproxy

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"

	"synod/client"
	"synod/constitutions"
	"synod/e2e/harness"
	"synod/internal/lab/launcher"
	"synod/internal/lab/testkit"
	"synod/internal/script/bundle"
)

// The feed of the application in JavaScript, and one that is written in Go.
const (
	scriptFeed = "/app/events"
	goFeed     = "/node/changes?maps=public:notes"
)

// service has three nodes, of which the first is the primary.
type service struct {
	*launcher.Service
	certFile, memberCert, memberKey string
	addresses                       []string // pairs of a node's address on the page, and its real one
}

func startService(t *testing.T) *service {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 2*patience)
	defer cancel()
	var names map[string]any
	text := strings.NewReplacer("synod.example", "localhost", "10.0.0.1", "127.0.0.1").Replace(block(t, "json", "subject_alt_names"))
	testkit.NoError(t, json.Unmarshal([]byte(text), &names))
	prepare := func(c launcher.Config) {
		maps.Copy(c, names)
		c.Set("ignore_first_sigterm", true)
	}
	options := launcher.Options{Binary: harness.Bin("synod-node"), Env: []string{}, EndsWithCaller: true}
	s := &service{Service: testkit.Must(launcher.NewService(t.TempDir(), 1, constitutions.Default(), options))}
	t.Cleanup(func() {
		for _, n := range s.Nodes {
			n.Kill()
		}
	})
	first := testkit.Must(s.Start(ctx, prepare))
	for range 2 {
		testkit.Must(s.Join(ctx, first, prepare))
	}
	app := testkit.Must(testkit.Must(bundle.Build("testdata/app")).Bundle.Encode())
	testkit.NoError(t, s.Open(ctx,
		client.Action{Name: "set_js_app", Args: map[string]any{"bundle": json.RawMessage(app)}},
		client.Action{Name: "set_jwt_issuer", Args: map[string]any{"issuer": harness.Issuer, "jwks": harness.IssuerKeys()}}))
	for i, n := range s.Nodes {
		s.addresses = append(s.addresses, fmt.Sprintf("10.0.0.%d:8000", i+1), testkit.Must(n.Address(ctx, launcher.MainInterface)))
	}
	s.certFile = first.CertificateFile()
	s.memberCert = s.MemberNames[0] + "_cert.pem"
	s.memberKey = s.MemberNames[0] + "_privk.pem"
	return s
}

// caller calls a service through a proxy: with curl, and for feeds with the Go client.
type caller struct {
	url     string
	flags   []string
	options []client.Option
}

// member returns a caller with the member's certificate, who trusts only the service.
func (s *service) member(url string) caller {
	return caller{
		url,
		[]string{"--cacert", s.certFile, "--cert", s.memberCert, "--key", s.memberKey},
		[]client.Option{client.WithServiceCertificateFile(s.certFile), client.WithClientCertificateFiles(s.memberCert, s.memberKey)},
	}
}

// curl uses a new connection each time, for which the proxy chooses the next node.
func (c caller) curl(t *testing.T, path string, flags ...string) (string, error) {
	t.Helper()
	out, code := harness.In(".").TryCombined(t, "curl", slices.Concat([]string{"-4sSf", "--noproxy", "*", c.url + path}, c.flags, flags)...)
	if code != 0 {
		return "", fmt.Errorf("curl %s: exit code %d: %s", path, code, out)
	}
	return out, nil
}

// write returns nil once a note is committed.
func (c caller) write(t *testing.T, note string) error {
	t.Helper()
	out, err := c.curl(t, "/app/notes?"+note, "-i", "-d", "", "-H", "x-synod-wait: committed")
	if err == nil && !strings.Contains(out, "x-synod-status: Committed") {
		return fmt.Errorf("the note %s is not committed: %s", note, out)
	}
	return err
}

// feed has the events that a follower has got.
type feed struct {
	mu     sync.Mutex
	open   bool
	events []string
}

// follow follows a feed until the test ends. It returns when the feed's first bytes have arrived.
func (c caller) follow(t *testing.T, path string) *feed {
	t.Helper()
	conn := testkit.Must(client.Dial(c.url, c.options...))
	f := &feed{}
	var following sync.WaitGroup
	t.Cleanup(following.Wait)
	// Goroutine: ends with the test, whose cleanup waits.
	following.Go(func() {
		defer conn.Close()
		err := conn.Follow(t.Context(), client.Feed{Path: path, Positions: true, Strict: true}, f.add)
		if t.Context().Err() == nil {
			t.Errorf("the feed %s has ended: %v", path, err)
		}
	})
	f.await(t, "the start of "+path, func() bool { return f.open })
	return f
}

func (f *feed) add(e client.Event) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.open = true
	if e.Data != nil {
		f.events = append(f.events, string(e.Data))
	}
	return nil
}

func (f *feed) await(t *testing.T, what string, ok func() bool) {
	t.Helper()
	testkit.Eventually(t, patience, what, func() bool {
		f.mu.Lock()
		defer f.mu.Unlock()
		return ok()
	})
}

// awaitOnce waits until exactly one event has a text.
func (f *feed) awaitOnce(t *testing.T, text string) {
	t.Helper()
	f.await(t, "one event with "+text, func() bool { return strings.Count(strings.Join(f.events, ""), text) == 1 })
}
