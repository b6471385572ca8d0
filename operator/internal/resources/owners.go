package resources

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"synod/internal/managed/model"
	"synod/internal/managed/provision"
	"synod/operator/api/v1alpha1"
)

// labelOwner marks the ConfigMaps that Owners has made.
const labelOwner = v1alpha1.Group + "/share-record"

// Owners implements provision.Owners. A service belongs to the namespace in which it was open. Tenants can
// write everything in their namespaces, and backups outlive these. So the records are ConfigMaps in the
// operator's namespace, and are never removed:
//
//	service-KEY            the network of a service
//	share-DIGEST           the network and the service of a share
//	restore-KEY.NAMESPACE  this namespace may have the service too; administrators also create it
type Owners struct {
	store     *Store
	namespace string
}

var _ provision.Owners = Owners{}

// Owners returns the records in the namespace of the operator.
func (s *Store) Owners(namespace string) Owners { return Owners{s, namespace} }

// source is the content of a record. The network has no name if it is not known.
type source struct {
	network types.NamespacedName
	service string
}

func grantName(service, namespace string) string { return "restore-" + service + "." + namespace }

// Record implements provision.Owners.
func (o Owners) Record(ctx context.Context, id model.NetworkID, service, share string) error {
	from := source{keyOf(id), service}
	err := o.write(ctx, "service-"+service, from)
	if err != nil || share == "" {
		return err
	}
	return o.write(ctx, "share-"+share, from)
}

// Grant lets the namespace of the network to have a service. The management API calls it for an owner of the
// network from. That is the zero ID for an owner of all networks.
func (o Owners) Grant(ctx context.Context, from, to model.NetworkID, service string) error {
	known, found, err := o.read(ctx, "service-"+service)
	if err != nil {
		return err
	}
	// The API has found the network by its status, which repeats what its nodes say.
	if found && from.Name != "" && known.network.Namespace != keyOf(from).Namespace {
		return &model.Error{Code: model.CodeOperationNotAllowed, Message: "By the operator's records, the backup belongs to a network in another resource group. Ask its owner to restore it."}
	}
	return o.write(ctx, grantName(service, keyOf(to).Namespace), source{known.network, service})
}

// Allow implements provision.Owners. Events tell the source of each copy, and both networks of a refusal.
func (o Owners) Allow(ctx context.Context, id model.NetworkID, service, share string) error {
	to := keyOf(id)
	from, err := o.sourceOf(ctx, to, service, share)
	if err != nil || from.network == to {
		return err
	}
	grant := grantName(from.service, to.Namespace)
	allowed, err := o.mayHave(ctx, to.Namespace, from)
	if err != nil {
		return err
	}
	o.store.log.InfoContext(ctx, "a network needs the operator's share of another one", "network", to.String(), "source", from.network.String(), "service", from.service, "allowed", allowed)
	if allowed {
		o.tell(ctx, from.network, corev1.EventTypeNormal, "CopyOpened", fmt.Sprintf("the operator opens a copy of this network's data with its recovery share: the network %s", to))
		return nil
	}
	o.tell(ctx, from.network, corev1.EventTypeWarning, "CopyRefused", fmt.Sprintf("the network %s has a copy of this network's ledger. The operator has refused to open it", to))
	err = fmt.Errorf("the operator keeps its recovery share: it has no record that this ledger belongs to the namespace %s. An administrator can allow it: kubectl -n %s create configmap %s", to.Namespace, o.namespace, grant)
	o.tell(ctx, to, corev1.EventTypeWarning, "ShareRefused", err.Error())
	return err
}

// AllowVouching implements provision.Owners, by the same rule as Allow.
func (o Owners) AllowVouching(ctx context.Context, id model.NetworkID, service string) error {
	to := keyOf(id)
	from, err := o.sourceOf(ctx, to, service, "")
	if err != nil {
		return err
	}
	allowed, err := o.mayHave(ctx, to.Namespace, from)
	if err != nil || allowed {
		return err
	}
	err = fmt.Errorf("the operator does not vouch for this recovery: it has no record that this ledger belongs to the namespace %s. Members can still open it, with synod recovery approve --fingerprint", to.Namespace)
	o.tell(ctx, to, corev1.EventTypeWarning, "VouchRefused", err.Error())
	return err
}

// mayHave reports whether a service belongs to a namespace, or was granted to it.
func (o Owners) mayHave(ctx context.Context, namespace string, from source) (bool, error) {
	if from.network.Namespace == namespace {
		return true, nil
	}
	_, granted, err := o.read(ctx, grantName(from.service, namespace))
	return granted, err
}

// sourceOf returns where a share comes from. The record of the share comes first, because a tenant can make
// its nodes name any service.
func (o Owners) sourceOf(ctx context.Context, to types.NamespacedName, service, share string) (source, error) {
	names := []string{"share-" + share, "service-" + service}
	if share == "" {
		names = names[1:]
	}
	for _, name := range names {
		if from, found, err := o.read(ctx, name); found || err != nil {
			return from, err
		}
	}
	// Release 0.2.0 kept no records. What it knew is in the status of networks, and of their deletions.
	networks, err := o.store.Networks(ctx, model.Filter{})
	if err != nil {
		return source{}, err
	}
	var deletions v1alpha1.OperationList
	if err := o.store.client.List(ctx, &deletions, client.InNamespace(to.Namespace), client.UnsafeDisableDeepCopy); err != nil {
		return source{}, explain("list operations", err)
	}
	for i := range deletions.Items {
		var l lastState
		if op := &deletions.Items[i]; op.Status.Last != nil && json.Unmarshal(op.Status.Last.Raw, &l) == nil {
			networks = append(networks, model.Network{ID: identify(&op.ObjectMeta, op.Spec.Network), Status: l.Status})
		}
	}
	var own, other types.NamespacedName
	for _, n := range networks {
		switch key := keyOf(n.ID); {
		case !slices.Contains(n.Status.OwnServices(), service):
		case key.Namespace == to.Namespace:
			own = cmp.Or(own, key)
		default:
			other = cmp.Or(other, key)
		}
	}
	return source{cmp.Or(own, other), service}, nil
}

func (o Owners) read(ctx context.Context, name string) (from source, found bool, err error) {
	var c corev1.ConfigMap
	if err := o.store.direct.Get(ctx, types.NamespacedName{Namespace: o.namespace, Name: name}, &c); err != nil {
		return from, false, explain("read the record "+name, client.IgnoreNotFound(err))
	}
	return source{types.NamespacedName{Namespace: c.Data["namespace"], Name: c.Data["network"]}, c.Data["service"]}, true, nil
}

// write creates a record, unless it exists.
func (o Owners) write(ctx context.Context, name string, from source) error {
	if _, found, err := o.read(ctx, name); found || err != nil {
		return err
	}
	err := o.store.direct.Create(ctx, &corev1.ConfigMap{
		ObjectMeta: metav1.ObjectMeta{Namespace: o.namespace, Name: name, Labels: map[string]string{labelOwner: "true"}},
		Data:       map[string]string{"namespace": from.network.Namespace, "network": from.network.Name, "service": from.service},
	}, owner)
	if client.IgnoreAlreadyExists(err) != nil {
		return fmt.Errorf("write the record %s/%s: %w", o.namespace, name, err)
	}
	return nil
}

// tell records an event of a network, if it exists.
func (o Owners) tell(ctx context.Context, network types.NamespacedName, kind, reason, message string) {
	if n := new(v1alpha1.Network); network.Name != "" && o.store.client.Get(ctx, network, n) == nil {
		o.store.events.Eventf(n, nil, kind, reason, "Recover", "%s", message)
	}
}
