package pods

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"synod/internal/base/ctxtime"
	"synod/internal/base/progress"
	"synod/internal/managed/provision/driver"
	"synod/internal/store/ledger"
	"synod/operator/api/v1alpha1"
	"synod/operator/internal/handover"
)

// Some nodes cannot fetch their snapshot: see driver.Join.FetchSnapshot. Nodes send snapshots only to members, and the
// operator member's key must stay out of the network's namespace. So the operator fetches the snapshot, and sends it to a
// pod that has the new node's disk.

const (
	// handoverKeyFile is the file with the key of package handover.
	handoverKeyFile = "handover.pem"
	// HandoverPort is where CommandReceive listens. The NetworkPolicy admits the operator.
	HandoverPort = portSelf
	// HandoverStalled is how long a handover may make no progress. That includes the start of the pod.
	HandoverStalled = 3 * time.Minute
)

// snapshotOf fetches the snapshot for a new node into dir. It returns nil if the service has none.
func (d *Driver) snapshotOf(ctx context.Context, join driver.Join, dir string) (*files, error) {
	join.FetchSnapshot(ctx, dir)
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	for _, e := range entries {
		_, isSnapshot := ledger.ParseSnapshotName(e.Name())
		if !isSnapshot {
			continue
		}
		info, err := e.Info()
		if err != nil {
			return nil, err
		}
		key, err := handover.NewKey(d.o.Now())
		return &files{Target: configDir + "/" + handoverKeyFile, Snapshot: e.Name(), SizeBytes: info.Size(), list: key}, err
	}
	return nil, nil
}

// handOver sends the snapshot in dir to the pod that prepares a node's disk. If that fails, the node starts without a
// snapshot: it may need none, and else says so itself.
func (d *Driver) handOver(ctx context.Context, k key, resource *v1alpha1.Network, n *disk, dir string) error {
	pod := d.filesPod(k, resource, n)
	err := d.send(ctx, pod, n.Files, dir)
	if err == nil || ctx.Err() != nil {
		return err
	}
	d.o.Events.Eventf(resource, nil, corev1.EventTypeWarning, "SnapshotNotSent", "Start", "%s starts without a snapshot: %s", n.claim.Name, shortReason(err.Error()))
	n.Files = nil
	err = errors.Join(d.remove(ctx, pod), d.removeConfig(ctx, k, pod.Name), d.save(ctx, n))
	if err != nil {
		return err
	}
	return d.startPod(ctx, k, resource, n)
}

func (d *Driver) send(ctx context.Context, pod *corev1.Pod, f *files, dir string) error {
	ctx, cancel := progress.Watch(ctx, HandoverStalled)
	defer cancel()
	conn, err := d.dialWhenReady(ctx, pod)
	if err != nil {
		return err
	}
	return handover.Send(ctx, conn, f.list, filepath.Join(dir, f.Snapshot))
}

// dialWhenReady connects to a pod of CommandReceive.
func (d *Driver) dialWhenReady(ctx context.Context, created *corev1.Pod) (net.Conn, error) {
	name := client.ObjectKeyFromObject(created)
	for ctxtime.Sleep(ctx, reachPoll) == nil {
		pod := &corev1.Pod{}
		err := d.o.Client.Get(ctx, name, pod)
		if err != nil {
			return nil, err
		}
		if hasEnded(pod) {
			return nil, fmt.Errorf("the pod %s has ended: %s", pod.Name, d.causeOfEnd(ctx, pod).Why)
		}
		if startOf(pod).IsZero() || pod.Status.PodIP == "" {
			continue
		}
		conn, err := d.o.Dial(ctx, "tcp", hostPort(pod.Status.PodIP, HandoverPort))
		if err == nil {
			return conn, nil
		}
	}
	return nil, fmt.Errorf("wait for the pod %s: %w", created.Name, context.Cause(ctx))
}
