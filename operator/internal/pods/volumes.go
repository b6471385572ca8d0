package pods

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"synod/internal/managed/model"
	"synod/internal/managed/provision/backupjob"
	"synod/operator/api/v1alpha1"
	"synod/operator/internal/volumes"
)

// expiryEvery bounds the time between two looks at a volume that expires, because a timer does not notice that the clock is set.
const expiryEvery = 10 * time.Minute

// AddControllers adds the controller that makes volumes outlive their claims, and the one that lets them expire. They
// do not work on networks, so they also cover the disks that a deleted network has left.
func (d *Driver) AddControllers(m manager.Manager) error {
	options := controller.Options{SkipNameValidation: new(true)}
	err := builder.ControllerManagedBy(m).Named("expiry").WithOptions(options).For(&corev1.PersistentVolume{}).Complete(reconcile.Func(d.expire))
	if err != nil {
		return err
	}
	return builder.ControllerManagedBy(m).Named("volumes").WithOptions(options).
		For(&corev1.PersistentVolumeClaim{}).
		Watches(&corev1.PersistentVolume{}, handler.EnqueueRequestsFromMapFunc(claimOfVolume)).
		Watches(&v1alpha1.Network{}, handler.EnqueueRequestsFromMapFunc(d.claimsOfNetwork), builder.WithPredicates(predicate.GenerationChangedPredicate{})).
		Complete(reconcile.Func(func(ctx context.Context, r reconcile.Request) (reconcile.Result, error) {
			err := d.reconcileClaim(ctx, r.NamespacedName)
			if apierrors.IsConflict(err) {
				return reconcile.Result{RequeueAfter: endPoll}, nil
			}
			return reconcile.Result{}, err
		}))
}

// expire gives a volume up when its last days are over.
func (d *Driver) expire(ctx context.Context, r reconcile.Request) (reconcile.Result, error) {
	v := &corev1.PersistentVolume{}
	err := d.o.Client.Get(ctx, r.NamespacedName, v)
	if err != nil {
		return reconcile.Result{}, client.IgnoreNotFound(err)
	}
	at := volumes.Expiry(v)
	if at.IsZero() || !d.worksIn(v.Spec.ClaimRef.Namespace) {
		return reconcile.Result{}, nil
	}
	left := at.Sub(d.o.Now())
	if left > 0 {
		return reconcile.Result{RequeueAfter: min(left, expiryEvery)}, nil
	}
	return reconcile.Result{}, volumes.Patch(ctx, d.o.Client, v, nil, volumes.Expire)
}

// worksIn reports whether a namespace is this operator's. Its cache also has the volumes of other installations.
func (d *Driver) worksIn(namespace string) bool {
	return len(d.o.Namespaces) == 0 || slices.Contains(d.o.Namespaces, namespace)
}

func claimOfVolume(_ context.Context, o client.Object) []reconcile.Request {
	ref := o.(*corev1.PersistentVolume).Spec.ClaimRef //nolint:forcetypeassert // the watch is for volumes
	if ref == nil {
		return nil
	}
	return []reconcile.Request{{NamespacedName: client.ObjectKey{Namespace: ref.Namespace, Name: ref.Name}}}
}

func (d *Driver) claimsOfNetwork(ctx context.Context, o client.Object) []reconcile.Request {
	claims, err := d.claims(ctx, key{o.GetNamespace(), o.GetName()})
	if err != nil {
		d.o.Log.ErrorContext(ctx, "failed to list disks", "err", err.Error())
	}
	var all []reconcile.Request
	for i := range claims {
		all = append(all, reconcile.Request{NamespacedName: client.ObjectKeyFromObject(&claims[i])})
	}
	return all
}

// claims lists all claims with the label of a network, also retained ones.
func (d *Driver) claims(ctx context.Context, k key) ([]corev1.PersistentVolumeClaim, error) {
	var list corev1.PersistentVolumeClaimList
	err := d.o.Client.List(ctx, &list, client.InNamespace(k.namespace), client.MatchingFields{indexNetwork: k.name})
	if err != nil {
		return nil, fmt.Errorf("list disks of %s: %w", k, err)
	}
	return list.Items, nil
}

