package node_test

import (
	"crypto/tls"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"synod/client"
	"synod/examples/logging/logapp"
	"synod/internal/lab/testkit/tier"
)

// TestNothingOfTheMachineForEverybody asks every endpoint that takes no credentials,
// on a node that cannot seal and has no snapshots: nobody is told of its paths and
// raw errors. Members are.
func TestNothingOfTheMachineForEverybody(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := newService(t)
	s.app = logapp.New()
	s.write("sealed", "a file, where a directory should be")
	s.launch(s.startCommand(), s.directories())
	s.open()
	s.pass(client.Action{Name: "set_sealed_resume", Args: object{"allowed": true}})
	member := s.dial(s.members[0])
	s.poll("members to be told why it cannot seal", func() error {
		state, err := member.Sealing(t.Context())
		if err == nil && (state.Directory != s.path("sealed") || !strings.Contains(state.Error, s.path("sealed"))) {
			err = errRetry
		}
		return err
	})
	state, err := s.dial(nil).Sealing(t.Context())
	if err != nil || !state.Allowed || state.Directory == "" || state.Error == "" {
		t.Errorf("anybody is told %+v, %v", state, err)
	}
	if err := os.RemoveAll(s.path("snapshots")); err != nil {
		t.Fatal(err)
	}
	s.write("snapshots", "a file, too")

	var api struct {
		Paths map[string]map[string]any
	}
	if _, err := s.dial(nil).Get(t.Context(), "/node/api", &api); err != nil {
		t.Fatal(err)
	}
	paths := []string{"/node/sealing", "/node/recovery", "/node/snapshot", "/node/snapshot/snapshot_1_2.committed", "/node/ledger_chunks", "/node/changes?maps=public:x"}
	for path := range api.Paths {
		paths = append(paths, strings.NewReplacer("{node_id}", "00").Replace(path))
	}
	config := s.tls()
	config.Certificates = []tls.Certificate{}
	c := &http.Client{
		Transport:     &http.Transport{TLSClientConfig: config},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	defer c.CloseIdleConnections()
	for _, path := range paths {
		req, err := http.NewRequestWithContext(t.Context(), "GET", "https://"+s.Address("main")+path, nil)
		if err != nil {
			t.Fatal(err)
		}
		resp, err := c.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		body, err := io.ReadAll(resp.Body)
		_ = resp.Body.Close()
		if err != nil {
			t.Fatal(err)
		}
		if strings.Contains(string(body), s.dir) || strings.Contains(string(body), filepath.Base(s.dir)+"/") {
			t.Errorf("%s tells anybody: %d %s", path, resp.StatusCode, body)
		}
	}
}

// TestInterfaceWithEmptyEndpointListServesNone: an interface with an empty list of endpoints serves none.
func TestInterfaceWithEmptyEndpointListServesNone(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := setup{interfaces: object{"closed": object{"bind_address": "127.0.0.1:0", "accepted_endpoints": []string{}}}}.start(t)
	s.governed()
	for itf, want := range map[string]int{"main": 200, "closed": 503} {
		if a := s.requestOn(s.nodes[0], itf, "GET", "/node/state", ""); a.status != want {
			t.Errorf("%s: %d, want %d", itf, a.status, want)
		}
	}
}
