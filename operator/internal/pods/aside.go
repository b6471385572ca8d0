package pods

import (
	"context"
	"errors"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"synod/operator/api/v1alpha1"
)

// SetAside implements driver.Driver. The disk becomes a retained one, from which users can create a
// network if the restore fails.
func (d *Driver) SetAside(ctx context.Context, network string, ordinal int) error {
	k, resource, err := d.existing(ctx, network)
	if err != nil {
		return err
	}
	n, err := d.diskOf(ctx, k, ordinal)
	if n == nil {
		return err
	}
	if wasUnread(n.claim) { // it is kept already
		return d.Stop(ctx, network, ordinal, false)
	}
	if err := d.stop(ctx, k, n, true); err != nil {
		return fmt.Errorf("stop node %d: %w", ordinal, err)
	}
	if err := d.forget(ctx, k, n); err != nil {
		return err
	}
	before := n.claim.DeepCopy()
	n.claim.Labels[v1alpha1.LabelRetained], n.claim.Labels[v1alpha1.LabelReplaced] = "true", string(resource.UID)
	return client.IgnoreNotFound(d.o.Client.Patch(ctx, n.claim, client.MergeFrom(before)))
}

// KeepSetAside implements driver.Driver. With the label of unread disks, they do not outrank the restored
// service's own after a deletion; see superseded.
func (d *Driver) KeepSetAside(ctx context.Context, network string) error {
	k, err := keyOf(network)
	if err != nil {
		return err
	}
	return d.eachLabeled(ctx, k, v1alpha1.LabelReplaced, d.markUnread)
}

// drop deletes the disks whose label has the UID of a network.
func (d *Driver) drop(ctx context.Context, k key, label string) error {
	return d.eachLabeled(ctx, k, label, func(ctx context.Context, _ *v1alpha1.Network, c *corev1.PersistentVolumeClaim) error {
		return d.giveUp(ctx, k, c)
	})
}

// eachLabeled calls do for the disks whose label has the UID of a network, so not for those of earlier networks with its name.
func (d *Driver) eachLabeled(ctx context.Context, k key, label string, do func(context.Context, *v1alpha1.Network, *corev1.PersistentVolumeClaim) error) error {
	resource, err := d.resource(ctx, k)
	if resource == nil {
		return err
	}
	var claims corev1.PersistentVolumeClaimList
	if err := d.o.Client.List(ctx, &claims, client.InNamespace(k.namespace), client.MatchingFields{indexNetwork: k.name}); err != nil {
		return fmt.Errorf("list disks of %s: %w", k, err)
	}
	for i := range claims.Items {
		if uid, ok := claims.Items[i].Labels[label]; ok && uid == string(resource.UID) {
			err = errors.Join(err, do(ctx, resource, &claims.Items[i]))
		}
	}
	return err
}
