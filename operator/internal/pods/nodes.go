package pods

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"synod/internal/managed/provision/driver"
	"synod/operator/api/v1alpha1"
)

// Ports of a node. Clients reach only the first.
const (
	portClients = 8000
	portJoins   = 8001 // for nodes that join
	portSelf    = 8002 // for the operator, before the node belongs to a service
	portNodes   = 8100 // for consensus
)

// Nodes implements driver.Driver. It also continues what an earlier call, or an earlier process,
// has begun: it starts nodes whose disks are ready, repairs the shared objects of the network, and
// records why nodes ended.
func (d *Driver) Nodes(ctx context.Context, network string) ([]driver.Node, error) {
	k, all, err := d.disksOf(ctx, network)
	if err != nil {
		return nil, err
	}
	resource, err := d.resource(ctx, k)
	if err != nil {
		return nil, err
	}
	if resource != nil && resource.DeletionTimestamp == nil && len(all) > 0 {
		if err := d.furnish(ctx, k, resource, all); err != nil {
			return nil, err
		}
		if err := d.replaceSmall(ctx, k, resource, all); err != nil {
			return nil, err
		}
	}
	if resource != nil && resource.DeletionTimestamp == nil && k == k.of() {
		d.pinNodes(ctx, resource, all)
		err = d.removePodsOfKeptDisks(ctx, k, all)
		if err != nil {
			return nil, err
		}
		if verdict, _ := d.checkDisks(ctx, k, resource); verdict == keepsNothing {
			if err := d.markVolatile(ctx, resource, all); err != nil {
				return nil, err
			}
		}
	}
	d.direct(ctx, k, all)
	nodes := make([]driver.Node, 0, len(all))
	for i := range all {
		n, err := d.node(ctx, k, resource, &all[i])
		if err != nil {
			return nil, fmt.Errorf("node %d: %w", all[i].ordinal, err)
		}
		nodes = append(nodes, n)
	}
	return nodes, nil
}

// node returns the state of a node.
func (d *Driver) node(ctx context.Context, k key, resource *v1alpha1.Network, n *disk) (driver.Node, error) {
	refused := ""
	if n.Files != nil && n.End == nil {
		// A quota or a webhook that refuses one pod must not stop the work on the other nodes.
		if err := d.followFiles(ctx, k, resource, n); errors.Is(err, errNoPod) {
			refused = shortReason(err.Error())
		} else if err != nil {
			return driver.Node{}, err
		}
	}
	out := driver.Node{
		Ordinal: n.ordinal, Kind: n.Kind, Release: n.Release, StartedAt: n.StartedAt, Reader: n.Reader, Spare: n.Spare, DiskFrom: n.LedgerFrom, Lent: n.Lent,
		DiskTo: uint64(n.Ends.Disk.SeqNo), NetworkSince: n.NetworkSince, Provisional: n.Provisional,
	}
	pod := n.pod
	if n.Files != nil {
		pod = n.files
	}
	switch {
	case n.End != nil:
	case refused != "":
		out.Alive, out.Waiting = true, refused
	case pod == nil:
		if err := d.recordEnd(ctx, k, resource, n, end{Why: d.causeOfLoss(k, n)}); err != nil {
			return out, err
		}
	case hasEnded(pod):
		if err := d.recordEnd(ctx, k, resource, n, d.causeOfEnd(ctx, pod)); err != nil {
			return out, err
		}
	default:
		out.Alive, out.Registering = true, d.registering(resource, pod)
		out.Replace = pod.Annotations[v1alpha1.AnnotationReplace] == "true"
		if err := d.learn(ctx, n); err != nil {
			return out, err
		}
		if started := startOf(pod); started.IsZero() || n.Files != nil {
			if started.IsZero() && outdated(pod, resource) {
				// Its settings may be the reason why it does not start. The reconciler replaces it.
				if err := d.dismiss(ctx, k, n, pod); err != nil {
					return out, err
				}
			}
			out.StartedAt, out.Waiting = pod.CreationTimestamp.Time, cmp.Or(d.waiting(ctx, pod, n), "its container is being created")
		} else {
			out.StartedAt = started
			if n.NodeID != "" {
				out.Address, out.JoinAddress = hostPort(pod.Status.PodIP, portClients), hostPort(pod.Status.PodIP, portJoins)
			}
		}
	}
	if n.Volatile != "" {
		out.Volatile = explainVolatile(n.Volatile) + ". Then replace these nodes"
	}
	if n.isDeleted() && out.Alive {
		// Kubernetes deletes the volume when the pod ends. A new node has to get the ledger before that.
		out.Replace = true
		out.Volatile = "somebody has deleted the PersistentVolumeClaim, so its volume goes with the pod. Do not delete the pod: the operator replaces the node"
	}
	if e := n.End; e != nil {
		out.Why, out.Said, out.EndedAt, out.Stopped = e.Why, e.Said, e.At, e.Stopped
	}
	out.Zone, out.NodeID, out.ServiceCertificate = n.Zone, n.NodeID, n.ServiceCertificate
	out.Machine, out.Placement = n.Machine, n.Placement
	if n.Spare && n.Files != nil && pod != nil { // the reconciler replaces a spare that gets no machine
		out.Machine = pod.Spec.NodeName
	}
	return out, nil
}