// reconcileClaim gives the volume of a claim the reclaim policy that its network wants.
func (d *Driver) reconcileClaim(ctx context.Context, name client.ObjectKey) error {
	if !d.worksIn(name.Namespace) {
		return nil
	}
	c := &corev1.PersistentVolumeClaim{}
	err := d.o.Client.Get(ctx, name, c)
	if err != nil {
		return client.IgnoreNotFound(err)
	}
	if retained(c) && c.Annotations[v1alpha1.AnnotationDelete] == "true" {
		return d.discard(ctx, c)
	}
	if c.Spec.VolumeName == "" || c.Labels[v1alpha1.LabelOrdinal] == "" {
		return nil
	}
	k := key{c.Namespace, c.Labels[v1alpha1.LabelNetwork]}
	resource, err := d.resource(ctx, k)
	if err != nil {
		return err
	}
	// A Network with deletionPolicy Delete can go before its claims. And a node that has never run has no data.
	if c.DeletionTimestamp != nil && (resource == nil || recordOf(c).NodeID == "") {
		return nil
	}
	change := volumes.Keep
	switch {
	case k != k.of():
		change = volumes.Unkeep
	case !goesWithNetwork(c, resource):
	case resource.Spec.DeletionPolicy == v1alpha1.PolicyDeleteNow:
		change = volumes.Unkeep
	default:
		change = volumes.KeepForDays
	}
	err = d.changeVolume(ctx, c, change)
	if err != nil && !apierrors.IsConflict(err) && resource != nil {
		d.o.Events.Eventf(resource, nil, corev1.EventTypeWarning, "VolumeNotChanged", "Keep", "the volume of the disk %s may not follow spec.deletionPolicy: %s", c.Name, shortReason(err.Error()))
	}
	return err
}

// goesWithNetwork reports whether the manifest gives a disk up. It cannot speak for an earlier network with its name.
func goesWithNetwork(c *corev1.PersistentVolumeClaim, resource *v1alpha1.Network) bool {
	if resource == nil || !givesDisksUp(resource) || resource.Spec.DeleteProtection {
		return false
	}
	uid := string(resource.UID)
	return !retained(c) || c.Labels[v1alpha1.LabelReplaced] == uid || c.Labels[v1alpha1.LabelUnread] == uid
}

func givesDisksUp(resource *v1alpha1.Network) bool {
	if resource.Annotations[v1alpha1.AnnotationBlocked] != "" {
		return false // ending the protection is then the only way to a restore
	}
	return resource.Spec.DeletionPolicy == v1alpha1.PolicyDelete || resource.Spec.DeletionPolicy == v1alpha1.PolicyDeleteNow
}

func (d *Driver) changeVolume(ctx context.Context, c *corev1.PersistentVolumeClaim, change volumes.Change) error {
	v, name := &corev1.PersistentVolume{}, client.ObjectKey{Name: c.Spec.VolumeName}
	err := d.o.Client.Get(ctx, name, v)
	if apierrors.IsNotFound(err) { // the cache has only volumes with the label
		err = d.o.Direct.Get(ctx, name, v)
	}
	if err != nil || !volumes.IsBoundTo(v, c) || volumes.IsFreed(v) {
		return client.IgnoreNotFound(err)
	}
	return volumes.Patch(ctx, d.o.Client, v, c, change)
}

