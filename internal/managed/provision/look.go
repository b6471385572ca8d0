package provision

import (
	"context"
	"slices"

	"synod/internal/managed/model"
)

// observe reads the state of the network and its nodes into w.seen.
func (w *worker) observe(ctx context.Context) error {
	nodes, err := w.m.o.Driver.Nodes(ctx, w.name)
	if err != nil {
		return err
	}
	o := &Observed{Now: w.m.o.Now(), Fresh: w.net.Status.MadeAt.IsZero(), Target: w.targetRelease()}
	if release, ok := w.m.o.Releases.Get(o.Target); ok {
		o.TargetKnown, o.TargetCode = true, release.Code()
	}
	startedEmpty := w.net.Status.RestoredBy == "" && w.net.Desired.RestoreFrom == nil && !w.net.Desired.Deleted
	if o.KeptReason, o.KeptMessage, err = w.m.o.Driver.KeptDisks(ctx, w.name, startedEmpty); err != nil {
		return err
	}
	o.OpenRefused, o.SetAside = w.openRefused, w.net.Status.SetAside
	if w.m.o.LogExport != nil {
		o.ExportsLogs, o.LogsError = true, w.m.o.LogExport(w.id.Name)
	}
	o.Restored = w.op != nil && w.op.Kind == model.KindRestore && !w.restoring()
	if w.op != nil && w.op.Kind == model.KindRecover {
		o.Recovering = w.op.StartedAt
	}
	if _, ok := w.m.o.Releases.Get(w.net.Status.Release); ok {
		o.Runs = w.net.Status.Release
	}
	if o.Restoring = w.restoring(); o.Restoring {
		s, ok := w.staged()
		o.Staged = ok && s.Operation == w.op.ID
	}
	o.Upgrading = w.op != nil && w.op.Kind == model.KindUpgrade && !w.keepPolicy
	o.Local = !w.m.remoteDisks()
	w.observeMachines(ctx, o)
	w.seen = o
	w.watcher.recall(w.net.Status.Nodes)
	known := w.net.Status.ServiceCertificate
	if o.Fresh {
		known = ""
	}
	c := w.watcher.observe(ctx, nodes, known, o)
	w.observeEndpoint(ctx) // first, because clients may be waiting
	if c != nil && o.Service.Primary != "" {
		w.watcher.readCertificates(ctx, o)
		w.watcher.readHistory(ctx, o)
		w.recordShare(ctx, c)
		if err := w.watcher.readMembers(ctx, c, w.m.o.Operator, o); err != nil {
			return err
		}
		if err := w.watcher.readPolicy(ctx, c, w.m.o.Operator, o); err != nil {
			return err
		}
	}
	return nil
}

// observeEndpoint updates the routes of the endpoint, and checks that it serves the certificate
// that clients get from the identity service.
func (w *worker) observeEndpoint(ctx context.Context) {
	o := w.seen
	if w.net.Desired.RunningState == model.RunningPaused && !slices.ContainsFunc(o.Nodes, func(n NodeView) bool { return n.Alive }) {
		w.closeEndpoint()
	}
	if w.endpoint == nil && o.Service.Known && w.net.Status.AppURI != "" {
		_ = w.openEndpoint(ctx) // a later step retries and reports the error
	}
	o.EndpointError = w.cannotOpen
	if w.endpoint == nil || !o.Service.Known {
		return
	}
	w.routeEndpoint()
	w.net.Status.AppURI = "https://" + w.endpoint.Address() // it may have got a load balancer
	if w.serving != o.Service.Certificate && o.Service.Primary != "" && w.endpoint.Serves(ctx, o.Service.Certificate, o.Now) {
		w.serving = o.Service.Certificate
	}
	w.observeReaders(ctx)
	o.EndpointOpen = true
	o.EndpointServes = w.serving == o.Service.Certificate
}

// targetRelease returns the release that the network's nodes should run: the desired one, else the
// one that they run, else the server's own.
func (w *worker) targetRelease() string {
	for _, name := range []string{w.net.Desired.Release, w.net.Status.Release} {
		if name != "" {
			return name
		}
	}
	if release, ok := w.m.o.Releases.Get(""); ok {
		return release.Name
	}
	return ""
}

// explain adds to the steps for nodes that do not answer or join what is known about the cause. It asks the
// driver once for each step, before the node and its log are removed.
func (w *worker) explain(ctx context.Context, steps []Step) {
	explained := map[string]string{}
	for i, s := range steps {
		if s.Reason != reasonNoAnswer && s.Reason != reasonNotJoined {
			continue
		}
		message, known := w.explained[stepName(s)]
		if !known {
			for _, n := range w.seen.Nodes {
				if n.Ordinal == s.Ordinal && n.LastError != "" {
					s.Message += "; last error: " + n.LastError
				}
			}
			message = w.m.o.Driver.Explain(ctx, w.name, s.Ordinal, s.Message)
		}
		steps[i].Message, explained[stepName(s)] = message, message
	}
	w.explained = explained
}
