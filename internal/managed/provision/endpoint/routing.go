package provision

import (
	"context"
	"maps"
	"slices"
)

// applyReaders records which readers serve. from is the answer of the node that describes the
// network. A reader also counts as silent if it answers this server, but has lost the primary.
func (o *Observed) applyReaders(from consensus, primary bool, answers map[int]consensus) {
	if from.Details.Readers != nil {
		o.Service.Readers = slices.AppendSeq([]string{}, maps.Keys(from.Details.Readers))
	}
	for i := range o.Nodes {
		n := &o.Nodes[i]
		own, answered := answers[n.Ordinal]
		if !n.Reader || !answered || !slices.Contains(o.Service.Readers, n.NodeID) {
			continue
		}
		n.Serves = own.Details.Primary != ""
		n.Silent = !n.Serves && primary && from.Details.Acks[n.NodeID].LastReceived > silentAfter.Milliseconds()
	}
}

// readerAddresses returns the addresses of the readers that should get clients.
func (o *Observed) readerAddresses() (addresses []string) {
	for _, n := range o.Nodes {
		if n.Serves && n.Status == "Trusted" && !n.DiskFull {
			addresses = append(addresses, n.Address)
		}
	}
	return addresses
}

// observeReaders updates the routes of the readers' endpoint. It closes the endpoint when the last
// reader has left. A retired reader answers its clients until it stops.
func (w *worker) observeReaders(ctx context.Context) {
	o := w.seen
	stays := func(n NodeView) bool { return n.Reader && (n.Status == "Trusted" || n.Status == "Retired" && n.Alive) }
	if w.net.Desired.Readers == 0 && !slices.ContainsFunc(o.Nodes, stays) {
		w.closeReaders()
		w.net.Status.ReadersURI = ""
	}
	if w.readers == nil && w.net.Status.ReadersURI != "" {
		_ = w.openReaders(ctx) // a later step retries and reports the error
	}
	if o.ReadersOpen = w.readers != nil; !o.ReadersOpen {
		return
	}
	w.readers.Route(o.readerAddresses()...)
	for _, n := range o.Nodes {
		if n.Reader && w.watcher.mute[n.Ordinal] >= mutesMax {
			w.readers.Drop(n.Address)
		}
	}
}

// openReaders opens the readers' endpoint at its earlier address, or at a new one if it had none.
func (w *worker) openReaders(ctx context.Context) error {
	if w.readers != nil {
		return nil
	}
	e, err := w.m.o.Endpoints.OpenReaders(w.m.running, w.name, trimScheme(w.net.Status.ReadersURI), w.wake)
	if err != nil {
		return err
	}
	w.readers, w.net.Status.ReadersURI = e, "https://"+e.Address()
	return w.m.o.Store.PutStatus(ctx, w.id, w.net.Status)
}

// leaveReader moves the clients of a reader to the other readers.
func (w *worker) leaveReader(ctx context.Context, n NodeView) {
	if w.readers != nil {
		w.readers.Route(slices.DeleteFunc(w.seen.readerAddresses(), func(a string) bool { return a == n.Address })...)
		w.readers.Leave(ctx, n.Address, n.Drains)
	}
}

func (w *worker) closeReaders() {
	if w.readers != nil {
		w.readers.Close()
		w.readers = nil
	}
}
