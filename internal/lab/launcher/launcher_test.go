package launcher

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"synod/client"
	"synod/constitutions"
	"synod/internal/lab/testkit"
	"synod/internal/node/memory"
	"synod/internal/node/tee"
	"synod/serve"
)

// TestMain makes this binary a node if it is started as "synod node".
func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == "node" {
		os.Exit(serve.Run(nil, os.Args[2:], os.Stdout))
	}
	m.Run()
}

func newService(t *testing.T) (context.Context, *Service) {
	t.Helper()
	s, err := NewService(t.TempDir(), 2, constitutions.Default(), Options{Env: []string{tee.VirtualEnv}})
	testkit.NoError(t, err)
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	t.Cleanup(func() {
		cancel()
		_ = s.Stop()
	})
	return ctx, s
}

func TestServiceOpensGrowsAndRecovers(t *testing.T) {
	ctx, s := newService(t)
	first, err := s.Start(ctx)
	testkit.NoError(t, err)
	early, err := s.Join(ctx, first)
	testkit.NoError(t, err)
	testkit.NoError(t, s.Open(ctx))
	late, err := s.Join(ctx, first)
	testkit.NoError(t, err)
	testkit.NoError(t, s.Trust(ctx, late))
	testkit.NoError(t, late.Ready(ctx, ReadyForUsers))
	written, err := s.Commit(ctx, client.Action{Name: "trigger_ledger_chunk"})
	testkit.NoError(t, err)

	first.Kill()
	testkit.NoError(t, early.Pause())
	_, err = s.Recover(ctx, filepath.Join(first.Dir, "ledger"))
	testkit.NoError(t, err)
	if first.ExitCode() != -1 || early.ExitCode() != 0 {
		t.Errorf("got exit codes %d and %d, want -1 for the killed node and 0 for the paused one", first.ExitCode(), early.ExitCode())
	}
	testkit.NoError(t, s.Open(ctx))
	testkit.NoError(t, s.Client.WaitCommitted(ctx, written.TxID))
	testkit.NoError(t, s.Stop())
}

func TestWaitingEndsWithTheNode(t *testing.T) {
	ctx, s := newService(t)
	_, err := s.Start(ctx, func(c Config) { c.Set("ledger.chunk_size", "huge") })
	if !errors.Is(err, ErrEnded) {
		t.Fatalf("got %v, want %v", err, ErrEnded)
	}
	n := s.Nodes[0]
	if tail := n.LogTail(2048); n.ExitCode() != 105 || !strings.Contains(tail, "chunk_size") {
		t.Errorf("got exit code %d and %q, want 105 and the name of the key", n.ExitCode(), tail)
	}
	n.Kill()
	if s.Stop() == nil {
		t.Error("got no error from Stop, want the failure from before Kill")
	}
}

func TestStopKillsANodeThatStays(t *testing.T) {
	ctx, s := newService(t)
	s.Options.StopTimeout = time.Millisecond
	n, err := s.Start(ctx, func(c Config) { c.Set("ignore_first_sigterm", true) })
	testkit.NoError(t, err)
	if err := n.Stop(); err == nil || n.ExitCode() != -1 {
		t.Errorf("got %v and exit code %d, want a killed node", err, n.ExitCode())
	}
}

func TestSetLeavesSharedObjectsAlone(t *testing.T) {
	shared := object{"directory": "a"}
	c := Config{"ledger": shared}
	c.Set("ledger.chunk_size", "1MB")
	if len(shared) != 1 || c.Get("ledger.directory") != "a" || c.Get("ledger.chunk_size") != "1MB" || c.Get("no.key") != nil {
		t.Errorf("got %v and %v, want the new key only in the first", c, shared)
	}
}

func TestNodesShareTheMachineUnlessTheyInheritALimit(t *testing.T) {
	third := memory.Variable(max(memory.Machine()/3, memory.TotalMin))
	for want, o := range map[string]Options{
		"A=1":                  {Env: []string{"A=1"}, Sharing: 1},
		"A=1 " + third:         {Env: []string{"A=1"}, Sharing: 3},
		"GOMEMLIMIT= " + third: {Env: []string{"GOMEMLIMIT="}, Sharing: 3},
		"GOMEMLIMIT=230MiB":    {Env: []string{"GOMEMLIMIT=230MiB"}, Sharing: 3},
	} {
		got := strings.Join(testkit.Must(o.command(t.TempDir())).Env, " ")
		if got != want {
			t.Errorf("got the environment %q, want %q", got, want)
		}
	}
}
