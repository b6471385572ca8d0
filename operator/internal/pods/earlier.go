package pods

import (
	"context"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"synod/internal/managed/model"
	"synod/operator/api/v1alpha1"
	"synod/operator/internal/volumes"
)

// Earlier describes the disks that have the name of a new Network.
type Earlier struct {
	// Found: some claims still belong to nodes. The reconciler asks a person about those.
	Found bool
	// Claims are retained, and Volumes have lost their claims. Both may have a ledger.
	Claims, Volumes []string
	// claimedAgain had lost their claims too, and now have those of kubectl synod disks claim.
	claimedAgain []string
}

// EarlierDisks returns what networks with the name of n have left.
func EarlierDisks(ctx context.Context, from client.Reader, n *v1alpha1.Network) (e Earlier, err error) {
	named := client.MatchingLabels{v1alpha1.LabelNetwork: n.Name}
	var claims corev1.PersistentVolumeClaimList
	err = from.List(ctx, &claims, client.InNamespace(n.Namespace), named)
	if err != nil {
		return e, fmt.Errorf("list the disks of %s: %w", n.Name, err)
	}
	var all corev1.PersistentVolumeList
	err = from.List(ctx, &all, named)
	if err != nil {
		return e, fmt.Errorf("list the volumes of %s: %w", n.Name, err)
	}
	staying := slices.DeleteFunc(claims.Items, func(c corev1.PersistentVolumeClaim) bool { return c.DeletionTimestamp != nil })
	for i := range staying {
		c := &staying[i]
		switch {
		case !mayHaveLedger(c):
		case !retained(c):
			e.Found = true
		case c.Annotations[v1alpha1.AnnotationDelete] != "true":
			e.Claims = append(e.Claims, c.Name)
		}
	}
	for i := range all.Items {
		v := &all.Items[i]
		network, ok := volumes.NetworkOf(v)
		stays := v.Spec.PersistentVolumeReclaimPolicy == corev1.PersistentVolumeReclaimRetain && !volumes.IsFreed(v)
		// The phase would not do: Kubernetes changes it some time after the deletion of the claim.
		hasClaim := slices.ContainsFunc(staying, func(c corev1.PersistentVolumeClaim) bool { return c.Spec.VolumeName == v.Name })
		newClaim := volumes.NewClaim(v)
		switch {
		case !ok || network.Namespace != n.Namespace:
		case slices.Contains(e.Claims, newClaim.Name):
			e.claimedAgain = append(e.claimedAgain, v.Name)
		case stays && !hasClaim && mayHaveLedger(newClaim):
			e.Volumes = append(e.Volumes, v.Name)
		}
	}
	slices.Sort(e.Claims)
	slices.Sort(e.Volumes)
	return e, nil
}

// mayHaveLedger is false for a node that no client could reach, as after a creation that has failed.
func mayHaveLedger(c *corev1.PersistentVolumeClaim) bool {
	r := recordOf(c)
	return !r.Provisional && r.Files == nil
}

// IgnoresEarlier reports whether a person has decided that a Network does without the data of earlier ones.
func IgnoresEarlier(n *v1alpha1.Network) bool {
	uid, ok := n.Annotations[v1alpha1.AnnotationIgnoreEarlier]
	return ok && uid == string(n.UID)
}

// IgnoreCommand returns the command that records this decision.
func IgnoreCommand(n *v1alpha1.Network) string {
	return fmt.Sprintf("kubectl annotate --overwrite snet %s -n %s %s=%s", n.Name, n.Namespace, v1alpha1.AnnotationIgnoreEarlier, n.UID)
}

// Advice says how to continue from the disks.
func (e Earlier) Advice(n *v1alpha1.Network) string {
	claim := ""
	if len(e.Volumes) > 0 {
		claim = fmt.Sprintf("run kubectl synod disks claim %s -n %s, ", n.Name, n.Namespace)
	}
	return fmt.Sprintf("To continue from them, %sdelete this Network, and create it with spec.restoreFrom.retained: %s.", claim, n.Name)
}

// refuseOlderCopy returns an error if the volumes of a deleted namespace are still there. The disks that a tool has
// restored beside them are from a snapshot, and lack the later commits.
func (d *Driver) refuseOlderCopy(ctx context.Context, network string) error {
	_, n, err := d.existing(ctx, network)
	if err != nil || IgnoresEarlier(n) {
		return err
	}
	e, err := EarlierDisks(ctx, d.o.Direct, n)
	originals := slices.Concat(e.Volumes, e.claimedAgain)
	if err != nil || len(originals) == 0 {
		return err
	}
	return &model.Error{Code: model.CodeOperationNotAllowed, Message: fmt.Sprintf(
		"The volumes %s have lost their claims, and may be newer than the disks that the network has found. %s To recover without them, first run: %s",
		strings.Join(originals, " "), e.Advice(n), IgnoreCommand(n))}
}
