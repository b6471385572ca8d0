package provision

import (
	"context"
	"fmt"
	"slices"

	"synod/internal/base/oldest"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/plan"
	"synod/internal/managed/provision/release"
	"synod/internal/store/tables"
)

// A server manages the nodes of its own release and of the last one. It never starts older nodes, and leaves those
// alone that still run (plan.Observed.HasOldNodes). Once they have all stopped, the network recovers on a present release.

func (w *worker) isTooOld(name string) bool {
	return release.IsTooOld(w.m.o.Releases, name, w.net)
}

// observeVersions marks the nodes that are too old. If a release does not tell its version, one of its nodes is asked.
func (w *worker) observeVersions(ctx context.Context, o *plan.Observed) error {
	for _, n := range o.Nodes {
		known, _ := release.Find(w.m.o.Releases, n.Release, w.net.Desired.Kind)
		if n.Status != tables.NodeTrusted || known.Version != "" || slices.Contains(w.versionsRead, n.Release) || w.isTooOld(n.Release) {
			continue
		}
		version, err := w.watcher.ReadVersion(ctx, n)
		if err != nil {
			return err
		}
		switch {
		case oldest.Check("the node", version) != nil:
			w.net.Status.OldReleases = append(w.net.Status.OldReleases, n.Release)
		case version != "":
			w.versionsRead = append(w.versionsRead, n.Release)
		}
	}
	w.markOldNodes(o)
	return nil
}

func (w *worker) markOldNodes(o *plan.Observed) {
	for i, n := range o.Nodes {
		o.Nodes[i].TooOld = n.Release != "" && w.isTooOld(n.Release)
	}
}

// refuseTarget says why the network cannot get the release that it should have, or returns "". The management API
// refuses such a choice, but a Kubernetes resource does not pass through it.
func (w *worker) refuseTarget(target string) string {
	if w.choosesRelease() && w.net.Desired.Release != "" {
		target = w.net.Desired.Release
	}
	if !w.isTooOld(target) {
		return ""
	}
	return fmt.Sprintf("release %s is older than %s, so this server does not start it: choose a newer release", target, oldest.Release)
}

// choosesRelease reports whether the running operation has set the desired release. Otherwise that choice may be
// years old, and must not keep the network from recovering.
func (w *worker) choosesRelease() bool {
	if w.op == nil {
		return false
	}
	if w.op.Kind != model.KindUpdate {
		return w.op.Kind == model.KindCreate || w.op.Kind == model.KindUpgrade
	}
	var in model.UpdateInput
	err := decodeInput(*w.op, &in)
	return err == nil && in.Before != nil && in.Before.Release != w.net.Desired.Release
}

// recordRelease stores the release of a new network, and that of an old one once it is open on present nodes.
func (w *worker) recordRelease() {
	status, o := &w.net.Status, w.seen
	primary := slices.IndexFunc(o.Nodes, func(n plan.NodeView) bool { return n.NodeID == o.Service.Primary && n.Status != "" })
	switch {
	case !o.Service.Known, o.HasOldNodes():
	case status.Release == "":
		status.Release = o.Target
	case o.LeavesOldRelease && o.Service.Status == tables.ServiceOpen && primary >= 0:
		status.Release = o.Nodes[primary].Release
	}
}
