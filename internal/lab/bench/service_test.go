package bench

import (
	"io"
	"os"
	"testing"
	"time"

	"synod/client"
	"synod/internal/lab/testkit/tier"
	"synod/serve"
)

// TestMain makes this binary a node if it gets a node's command line.
func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == "--config" {
		os.Exit(serve.Run(nil, os.Args[1:], os.Stdout))
	}
	m.Run()
}

// TestServiceTakesTheStepsOfAllSections measures nothing. It joins through delayed links, recovers, and
// then reads each key that a timed load can ask for.
func TestServiceTakesTheStepsOfAllSections(t *testing.T) {
	tier.Search(t, "make long") // only benchmarks take these steps
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	ctx, suite := t.Context(), &Suite{Out: io.Discard, Duration: time.Nanosecond}
	binary, err := os.Executable()
	check(err)
	s, err := StartService(ctx, Plan{Binary: binary, Dir: t.TempDir(), Nodes: 1, Readers: 1, Delay: time.Millisecond, Bundle: scriptBundle("k", "")})
	check(err)
	defer func() { check(s.Stop()) }()
	late, err := s.Join(ctx, true)
	check(err)
	check(s.trust(ctx, late))
	check(s.serving(ctx, late))
	late.process.Kill()
	check(suite.writeKeys(ctx, s))
	_, err = s.lab.Commit(ctx, client.Action{Name: "trigger_ledger_chunk"})
	check(err)
	_, err = s.recover(ctx)
	check(err)
	read, err := suite.run(ctx, Load{Connections: 1, Each: keys, Request: get}, s)
	if err != nil || read.Requests != keys {
		t.Errorf("got %d records and %v, want %d", read.Requests, err, keys)
	}
}
