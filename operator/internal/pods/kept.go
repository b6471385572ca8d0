package pods

import (
	"context"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"synod"
	"synod/internal/managed/model"
	"synod/operator/api/v1alpha1"
)

// wasUnread reports whether a recovery has continued without a disk.
func wasUnread(c *corev1.PersistentVolumeClaim) bool { return c.Labels[v1alpha1.LabelUnread] != "" }

// markUnread makes Stop keep a disk.
func (d *Driver) markUnread(ctx context.Context, resource *v1alpha1.Network, c *corev1.PersistentVolumeClaim) error {
	before := c.DeepCopy()
	c.Labels[v1alpha1.LabelUnread] = string(resource.UID)
	err := d.o.Client.Patch(ctx, c, client.MergeFrom(before))
	if client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("keep disk %s, which may have transactions that the service lacks: %w", c.Name, err)
	}
	return nil
}

// LabelRestoredBy is on what Velero has restored. A backup from release 0.5.0 or earlier has no other sign of that.
const LabelRestoredBy = "velero.io/restore-name"

// isUnreadCopy reports whether a disk was restored, and no recovery has read it. The service may have been
// recovered without that disk, from a shorter ledger.
func (n *disk) isUnreadCopy() bool {
	isCopy := n.Claim != "" && n.Claim != n.claim.UID || n.claim.Labels[LabelRestoredBy] != ""
	return isCopy && !n.Provisional && n.Ends.Disk.SeqNo == 0
}

// keepUnreadCopy makes Stop keep such a disk, except for a temporary network.
func (d *Driver) keepUnreadCopy(ctx context.Context, k key, n *disk) error {
	if k != k.of() || !n.isUnreadCopy() {
		return nil
	}
	_, resource, err := d.existing(ctx, k.String())
	if err != nil {
		return err
	}
	return d.markUnread(ctx, resource, n.claim)
}

// removePodsOfKeptDisks is for a tool that restores a node's pod after the operator has set that node's disk aside.
// Nothing else would stop the pod. Its node would write to the kept disk, and ask to join the service again and again.
func (d *Driver) removePodsOfKeptDisks(ctx context.Context, k key, inUse []disk) error {
	var pods corev1.PodList
	err := d.o.Client.List(ctx, &pods, client.InNamespace(k.namespace), client.MatchingFields{indexNetwork: k.name})
	if err != nil {
		return fmt.Errorf("list pods of %s: %w", k, err)
	}
	for i := range pods.Items {
		pod := &pods.Items[i]
		isOfNode := slices.ContainsFunc(inUse, func(n disk) bool { return n.claim.Name == pod.Name })
		if isOfNode || pod.DeletionTimestamp != nil || pod.Labels[v1alpha1.LabelTask] != "" {
			continue
		}
		claim := &corev1.PersistentVolumeClaim{}
		err = d.o.Client.Get(ctx, client.ObjectKeyFromObject(pod), claim)
		if err == nil && retained(claim) {
			err = d.remove(ctx, pod, client.Preconditions{UID: &pod.UID})
		}
		if client.IgnoreNotFound(err) != nil {
			return fmt.Errorf("remove the pod %s, whose disk is set aside: %w", pod.Name, err)
		}
	}
	return nil
}

// KeepBeyond implements driver.Driver.
func (d *Driver) KeepBeyond(ctx context.Context, network string, last synod.TxID) error {
	k, all, err := d.disksOf(ctx, network)
	if err != nil {
		return err
	}
	resource, err := d.resource(ctx, k)
	if resource == nil {
		return err // without a Network, Stop keeps all disks
	}
	for i := range all {
		n := &all[i]
		ends := n.Ends.After(last, wasUnread(n.claim))
		if ends == n.Ends {
			continue
		}
		err = d.markUnread(ctx, resource, n.claim)
		if err != nil {
			return err
		}
		n.Ends = ends
		err = d.save(ctx, n)
		if err != nil {
			return err
		}
	}
	return nil
}

