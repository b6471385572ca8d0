package resources

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	"synod/internal/managed/model"
	"synod/operator/api/v1alpha1"
)

// PutDesired implements provision.Store.
func (s *Store) PutDesired(ctx context.Context, n model.Network, cond model.Precondition, op *model.Operation) (model.Network, error) {
	key := keyOf(n.ID)
	if err := s.hideDesired(ctx, key, &n.Desired); err != nil {
		return model.Network{}, err
	}
	if op != nil {
		op.Begin(s.now())
		input, err := s.storeInput(ctx, key, op.Kind, op.Input)
		if err != nil {
			return model.Network{}, err
		}
		op.Input = input
	}
	var stored *v1alpha1.Network
	err := s.retry(ctx, func(live bool) (err error) {
		var wanted *model.Operation
		if op != nil {
			again := *op
			wanted = &again
		}
		if stored, err = s.put(ctx, n, cond, wanted, live); err == nil && op != nil {
			*op = *wanted
		}
		return err
	})
	if err != nil {
		return model.Network{}, err
	}
	return s.network(ctx, stored)
}

// put makes one attempt to write the desired state of a network.
func (s *Store) put(ctx context.Context, n model.Network, cond model.Precondition, op *model.Operation, live bool) (*v1alpha1.Network, error) {
	o, err := s.get(ctx, n.ID, live)
	exists := err == nil
	if err != nil && !errors.Is(err, model.ErrNotFound) {
		return nil, err
	}
	var old model.Network
	if exists {
		if old, err = toModel(o); err != nil {
			return nil, err
		}
	}
	if err := cond.Check(old, exists); err != nil {
		return nil, err
	}
	if !exists {
		if err := s.checkNew(ctx, n.ID, cond.NetworksMax); err != nil {
			return nil, err
		}
		key := keyOf(n.ID)
		o = &v1alpha1.Network{}
		o.Namespace, o.Name = key.Namespace, key.Name
		nameAs(&o.ObjectMeta, n.ID)
		annotate(&o.ObjectMeta, v1alpha1.AnnotationCreatedBy, n.ModifiedBy)
	} else if old.Desired.Deleted && !n.Desired.Deleted && !o.DeletionTimestamp.IsZero() {
		return nil, &model.Error{Code: model.CodeOperationNotAllowed, Message: fmt.Sprintf("The network %q was deleted with kubectl. Kubernetes cannot undo that.", old.ID.Name)}
	}
	err = s.setDesiredWithDefault(o, n.Desired)
	if err != nil {
		return nil, err
	}
	if err := setHandled(o, n.Desired); err != nil {
		return nil, err
	}
	if o.DeletionTimestamp.IsZero() {
		controllerutil.AddFinalizer(o, v1alpha1.FinalizerNodes)
	}
	tags := ""
	if len(n.Tags) > 0 {
		text, err := json.Marshal(n.Tags)
		if err != nil {
			return nil, err
		}
		tags = string(text)
	}
	for name, value := range map[string]string{
		v1alpha1.AnnotationTags: tags, v1alpha1.AnnotationLocation: n.Location, v1alpha1.AnnotationModifiedBy: n.ModifiedBy,
		v1alpha1.AnnotationModifiedAt: s.now().UTC().Format(time.RFC3339Nano),
	} {
		annotate(&o.ObjectMeta, name, value)
	}
	if op != nil && exists && op.Kind == model.KindUpdate && op.Input == nil {
		if op.Input, err = json.Marshal(model.NewUpdateInput(old.Desired)); err != nil {
			return nil, err
		}
	}
	switch {
	case op != nil:
		err = s.begin(ctx, o, op, model.StartState(op.Kind), nil)
	case exists:
		err = s.client.Update(ctx, o, owner)
	default:
		err = s.client.Create(ctx, o, owner)
	}
	if err != nil {
		return nil, err
	}
	if !exists {
		if err := s.ownKeysOf(ctx, o); err != nil { // OwnKeys does it later
			s.log.WarnContext(ctx, "failed to set the owner of Secrets", "network", o.Name, "err", err.Error())
		}
	}
	return o, nil
}