// giveUp deletes the claim of a disk that its network no longer wants. The volumes of a deleted network are its final
// copy, so they stay for some days. Unlike a backup, they need no store, no quorum and no namespace.
func (d *Driver) giveUp(ctx context.Context, k key, c *corev1.PersistentVolumeClaim) error {
	resource, err := d.resource(ctx, k)
	if err != nil {
		return err
	}
	if k != k.of() || c.Spec.VolumeName == "" || resource != nil && (!isDeleted(resource) || resource.Spec.DeletionPolicy == v1alpha1.PolicyDeleteNow) {
		return d.discard(ctx, c)
	}
	err = retry.RetryOnConflict(retry.DefaultBackoff, func() error { return d.changeVolume(ctx, c, volumes.KeepForDays) })
	if err != nil {
		return fmt.Errorf("%w. To delete the network without keeping its volumes for some days, set spec.deletionPolicy to DeleteNow", err)
	}
	return d.remove(ctx, c, client.Preconditions{UID: &c.UID})
}

// discard deletes a claim together with its volume. Nothing but discard and giveUp may delete a node's claim.
func (d *Driver) discard(ctx context.Context, c *corev1.PersistentVolumeClaim) error {
	if c.Spec.VolumeName != "" {
		err := retry.RetryOnConflict(retry.DefaultBackoff, func() error { return d.changeVolume(ctx, c, volumes.Free) })
		// A cluster's own policy can forbid the change. That must not block repairs, and at worst the volume stays.
		if err != nil && !apierrors.IsForbidden(err) {
			return err
		}
	}
	return d.remove(ctx, c, client.Preconditions{UID: &c.UID})
}

// volumesOf lists the volumes that have data of networks with a name.
func (d *Driver) volumesOf(ctx context.Context, k key) ([]corev1.PersistentVolume, error) {
	var list corev1.PersistentVolumeList
	err := d.o.Client.List(ctx, &list, client.MatchingFields{indexNetwork: k.name})
	if err != nil {
		return nil, fmt.Errorf("list volumes of %s: %w", k, err)
	}
	return slices.DeleteFunc(list.Items, func(v corev1.PersistentVolume) bool {
		network, ok := volumes.NetworkOf(&v)
		return !ok || network.Namespace != k.namespace
	}), nil
}

// unclaimed returns the names of a network's volumes that have lost their claims.
func (d *Driver) unclaimed(ctx context.Context, k key) ([]string, error) {
	all, err := d.volumesOf(ctx, k)
	var names []string
	for i := range all {
		if volumes.LacksClaim(&all[i]) {
			names = append(names, all[i].Name)
		}
	}
	slices.Sort(names)
	return names, err
}

// HasOtherCopies implements driver.Retaining. A freed volume counts until Kubernetes has deleted it.
func (d *Driver) HasOtherCopies(ctx context.Context, network string) (bool, error) {
	k, err := keyOf(network)
	if err != nil {
		return false, err
	}
	resource, err := d.resource(ctx, k)
	if err != nil {
		return false, err
	}
	if resource == nil {
		return d.hasVolumeWithoutNode(ctx, k)
	}
	names := []string{k.name, backupjob.Rehearsal + k.name}
	if from := resource.Spec.RestoreFrom; from != nil && from.Retained != "" {
		names = append(names, from.Retained)
	}
	if source := sourceOfBackup(resource); source != "" {
		names = append(names, source)
	}
	for _, name := range names {
		found, err := d.hasVolumeWithoutNode(ctx, key{k.namespace, name})
		if found || err != nil {
			return found, err
		}
	}
	return false, nil
}

// sourceOfBackup returns the name of the network from whose backup a network was restored, or "".
func sourceOfBackup(resource *v1alpha1.Network) string {
	var from model.RestoreSource
	err := json.Unmarshal([]byte(resource.Annotations[v1alpha1.AnnotationRestore]), &from)
	if err != nil {
		return ""
	}
	return model.ParseBackupName(from.Share).Network
}

func (d *Driver) hasVolumeWithoutNode(ctx context.Context, k key) (bool, error) {
	all, err := d.volumesOf(ctx, k)
	if err != nil {
		return false, err
	}
	nodes, err := d.disks(ctx, k)
	return slices.ContainsFunc(all, func(v corev1.PersistentVolume) bool {
		return !slices.ContainsFunc(nodes, func(n disk) bool { return volumes.IsBoundTo(&v, n.claim) })
	}), err
}
