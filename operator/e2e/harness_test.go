//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"synod/e2e/harness"
	"synod/internal/lab/testkit"
	"synod/operator/cluster"
)

// shared is the cluster of all tests. The first one starts it.
var shared struct {
	once    sync.Once
	cluster *cluster.Cluster
	err     error
}

func TestMain(m *testing.M) {
	code := m.Run()
	if shared.cluster != nil {
		if err := shared.cluster.Stop(); err != nil {
			fmt.Fprintln(os.Stderr, err)
			code = 1
		}
	}
	os.Exit(code)
}

// fixture is a test in a namespace of its own. Tests that take machines or operators away run one after
// the other, and leave all running. Others call t.Parallel.
type fixture struct {
	*cluster.Cluster
	t           *testing.T
	namespace   string
	waitTimeout time.Duration // of wait
}

func newFixture(t *testing.T) fixture {
	t.Helper()
	shared.once.Do(func() { shared.cluster, shared.err = startCluster(".cache/kubernetes/logs", "*") })
	if shared.err != nil {
		t.Fatal(shared.err)
	}
	return fixtureOn(t, shared.cluster)
}

// startCluster starts a cluster with those images of make images whose names match a pattern, and further ones.
func startCluster(logs, pattern string, further ...string) (*cluster.Cluster, error) {
	images, err := filepath.Glob(testkit.Repo(".cache/images", pattern+"-image.tar"))
	if err != nil || len(images) == 0 {
		return nil, fmt.Errorf("no images in .cache/images: run make images (%w)", err)
	}
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Minute) // most of it unpacks images
	defer cancel()
	return cluster.Start(ctx, cluster.Options{Images: append(images, further...), Logs: testkit.Repo(logs)})
}

func fixtureOn(t *testing.T, c *cluster.Cluster) fixture {
	t.Helper()
	s := fixture{Cluster: c, t: t, namespace: strings.ToLower(strings.NewReplacer("/", "-", "_", "-").Replace(t.Name())), waitTimeout: 3 * time.Minute}
	s.kubectl("create", "namespace", s.namespace)
	t.Cleanup(func() {
		if t.Failed() {
			for _, what := range [][]string{
				{"get", "pods,pvc,services", "-o", "wide"},
				{"get", "events", "--sort-by=.lastTimestamp"},
				{"get", "network.managed.synod", "-o", "jsonpath={.items[*].status.conditions}"},
				{"logs", "--selector", "managed.synod/network", "--prefix", "--tail", "60", "--ignore-errors"},
			} {
				out, err := s.Kubectl(context.Background(), append(what, "--namespace", s.namespace)...)
				t.Logf("%s (%v)\n%s", what, err, out)
			}
		}
		if out, err := s.Kubectl(context.Background(), "delete", "namespace", s.namespace, "--wait=false"); err != nil {
			t.Errorf("%s: %v", out, err)
		}
	})
	return s
}

// kubectl runs kubectl in the test's namespace.
func (s fixture) kubectl(args ...string) string {
	s.t.Helper()
	out, err := s.Kubectl(s.t.Context(), append([]string{"--namespace", s.namespace}, args...)...)
	if err != nil {
		s.t.Fatal(err)
	}
	return out
}

// wait repeats a check until it returns nil. Its timeout is for busy computers: tests under load print
// how long an event took.
func (s fixture) wait(what string, check func() error) {
	s.t.Helper()
	began := time.Now()
	var err error
	testkit.Poll(s.waitTimeout, 100*time.Millisecond, func() bool {
		err = check()
		return err == nil
	})
	if err != nil {
		s.t.Fatalf("not in %v: %s: %v", s.waitTimeout, what, err)
	}
	s.t.Logf("%s after %.1f s", what, time.Since(began).Seconds())
}

// run runs a binary in a directory.
func (s fixture) run(dir, name string, args ...string) string {
	s.t.Helper()
	return harness.Runner{Dir: dir}.RunCombined(s.t, name, args...)
}