// storeInput moves the keys in the input of an operation to Secrets.
func (s *Store) storeInput(ctx context.Context, network types.NamespacedName, kind string, input json.RawMessage) (json.RawMessage, error) {
	return mapAddresses(kind, input, func(address string) (string, error) { return s.hide(ctx, network, address) })
}

// checkNew returns an *Error if there can be no new network with an ID.
func (s *Store) checkNew(ctx context.Context, id model.NetworkID, most int) error {
	all, err := s.list(ctx, "")
	if err != nil {
		return err
	}
	count := 0
	for i := range all {
		there := identify(&all[i].ObjectMeta, all[i].Name)
		if strings.EqualFold(there.Name, id.Name) && there.Key() != id.Key() {
			return &model.Error{
				Code: model.CodeAlreadyExists, Target: model.TargetName,
				Message: fmt.Sprintf("Network name already in use in another resource group or subscription: %q. Choose another name.", id.Name),
			}
		}
		if strings.EqualFold(there.Subscription, id.Subscription) {
			count++
		}
	}
	if most > 0 && count >= most {
		return &model.Error{Code: model.CodeQuotaExceeded, Message: fmt.Sprintf(
			"Network limit reached in subscription %s: %d of %d. Delete a network, or raise the limit in the server's configuration.", id.Subscription, count, most)}
	}
	return nil
}

// DeleteNetwork implements provision.Store. It removes the finalizer, and the resource if nobody else
// has deleted it.
func (s *Store) DeleteNetwork(ctx context.Context, id model.NetworkID) error {
	return s.retry(ctx, func(live bool) error {
		o, err := s.get(ctx, id, live)
		if err != nil {
			return err
		}
		if err := s.keepLast(ctx, o); err != nil {
			return err
		}
		if o.DeletionTimestamp.IsZero() {
			err := s.client.Delete(ctx, o, client.Preconditions{UID: &o.UID, ResourceVersion: &o.ResourceVersion})
			if err != nil {
				return err
			}
			if err := s.client.Get(ctx, client.ObjectKeyFromObject(o), o); err != nil {
				return client.IgnoreNotFound(err) // it had no finalizer
			}
		}
		if controllerutil.RemoveFinalizer(o, v1alpha1.FinalizerNodes) {
			if err := s.client.Update(ctx, o, owner); err != nil {
				return err
			}
		}
		return s.awaitCache(ctx, o, gone+string(o.UID)) // the response does not name the version of the removal
	})
}

// keepLast stores the last state of a network in the operation that deletes it.
func (s *Store) keepLast(ctx context.Context, o *v1alpha1.Network) error {
	n, err := s.network(ctx, o)
	if err != nil {
		return err
	}
	by, err := s.running(ctx, o)
	if err != nil {
		return err
	}
	if by == nil || by.Kind != model.KindDelete { // only a record
		by = &model.Operation{Network: n.ID, Kind: model.KindDelete, Status: model.OperationSucceeded, RequestedBy: byKubectl}
		by.Begin(s.now())
	}
	resource, err := s.ensureOperation(ctx, o.Namespace, *by)
	if isEnding(err) {
		return nil // the record would go with the namespace, and its deletion waits for this network
	}
	if err != nil {
		return err
	}
	n.Desired.Deleted = false
	text, err := json.Marshal(lastState{Location: n.Location, Tags: n.Tags, Desired: n.Desired, Status: n.Status, At: s.now().UTC()})
	if err != nil {
		return err
	}
	resource.Status.Last, resource.Status.After = &runtime.RawExtension{Raw: text}, gone+string(o.UID)
	return s.client.Status().Update(ctx, resource, owner)
}

// isEnding reports whether nothing new can be made in a namespace, because it is being deleted.
func isEnding(err error) bool {
	var refused *model.Error
	return errors.As(err, &refused) && refused.Code == model.CodeGroupBeingDeleted
}

// isConflict reports whether another write came first.
func isConflict(err error) bool { return apierrors.IsConflict(err) || apierrors.IsAlreadyExists(err) }
