package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"synod/internal/base/hint"
	"synod/operator/api/v1alpha1"
	"synod/operator/internal/volumes"
)

// keptDisk is a disk that no node uses.
type keptDisk struct {
	network client.ObjectKey
	claim   *corev1.PersistentVolumeClaim // nil if it was deleted
	volume  *corev1.PersistentVolume      // nil if there is none, or if the user may not read volumes
}

func (d keptDisk) object() client.Object {
	if d.claim != nil {
		return d.claim
	}
	return d.volume
}

func (d keptDisk) state() string {
	switch {
	case d.claim != nil:
		return "claimed"
	case !volumes.Expiry(d.volume).IsZero():
		return "until " + volumes.Expiry(d.volume).UTC().Format(time.RFC3339)
	case volumes.LacksClaim(d.volume):
		return "no claim"
	}
	return "given up"
}

func newDisks(p *session) *cobra.Command {
	c := &cobra.Command{
		Use: "disks", Short: "List, claim and delete the disks that no node uses",
		Long: `The disks of a network stay when the network, its claims or its namespace are
deleted. With spec.deletionPolicy Delete, they stay for seven days, unless you
claim them. These commands work without the operator. A disk without a claim
needs the rights to list and patch PersistentVolumes.`,
		Args: args(0, 0), RunE: func(c *cobra.Command, _ []string) error { return c.Help() },
	}
	c.AddCommand(newDisksList(p), newDisksClaim(p), newDisksDelete(p))
	return c
}

func newDisksList(p *session) *cobra.Command {
	c := &cobra.Command{Use: "list", Short: "List the disks that no node uses", Args: args(0, 0)}
	everywhere := c.Flags().BoolP("all-namespaces", "A", false, "list the disks of all namespaces, also of deleted ones")
	c.RunE = func(cmd *cobra.Command, _ []string) error {
		cl, err := p.connect()
		if err != nil {
			return err
		}
		if *everywhere {
			cl.namespace = metav1.NamespaceAll
		}
		all, err := p.keptDisks(cmd.Context(), cl)
		if err != nil {
			return err
		}
		if len(all) == 0 {
			fmt.Fprintln(p.errors, "No kept disks in "+cmp.Or(cl.namespace, "any namespace")+".")
			return nil
		}
		return printDisks(p.out, all)
	}
	return c
}

func newDisksClaim(p *session) *cobra.Command {
	return &cobra.Command{
		Use: "claim NETWORK", Short: "Bring the disks of a network back into its namespace",
		Long: `Creates a claim for each disk of a network that has lost its claim. If the
namespace was deleted, create it again first, with the same name. A network with
spec.restoreFrom.retained can then start from the disks.`,
		Args: args(1, 1),
		RunE: func(cmd *cobra.Command, given []string) error {
			cl, all, err := p.disksOf(cmd.Context(), given[0])
			if err != nil {
				return err
			}
			for _, d := range all {
				if d.claim != nil || !volumes.LacksClaim(d.volume) {
					continue
				}
				err = p.claimAgain(cmd.Context(), cl, d.volume)
				if err != nil {
					return err
				}
			}
			fmt.Fprintf(p.errors, "To continue from these disks, create a Network with restoreFrom: {retained: %s} in its spec.\n", given[0])
			return nil
		},
	}
}

// claimAgain reserves the volume before it creates the claim, so that Kubernetes binds them at once.
func (p *session) claimAgain(ctx context.Context, cl *cluster, v *corev1.PersistentVolume) error {
	c := volumes.NewClaim(v)
	err := cl.Create(ctx, c.DeepCopy(), client.DryRunAll)
	if apierrors.IsNotFound(err) {
		return hint.Add(err, "first run kubectl create namespace "+c.Namespace)
	}
	if apierrors.HasStatusCause(err, corev1.NamespaceTerminatingCause) {
		return hint.Add(err, "wait until the namespace is gone, and create it again. Its deletion needs a running operator")
	}
	if err != nil {
		return err
	}
	err = volumes.Patch(ctx, cl, v, c, volumes.Reserve)
	if err != nil {
		return err
	}
	err = cl.Create(ctx, c)
	if err != nil {
		return err
	}
	fmt.Fprintf(p.out, "persistentvolumeclaim/%s created\n", c.Name)
	return nil
}

func newDisksDelete(p *session) *cobra.Command {
	c := &cobra.Command{
		Use: "delete NETWORK [DISK...]", Short: "Delete kept disks of a network, with their data",
		Long: `Deletes the named disks, or else all of the network's disks that no node uses.
Their data cannot be brought back.

Without --yes, the name of the network must be typed on standard input.`,
		Args: args(1, 1000),
	}
	yes := c.Flags().BoolP("yes", "y", false, "do not ask")
	c.RunE = func(cmd *cobra.Command, given []string) error {
		cl, all, err := p.disksOf(cmd.Context(), given[0])
		if err != nil {
			return err
		}
		all, err = chooseDisks(all, given[1:])
		if err != nil {
			return err
		}
		err = printDisks(p.errors, all)
		if err != nil {
			return err
		}
		fmt.Fprintln(p.errors, "These disks may have the only copy of committed transactions. Their data cannot be brought back.")
		if !*yes {
			err = p.confirm(given[0], "delete these disks")
			if err != nil {
				return err
			}
		}
		for _, d := range all {
			err = p.deleteDisk(cmd.Context(), cl, d)
			if err != nil {
				return err
			}
		}
		return nil
	}
	return c
}