// dismiss deletes a pod whose process has not started, because the settings of its network have changed.
func (d *Driver) dismiss(ctx context.Context, k key, n *disk, pod *corev1.Pod) error {
	d.mu.Lock()
	d.state(k).ended[n.claim.Name] = "the settings of the network were changed before it started"
	d.mu.Unlock()
	err := d.remove(ctx, pod, client.Preconditions{UID: &pod.UID, ResourceVersion: &pod.ResourceVersion})
	if apierrors.IsConflict(err) { // it may have started
		return nil
	}
	return err
}

// learn records what can be known of a node only after its start: where it is, and who.
func (d *Driver) learn(ctx context.Context, n *disk) error {
	before := n.record
	if pod := n.pod; pod != nil && pod.Spec.NodeName != "" && n.Machine != pod.Spec.NodeName {
		m, err := d.machine(ctx, pod.Spec.NodeName)
		if err != nil {
			return err
		}
		n.Machine = pod.Spec.NodeName
		if m != nil {
			n.Zone = m.Labels[corev1.LabelTopologyZone]
		}
	}
	if n.pod != nil && !startOf(n.pod).IsZero() && n.unknown() {
		a, _ := d.ask(ctx, n.pod.Status.PodIP, n.Kind) // a new node needs time: Explain reports a lasting error
		n.NodeID, n.ServiceCertificate = cmp.Or(n.NodeID, a.nodeID), a.serviceCertificate
	}
	if n.Machine == before.Machine && n.NodeID == before.NodeID && n.ServiceCertificate == before.ServiceCertificate {
		return nil
	}
	return d.save(ctx, n)
}

// machine returns a machine of the cluster, nil if the cluster has it no more.
func (d *Driver) machine(ctx context.Context, name string) (*corev1.Node, error) {
	m := &corev1.Node{}
	err := d.o.Client.Get(ctx, types.NamespacedName{Name: name}, m)
	if apierrors.IsNotFound(err) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("read machine %s: %w", name, err)
	}
	return m, nil
}

// reachable reports whether Kubernetes hears from a machine.
func (d *Driver) reachable(ctx context.Context, name string) (bool, error) {
	m, err := d.machine(ctx, name)
	return m != nil && isReady(m), err
}

// stateOf returns the state of Synod's container in a pod. A sidecar that a webhook has added starts and
// ends at other times.
func stateOf(pod *corev1.Pod) corev1.ContainerState {
	all := pod.Status.ContainerStatuses
	for _, c := range all {
		if c.Name == v1alpha1.ContainerOf(pod) || len(all) == 1 && len(pod.Spec.Containers) <= 1 {
			return c.State
		}
	}
	return corev1.ContainerState{}
}

// startOf returns when the process of a pod started; zero if it has not.
func startOf(pod *corev1.Pod) time.Time {
	if r := stateOf(pod).Running; r != nil {
		return r.StartedAt.Time
	}
	return time.Time{}
}

// hasEnded reports whether Kubernetes knows that the process of a pod has ended.
func hasEnded(pod *corev1.Pod) bool {
	return stateOf(pod).Terminated != nil || pod.Status.Phase == corev1.PodFailed || pod.Status.Phase == corev1.PodSucceeded
}

// hasSucceeded reports whether the process of a pod has ended without an error. The phase of the pod
// follows later, and never while a sidecar runs.
func hasSucceeded(pod *corev1.Pod) bool {
	if t := stateOf(pod).Terminated; t != nil {
		return t.ExitCode == 0
	}
	return pod.Status.Phase == corev1.PodSucceeded
}
