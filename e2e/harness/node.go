package harness

import (
	"context"
	"path/filepath"
	"testing"
	"time"

	"synod/internal/lab/launcher"
	"synod/internal/lab/testkit"
)

const (
	nodeTimeout = time.Minute // for a node to listen, to respond or to exit
	stderrFile  = "node.err"
)

// Node is the process of one node, started from a configuration as an operator would do it.
type Node struct{ *launcher.Node }

// StartNode runs a node in dir, and kills it when the test ends. It does not wait for the node. The
// environment is empty, because CCF's infrastructure passes nearly none.
func StartNode(t testing.TB, binary, dir string, cfg launcher.Config) *Node {
	t.Helper()
	started, err := launcher.Start(dir, cfg, launcher.Options{
		Binary: binary, Env: []string{}, LogLevel: "info", Stderr: createLog(t, dir, stderrFile),
	})
	testkit.NoError(t, err)
	n := &Node{started}
	t.Cleanup(func() {
		n.Kill()
		if t.Failed() {
			t.Logf("%s:\n%s\n%s", dir, Tail(n.Stdout(t), 60), n.Stderr(t))
		}
	})
	return n
}

// Stdout returns the node's log.
func (n *Node) Stdout(t testing.TB) string {
	t.Helper()
	return ReadText(t, n.Log)
}

// Stderr returns what the node has written to standard error, which should be nothing.
func (n *Node) Stderr(t testing.TB) string {
	t.Helper()
	return ReadText(t, filepath.Join(n.Dir, stderrFile))
}

// AwaitRoute waits until a route of the node succeeds, and returns the node's URL. It asks with curl, so
// a client that is not ours has then accepted the node's certificate.
func (n *Node) AwaitRoute(t testing.TB, route string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), nodeTimeout)
	defer cancel()
	url, err := n.URL(ctx)
	testkit.NoError(t, err)
	_, err = n.ServiceCertificate(ctx)
	testkit.NoError(t, err)
	testkit.Eventually(t, nodeTimeout, "the node's first response", func() bool {
		testkit.NoError(t, n.Err())
		_, _, code := Runner{Timeout: nodeTimeout}.Try(t, "curl", "-sf", "--cacert", n.CertificateFile(), url+route)
		return code == 0
	})
	return url
}

// AwaitExit waits until the node has ended by itself, and returns its exit code.
func (n *Node) AwaitExit(t testing.TB) int {
	t.Helper()
	testkit.Eventually(t, nodeTimeout, "the node's exit", func() bool { return n.Err() != nil })
	return n.ExitCode()
}
