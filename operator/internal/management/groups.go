package management

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"synod/internal/managed/azure"
	"synod/internal/managed/model"
	"synod/operator/api/v1alpha1"
	"synod/operator/internal/resources"
)

// groups is the store of subscriptions, groups, roles and the audit log. A resource group is a
// namespace. It exists if a client of the API has made it, or if it has networks. Its location, its tags
// and its deletion are in the server's own store: the server may not change namespaces.
//
// The namespace of a deleted group stays, because it may have the disks of deleted networks.
type groups struct {
	azure.AccountStore // own
	own                *model.Store
	networks           *resources.Store
	namespaces         client.Client
}

// PutGroup implements azure.AccountStore. It creates the namespace.
func (g *groups) PutGroup(ctx context.Context, wanted model.Group) (created bool, err error) {
	name := resources.Namespace(wanted.Subscription, wanted.Name)
	if resources.IsMade(strings.ToLower(wanted.Name)) {
		return false, &model.Error{Code: azure.CodeInvalidName, Target: "resourceGroupName", Message: "Groups with such names are reserved: they are the namespaces of other groups. Choose another name."}
	}
	before, err := g.Group(ctx, wanted.Subscription, wanted.Name)
	if err != nil && !errors.Is(err, model.ErrNotFound) {
		return false, err
	}
	exists := err == nil
	if !exists {
		if err := g.openNamespace(ctx, name, wanted); err != nil {
			return false, err
		}
	} else if before.Location != wanted.Location { // the own store may not know it yet
		return false, &model.Error{Code: model.CodeGroupLocation, Target: model.TargetLocation, Message: fmt.Sprintf(
			"The resource group %q already exists in %q and cannot be created in %q.", before.Name, before.Location, wanted.Location)}
	}
	_, err = g.own.PutGroup(ctx, wanted)
	return !exists, err
}

// openNamespace creates the namespace of a new group, or checks that an existing one is for networks.
func (g *groups) openNamespace(ctx context.Context, name string, group model.Group) error {
	ns := new(corev1.Namespace)
	err := g.namespaces.Get(ctx, client.ObjectKey{Name: name}, ns)
	switch {
	case apierrors.IsNotFound(err):
	case err != nil:
		return fmt.Errorf("read namespace %s: %w", name, err)
	case !ns.DeletionTimestamp.IsZero():
		return &model.Error{Code: model.CodeGroupBeingDeleted, Message: fmt.Sprintf("The namespace %s is being deleted.", name)}
	case ns.Labels[v1alpha1.LabelGroup] == "":
		return &model.Error{Code: model.CodeOperationNotAllowed, Message: fmt.Sprintf(
			"The namespace %s exists, and is not for networks. To allow networks in it: kubectl label namespace %s %s=true", name, name, v1alpha1.LabelGroup)}
	default:
		return nil
	}
	ns = &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name, Labels: map[string]string{v1alpha1.LabelGroup: "true"}, Annotations: map[string]string{
		v1alpha1.AnnotationSubscription: group.Subscription, v1alpha1.AnnotationGroup: group.Name,
	}}}
	err = g.namespaces.Create(ctx, ns)
	switch {
	case apierrors.IsForbidden(err):
		return &model.Error{Code: model.CodeOperationNotAllowed, Message: fmt.Sprintf(
			"The management API may not create namespaces. Create this one: kubectl create namespace %s && kubectl label namespace %s %s=true. Or allow it: set api.createNamespaces in the values of the Helm chart.",
			name, name, v1alpha1.LabelGroup)}
	case apierrors.IsAlreadyExists(err): // another request came first
		return nil
	case err != nil:
		return fmt.Errorf("create namespace %s: %w", name, err)
	}
	return nil
}

// Group implements azure.AccountStore.
func (g *groups) Group(ctx context.Context, subscription, name string) (model.Group, error) {
	inside, err := g.networks.Networks(ctx, model.Filter{Subscription: subscription, Group: name})
	if err != nil {
		return model.Group{}, err
	}
	known, err := g.own.Group(ctx, subscription, name)
	switch {
	case errors.Is(err, model.ErrNotFound) && len(inside) > 0:
		return groupOf(inside[0]), nil
	case err != nil:
		return model.Group{}, err
	}
	return g.current(ctx, known, inside)
}

// groupOf returns the group of a network that was made with kubectl.
func groupOf(n model.Network) model.Group {
	return model.Group{Subscription: n.ID.Subscription, Name: n.ID.Group, Location: n.Location}
}

// current returns a known group as it is now, or ErrNotFound if it is gone. inside are its networks.
func (g *groups) current(ctx context.Context, known model.Group, inside []model.Network) (model.Group, error) {
	if len(inside) == 0 {
		gone := known.Deleting
		if !gone {
			err := g.namespaces.Get(ctx, client.ObjectKey{Name: resources.Namespace(known.Subscription, known.Name)}, new(corev1.Namespace))
			if client.IgnoreNotFound(err) != nil {
				return known, fmt.Errorf("read namespace: %w", err)
			}
			gone = err != nil // somebody has deleted the namespace
		}
		if gone {
			return model.Group{}, cmp.Or(g.own.RemoveGroup(ctx, known.Subscription, known.Name), model.ErrNotFound)
		}
		return known, nil
	}
	if known.Deleting {
		for _, n := range inside {
			last, err := g.networks.Operations(ctx, n.ID, 1)
			if err != nil {
				return known, err
			}
			if !n.Desired.Deleted && len(last) > 0 && last[0].Kind == model.KindDelete && last[0].Ended() { // it was canceled
				known.Deleting = false
				return known, g.own.FlagGroup(ctx, known, false)
			}
		}
	}
	return known, nil
}

// Groups implements azure.AccountStore.
func (g *groups) Groups(ctx context.Context, subscription string) ([]model.Group, error) {
	known, err := g.own.Groups(ctx, subscription)
	if err != nil {
		return nil, err
	}
	networks, err := g.networks.Networks(ctx, model.Filter{Subscription: subscription})
	if err != nil {
		return nil, err
	}
	inside := map[string][]model.Network{}
	for _, n := range networks {
		name := strings.ToLower(n.ID.Group)
		inside[name] = append(inside[name], n)
	}
	var all []model.Group
	for _, one := range known {
		name := strings.ToLower(one.Name)
		one, err := g.current(ctx, one, inside[name])
		delete(inside, name)
		if errors.Is(err, model.ErrNotFound) {
			continue
		}
		if err != nil {
			return nil, err
		}
		all = append(all, one)
	}
	for _, networks := range inside {
		all = append(all, groupOf(networks[0]))
	}
	slices.SortFunc(all, func(a, b model.Group) int { return strings.Compare(strings.ToLower(a.Name), strings.ToLower(b.Name)) })
	return all, nil
}

// MarkGroup implements azure.AccountStore.
func (g *groups) MarkGroup(ctx context.Context, group model.Group, deleting bool) error {
	err := g.own.FlagGroup(ctx, group, deleting)
	if errors.Is(err, model.ErrNotFound) { // it was made with kubectl
		if _, err := g.own.PutGroup(ctx, group); err != nil {
			return err
		}
		err = g.own.FlagGroup(ctx, group, deleting)
	}
	if err != nil {
		return err
	}
	_, err = g.Group(ctx, group.Subscription, group.Name) // removes an empty group
	if errors.Is(err, model.ErrNotFound) {
		return nil
	}
	return err
}

// Prune implements azure.AccountStore.
func (g *groups) Prune(ctx context.Context) error {
	return errors.Join(g.own.Prune(ctx), g.networks.OwnKeys(ctx))
}