func chooseDisks(all []keptDisk, names []string) ([]keptDisk, error) {
	for _, name := range names {
		if !slices.ContainsFunc(all, func(d keptDisk) bool { return d.object().GetName() == name }) {
			return nil, hint.Add(fmt.Errorf("%s is no kept disk of this network: nothing was deleted", name), "see kubectl synod disks list")
		}
	}
	return slices.DeleteFunc(all, func(d keptDisk) bool { return len(names) > 0 && !slices.Contains(names, d.object().GetName()) }), nil
}

func (p *session) deleteDisk(ctx context.Context, cl *cluster, d keptDisk) error {
	if d.volume == nil {
		return p.askOperatorToDelete(ctx, cl, d.claim)
	}
	err := volumes.Patch(ctx, cl, d.volume, d.claim, volumes.Destroy)
	if d.claim != nil && apierrors.IsForbidden(err) {
		return p.askOperatorToDelete(ctx, cl, d.claim)
	}
	if err == nil && d.claim != nil {
		err = client.IgnoreNotFound(cl.Delete(ctx, d.claim, client.Preconditions{UID: &d.claim.UID}))
	}
	if err != nil {
		return err
	}
	fmt.Fprintf(p.out, "%s: Kubernetes deletes the volume %s\n", d.object().GetName(), d.volume.Name)
	return nil
}

// askOperatorToDelete is for a user who has rights only in the namespace.
func (p *session) askOperatorToDelete(ctx context.Context, cl *cluster, c *corev1.PersistentVolumeClaim) error {
	before := c.DeepCopy()
	metav1.SetMetaDataAnnotation(&c.ObjectMeta, v1alpha1.AnnotationDelete, "true")
	err := cl.Patch(ctx, c, client.MergeFromWithOptions(before, client.MergeFromWithOptimisticLock{}))
	if err != nil {
		return err
	}
	fmt.Fprintf(p.out, "%s: the operator deletes it\n", c.Name)
	return nil
}

// disksOf returns the kept disks of a network, which has to have some.
func (p *session) disksOf(ctx context.Context, network string) (*cluster, []keptDisk, error) {
	cl, err := p.connect()
	if err != nil {
		return nil, nil, err
	}
	all, err := p.keptDisks(ctx, cl)
	if err != nil {
		return nil, nil, err
	}
	all = slices.DeleteFunc(all, func(d keptDisk) bool { return d.network.Name != network })
	if len(all) == 0 {
		return nil, nil, hint.Add(fmt.Errorf("the network %s/%s has no kept disks", cl.namespace, network), "see kubectl synod disks list --all-namespaces")
	}
	return cl, all, nil
}

// keptDisks lists the retained claims of a namespace, and the volumes whose claims it had.
func (p *session) keptDisks(ctx context.Context, cl *cluster) ([]keptDisk, error) {
	var claims corev1.PersistentVolumeClaimList
	err := cl.List(ctx, &claims, client.InNamespace(cl.namespace), client.HasLabels{v1alpha1.LabelNetwork, v1alpha1.LabelRetained})
	if err != nil {
		return nil, err
	}
	var list corev1.PersistentVolumeList
	err = cl.List(ctx, &list, client.HasLabels{v1alpha1.LabelNetwork})
	if apierrors.IsForbidden(err) {
		fmt.Fprintln(p.errors, "You may not list PersistentVolumes, so disks without a claim are left out. An administrator of the cluster can see them.")
	} else if err != nil {
		return nil, err
	}
	var all []keptDisk
	for i := range claims.Items {
		c := &claims.Items[i]
		all = append(all, keptDisk{network: client.ObjectKey{Namespace: c.Namespace, Name: c.Labels[v1alpha1.LabelNetwork]}, claim: c})
	}
	for i := range list.Items {
		v := &list.Items[i]
		network, ok := volumes.NetworkOf(v)
		inNamespace := cl.namespace == metav1.NamespaceAll || network.Namespace == cl.namespace
		claimed := slices.IndexFunc(all, func(d keptDisk) bool { return d.claim != nil && d.claim.Spec.VolumeName == v.Name && isFor(v, d.claim) })
		switch {
		case claimed >= 0:
			all[claimed].volume = v
		case ok && inNamespace && v.Status.Phase != corev1.VolumeBound:
			all = append(all, keptDisk{network: network, volume: v})
		}
	}
	slices.SortFunc(all, func(a, b keptDisk) int {
		return cmp.Or(cmp.Compare(a.network.String(), b.network.String()), cmp.Compare(a.object().GetName(), b.object().GetName()))
	})
	return all, nil
}

// isFor reports whether a volume is bound to a claim, or is reserved for it.
func isFor(v *corev1.PersistentVolume, c *corev1.PersistentVolumeClaim) bool {
	ref := v.Spec.ClaimRef
	isReserved := ref != nil && ref.UID == "" && ref.Namespace == c.Namespace && ref.Name == c.Name
	return isReserved || volumes.IsBoundTo(v, c)
}

func printDisks(out io.Writer, all []keptDisk) error {
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "NAMESPACE\tNETWORK\tDISK\tSTATE\tCREATED")
	for _, d := range all {
		created := d.object().GetCreationTimestamp()
		if d.volume != nil {
			created = d.volume.CreationTimestamp
		}
		fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\n", d.network.Namespace, d.network.Name, d.object().GetName(), d.state(), created.UTC().Format(time.RFC3339))
	}
	return w.Flush()
}
