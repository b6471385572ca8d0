//go:build e2e

package e2e

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
)

// The operator is killed again and again, each time after a few changes, while it creates a network,
// replaces a node, upgrades all, and adds two. SYNOD_SEED repeats an earlier run.
func TestOperatorSurvivesKills(t *testing.T) {
	tier.Search(t, "make kubernetes")
	s := newFixture(t)
	s.operator()
	s.nextRelease("next")
	s.waitTimeout = 4 * time.Minute
	kills := s.killOperators()

	v := s.open("bank", s.newMember(), s.newMember())
	t.Logf("created, after %d kills", kills())
	l := v.load()
	pod := s.podOf("bank", "Primary")
	for _, change := range []struct {
		what string
		make func()
	}{
		{"a replacement", func() {
			s.kubectl("annotate", "pod", pod, "managed.synod/replace=true")
			s.whole("bank", pod)
		}},
		{"an upgrade", func() { v.upgrade("next") }},
		{"scaling to 5 nodes", func() {
			s.kubectl("scale", "network.managed.synod/bank", "--replicas=5")
			s.runs("bank", "next", 5)
		}},
	} {
		before := kills()
		l.event(change.what+" by an operator that crashes", change.make)
		t.Logf("%d kills", kills()-before)
	}
	l.end()
}

// killOperators replaces the operator, until the test ends, by processes that are killed after they have
// written the status of the test's network up to changesMax times. It returns a function that counts
// them.
func (s fixture) killOperators() (kills func() int) {
	const changesMax = 4
	s.t.Helper()
	seed, err := strconv.ParseUint(cmp.Or(os.Getenv("SYNOD_SEED"), fmt.Sprint(time.Now().UnixNano())), 10, 64)
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Logf("SYNOD_SEED=%d", seed)
	random := rand.New(rand.NewPCG(seed, 0)) //nolint:gosec // a seeded test
	log, err := os.Create(testkit.Repo(".cache/kubernetes/logs/killed-operators.log"))
	if err != nil {
		s.t.Fatal(err)
	}
	replicas := func(n int) {
		if out, err := s.Kubectl(context.Background(), "scale", "--namespace=synod", "deployment/synod-operator", fmt.Sprintf("--replicas=%d", n)); err != nil {
			s.t.Errorf("%s: %v", out, err)
		}
	}
	replicas(0)
	s.kubectl("wait", "--namespace=synod", "--for=delete", "pod", "--selector=app.kubernetes.io/component=operator", "--timeout=60s")

	ctx, stop := context.WithCancel(context.Background())
	ended, count := make(chan struct{}), make(chan int, 1)
	count <- 0
	scratch := s.t.TempDir()
	changes := make(chan struct{})
	watch := s.Command(ctx, "kubectl", "get", "networks.managed.synod", "--namespace="+s.namespace, "--watch-only", "-o", "name")
	lines, err := watch.StdoutPipe()
	if err == nil {
		err = watch.Start()
	}
	if err != nil {
		s.t.Fatal(err)
	}
	go func() {
		defer close(changes)
		for all := bufio.NewScanner(lines); all.Scan(); {
			select {
			case changes <- struct{}{}:
			default: // no operator works
			}
		}
		_ = watch.Wait() // the test ends it
	}()
	live := func() error {
		// The operator keeps its keys in memory. As in a pod, they end with it.
		cmd := s.Command(ctx, "sh", "-c", `mount -t tmpfs tmpfs /dev/shm && exec "$@"`, "sh", testkit.Repo("bin/synod-operator"), "manager", "--namespace=synod", "--image=localhost/synod-operator:dev", "--scratch="+scratch, "--metrics=0", "--health=0")
		out, err := cmd.StderrPipe()
		if err != nil {
			return err
		}
		if err := cmd.Start(); err != nil {
			return err
		}
		works, died, over := false, make(chan struct{}), make(chan struct{})
		lines := bufio.NewScanner(out)
		lines.Buffer(nil, 1<<20)
		for lines.Scan() {
			fmt.Fprintln(log, lines.Text())
			if !works && strings.Contains(lines.Text(), "this operator works") {
				works = true
				go func(n int) {
					defer close(over)
					for range n {
						select {
						case <-changes:
						case <-died:
						}
					}
					_ = cmd.Process.Kill()
				}(1 + random.IntN(changesMax))
			}
		}
		_ = cmd.Wait() // it was killed
		close(died)
		if !works {
			return fmt.Errorf("the operator has ended before it worked: see %s", log.Name())
		}
		<-over
		count <- <-count + 1
		// The next one need not wait until the lease of the dead one ends.
		_, err = s.Kubectl(ctx, "delete", "lease", "synod-operator", "--namespace=synod")
		return err
	}
	go func() {
		defer close(ended)
		for ctx.Err() == nil {
			if err := live(); err != nil && ctx.Err() == nil {
				s.t.Error(err)
				return
			}
		}
	}()
	s.t.Cleanup(func() {
		stop()
		<-ended
		replicas(2)
		_ = log.Close()
	})
	return func() int {
		n := <-count
		count <- n
		return n
	}
}
