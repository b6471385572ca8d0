package core

import (
	"errors"
	"log/slog"
	"net"
	"testing"

	"synod/internal/node/config"
)

// TestNodeWithoutAddress: a host that is no host isolates a node, and does not
// keep it from starting (CCF: tests/recovery.py, test_persistence_old_snapshot).
func TestNodeWithoutAddress(t *testing.T) {
	bound := func(bind string) (*Listeners, error) {
		n := NewListeners(&config.Config{}, slog.New(slog.DiscardHandler))
		n.cfg.Network.NodeToNode.BindAddress = bind
		return n, n.bindPeers()
	}
	n, err := bound("host.invalid:8000")
	if err != nil || n.n2nAddr != "host.invalid:8000" {
		t.Fatalf("got %q, %v, want host.invalid:8000", n.n2nAddr, err)
	}
	accepted := make(chan error, 1)
	go func() {
		_, err := n.NodeToNode.Accept()
		accepted <- err
	}()
	if err := errors.Join(n.NodeToNode.Close(), n.NodeToNode.Close()); err != nil {
		t.Fatal(err)
	}
	if err := <-accepted; !errors.Is(err, net.ErrClosed) {
		t.Errorf("accepted: %v", err)
	}
	first, err := bound("127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer first.NodeToNode.Close()
	if second, err := bound(first.n2nAddr); err == nil {
		_ = second.NodeToNode.Close()
		t.Error("an address that is taken was taken again")
	}
}