// hasData reports whether a disk is retained, and may have a ledger of its own.
func hasData(c *corev1.PersistentVolumeClaim) bool {
	return retained(c) && c.DeletionTimestamp == nil && recordOf(c).Files == nil
}

// superseded reports whether a recovery has continued without a disk, and its network has left other disks
// since. These are its last state, even if the lost nodes have reached a higher view.
func superseded(c *corev1.PersistentVolumeClaim, all []corev1.PersistentVolumeClaim) bool {
	return wasUnread(c) && slices.ContainsFunc(all, func(other corev1.PersistentVolumeClaim) bool {
		return hasData(&other) && !wasUnread(&other) && recordOf(&other).NetworkSince.Equal(recordOf(c).NetworkSince)
	})
}

// KeptDisks implements driver.Driver.
func (d *Driver) KeptDisks(ctx context.Context, network string, startedEmpty bool) (reason, message string, err error) {
	k, err := keyOf(network)
	if err != nil {
		return "", "", err
	}
	resource, err := d.resource(ctx, k)
	if resource == nil {
		return "", "", err
	}
	var claims corev1.PersistentVolumeClaimList
	if err := d.o.Client.List(ctx, &claims, client.InNamespace(k.namespace), client.MatchingFields{indexNetwork: k.name}); err != nil {
		return "", "", fmt.Errorf("list disks of %s: %w", k, err)
	}
	var replaced, unread, ranges, earlier []string
	for i := range claims.Items {
		switch c := &claims.Items[i]; {
		case c.Labels[v1alpha1.LabelReplaced] != "" && c.Labels[v1alpha1.LabelReplaced] == string(resource.UID):
			if c.DeletionTimestamp == nil {
				replaced = append(replaced, c.Name)
			}
		case wasUnread(c) && c.Labels[v1alpha1.LabelUnread] == string(resource.UID):
			if c.DeletionTimestamp == nil {
				unread = append(unread, c.Name)
				ranges = append(ranges, recordOf(c).Ends.Describe(c.Name))
			}
		case startedEmpty && hasData(c):
			// A canceled deletion leaves disks of this network.
			if since := recordOf(c).NetworkSince; since.IsZero() || !since.Equal(resource.CreationTimestamp.Time) {
				earlier = append(earlier, c.Name)
			}
		}
	}
	unclaimed, err := d.unclaimed(ctx, k)
	if err != nil {
		return "", "", err
	}
	slices.Sort(ranges)
	var parts []string
	add := func(why string, disks []string, text string) {
		if slices.Sort(disks); len(disks) > 0 {
			reason = why
			parts = append(parts, fmt.Sprintf(text+" The only copy may be on %[1]s", strings.Join(disks, " "), k.name))
		}
	}
	add(model.ReasonReplaced, replaced, "a restore in place has dropped the transactions after its backup. The old ledgers are on the disks %[1]s.")
	add(model.ReasonUnclaimed, unclaimed, "the volumes %[1]s have lost their claims, for example with their namespace. They may have committed transactions that this network lacks. "+
		"To continue from them, run kubectl synod disks claim %[2]s -n "+k.namespace+", and create a Network with spec.restoreFrom.retained: %[2]s.")
	add(model.ReasonStartedEmpty, earlier, "this network has started empty, with a new identity. The data of a deleted network with this name is still on the disks %[1]s. "+
		"To continue from them, create a Network with another name and spec.restoreFrom.retained: %[2]s. For the same name, first delete this one, with spec.deletionPolicy: DeleteNow.")
	add(model.ReasonNotRead, unread, "the service has continued without the whole ledgers of the disks %[1]s. They may have committed transactions that the service lacks. "+
		strings.Join(ranges, "")+"To look at their data when their machines are back, create a Network with another name and spec.restoreFrom.retained: %[2]s.")
	return reason, strings.Join(parts, "; "), nil
}
