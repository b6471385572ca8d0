package pods

import (
	"context"
	"errors"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"synod/internal/base/ctxtime"
	"synod/operator/api/v1alpha1"
)

const (
	// endPoll is the time between two looks at a pod that is ending.
	endPoll = 50 * time.Millisecond
	// endMax is how long a pod may take to end. Kubernetes kills it after graceSeconds.
	endMax = (graceSeconds + 10) * time.Second
)

// Stop implements driver.Driver.
func (d *Driver) Stop(ctx context.Context, network string, ordinal int, keepData bool) error {
	k, err := keyOf(network)
	if err != nil {
		return err
	}
	n, err := d.diskOf(ctx, k, ordinal)
	if n == nil {
		return err
	}
	err = d.stop(ctx, k, n, keepData)
	if err != nil {
		return fmt.Errorf("stop node %d: %w", ordinal, err)
	}
	return nil
}

func (d *Driver) stop(ctx context.Context, k key, n *disk, keepData bool) error {
	lost := false
	for _, pod := range []*corev1.Pod{n.files, n.pod} {
		if pod == nil {
			continue
		}
		if n.End == nil && !hasEnded(pod) {
			n.End = &end{Why: "the operator stopped it", At: d.o.Now().UTC(), Stopped: true}
			if err := d.save(ctx, n); err != nil {
				return err
			}
		}
		gone, err := d.endPod(ctx, pod)
		if err != nil {
			return err
		}
		lost = lost || gone
	}
	if lost && n.End != nil && !n.End.Lost {
		n.End.Lost = true
		if err := d.save(ctx, n); err != nil {
			return err
		}
	}
	if n.files != nil {
		if err := d.removeConfig(ctx, k, n.claim.Name+taskFiles); err != nil {
			return err
		}
	}
	if keepData {
		return nil
	}
	if err := d.forget(ctx, k, n); err != nil {
		return err
	}
	keep, err := d.retains(ctx, k)
	if err == nil && !keep {
		err = d.keepUnreadCopy(ctx, k, n)
	}
	if err != nil {
		return err
	}
	if !keep && !wasUnread(n.claim) {
		return d.giveUp(ctx, k, n.claim)
	}
	before := n.claim.DeepCopy()
	n.claim.Labels[v1alpha1.LabelRetained] = "true"
	return client.IgnoreNotFound(d.o.Client.Patch(ctx, n.claim, client.MergeFrom(before)))
}

// forget removes everything of a stopped node except its disk.
func (d *Driver) forget(ctx context.Context, k key, n *disk) error {
	d.mu.Lock()
	delete(d.warned, n.claim.UID)
	d.mu.Unlock()
	return errors.Join(d.removeConfig(ctx, k, n.claim.Name+taskFiles), d.removeConfig(ctx, k, n.claim.Name))
}

func (d *Driver) removeConfig(ctx context.Context, k key, name string) error {
	return d.removeOwn(ctx, k, name, &corev1.ConfigMap{})
}

// retains reports whether a network is being deleted, and its disks have to stay.
func (d *Driver) retains(ctx context.Context, k key) (bool, error) {
	if k != k.of() {
		return false, nil
	}
	resource, err := d.resource(ctx, k)
	if resource == nil || err != nil {
		return true, err
	}
	return isDeleted(resource) && !givesDisksUp(resource), nil
}

func isDeleted(resource *v1alpha1.Network) bool {
	return resource.DeletionTimestamp != nil || resource.Annotations[v1alpha1.AnnotationDeleted] != ""
}

// endPod deletes a pod and waits for its end. It does not wait for a machine that cannot be reached:
// the pod ends when the machine returns. lost reports this.
func (d *Driver) endPod(ctx context.Context, pod *corev1.Pod) (lost bool, err error) {
	same := client.Preconditions{UID: &pod.UID}
	if err := d.remove(ctx, pod, same); err != nil {
		return false, err
	}
	deadline := time.Now().Add(endMax)
	for {
		err := d.o.Client.Get(ctx, client.ObjectKeyFromObject(pod), &corev1.Pod{})
		if apierrors.IsNotFound(err) {
			return false, nil
		}
		if err != nil {
			return false, err
		}
		there := true
		if pod.Spec.NodeName != "" {
			if there, err = d.reachable(ctx, pod.Spec.NodeName); err != nil {
				return false, err
			}
		}
		if !there || time.Now().After(deadline) {
			return !there, d.remove(ctx, pod, same, client.GracePeriodSeconds(0))
		}
		if err := ctxtime.Sleep(ctx, endPoll); err != nil {
			return false, fmt.Errorf("wait for the end of pod %s: %w", pod.Name, err)
		}
	}
}

// RequestReplacement implements driver.Driver.
func (d *Driver) RequestReplacement(ctx context.Context, network string, ordinal int, wanted bool) error {
	k, err := keyOf(network)
	if err != nil {
		return err
	}
	pod := &corev1.Pod{}
	err = d.o.Client.Get(ctx, k.object(k.node(ordinal)), pod)
	if apierrors.IsNotFound(err) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("node %d of %s: %w", ordinal, network, err)
	}
	before := pod.DeepCopy()
	delete(pod.Annotations, v1alpha1.AnnotationReplace)
	if wanted {
		metav1.SetMetaDataAnnotation(&pod.ObjectMeta, v1alpha1.AnnotationReplace, "true")
	}
	return client.IgnoreNotFound(d.o.Client.Patch(ctx, pod, client.MergeFrom(before)))
}

// DropKept implements driver.Driver. Nothing is kept of removed nodes: the other nodes have the
// whole ledger.
func (d *Driver) DropKept(context.Context, string) error { return nil }

// Remove implements driver.Driver. Kubernetes removes most objects with the Network. This removes
// those of temporary networks, and disks that nothing else removes.
func (d *Driver) Remove(ctx context.Context, network string) error {
	k, all, err := d.disksOf(ctx, network)
	if err != nil {
		return err
	}
	for i := range all {
		if err := d.stop(ctx, k, &all[i], false); err != nil {
			return fmt.Errorf("remove node %d: %w", all[i].ordinal, err)
		}
	}
	keep, err := d.retains(ctx, k)
	if err == nil && !keep {
		err = errors.Join(d.drop(ctx, k, v1alpha1.LabelReplaced), d.drop(ctx, k, v1alpha1.LabelUnread))
	}
	if err != nil {
		return err
	}
	d.mu.Lock()
	delete(d.networks, k.String())
	d.mu.Unlock()
	return errors.Join(
		d.removeCheck(ctx, k),
		d.removeOwn(ctx, k, k.name, &networkingv1.NetworkPolicy{}),
		d.removeOwn(ctx, k, k.name, &policyv1.PodDisruptionBudget{}),
		d.removeOwn(ctx, k, k.name, &corev1.Service{}),
		d.removeOwn(ctx, k, k.name+suffixPrimary, &corev1.Service{}),
		d.removeOwn(ctx, k, k.name+suffixReaders, &corev1.Service{}),
		d.removeConfig(ctx, k, k.name+suffixService),
	)
}
