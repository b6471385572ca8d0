package resources

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"synod/internal/managed/model"
	"synod/operator/api/v1alpha1"
)

// claim is the value of AnnotationOperation: the operation that runs on a network. It has what is
// needed to make the resource Operation.
type claim struct {
	ID          string          `json:"id"`
	Kind        string          `json:"kind"`
	State       string          `json:"state,omitempty"` // ProvisioningState until the reconciler has seen the operation
	Input       json.RawMessage `json:"input,omitempty"`
	StartedAt   time.Time       `json:"startedAt"`
	RequestedBy string          `json:"requestedBy,omitempty"`
	RequestID   string          `json:"requestID,omitempty"`
}

// readClaim returns the claim of a network. ok is false if there is none, or if somebody has damaged
// the annotation.
func readClaim(o *v1alpha1.Network) (c claim, ok bool) {
	text := o.Annotations[v1alpha1.AnnotationOperation]
	if text == "" || json.Unmarshal([]byte(text), &c) != nil {
		return c, false
	}
	var err error
	c.Input, err = localInput(o.Namespace, c.Kind, c.Input) // people can write annotations
	return c, err == nil && c.ID != ""
}

func setClaim(o *v1alpha1.Network, op *model.Operation, state string) error {
	text, err := json.Marshal(claim{
		ID: op.ID, Kind: op.Kind, State: state, Input: op.Input, StartedAt: op.StartedAt, RequestedBy: op.RequestedBy, RequestID: op.RequestID,
	})
	if err != nil {
		return fmt.Errorf("input of the operation: %w", err)
	}
	annotate(&o.ObjectMeta, v1alpha1.AnnotationOperation, string(text))
	return nil
}

// operation returns the claimed operation as it was when it started.
func (c claim) operation(network model.NetworkID) model.Operation {
	op := model.Operation{ID: c.ID, Network: network, Kind: c.Kind, Input: c.Input, RequestedBy: c.RequestedBy, RequestID: c.RequestID}
	op.Begin(c.StartedAt)
	return op
}

// running returns the running operation of a network, or nil.
func (s *Store) running(ctx context.Context, o *v1alpha1.Network) (*model.Operation, error) {
	c, ok := readClaim(o)
	if !ok {
		return nil, nil
	}
	op := c.operation(identify(&o.ObjectMeta, o.Name))
	resource, err := s.operationResource(ctx, o.Namespace, c.ID)
	if errors.Is(err, model.ErrNotFound) {
		return &op, nil // it is being made
	}
	if err != nil {
		return nil, err
	}
	if err := readOperation(resource, &op); err != nil {
		return nil, err
	}
	if op.Ended() {
		return nil, nil
	}
	if op.CancelRequested && op.Kind == model.KindDelete && !o.DeletionTimestamp.IsZero() {
		op.CancelRequested = false // Kubernetes cannot undo it
	}
	return &op, nil
}

// ensureOperation returns the resource of an operation. It makes the resource if there is none.
func (s *Store) ensureOperation(ctx context.Context, namespace string, op model.Operation) (*v1alpha1.Operation, error) {
	o, err := s.operationResource(ctx, namespace, op.ID)
	if !errors.Is(err, model.ErrNotFound) {
		return o, err
	}
	if err := s.makeOperation(ctx, namespace, op); err != nil {
		return nil, err
	}
	return s.operationResource(ctx, namespace, op.ID)
}

// makeOperation creates the resource of an operation, unless it exists.
func (s *Store) makeOperation(ctx context.Context, namespace string, op model.Operation) error {
	o := &v1alpha1.Operation{
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: op.ID, Labels: map[string]string{v1alpha1.LabelNetwork: keyOf(op.Network).Name}},
		Spec:       v1alpha1.OperationSpec{Network: keyOf(op.Network).Name, Kind: op.Kind, RequestedBy: op.RequestedBy, RequestID: op.RequestID},
	}
	nameAs(&o.ObjectMeta, op.Network)
	if len(op.Input) > 0 {
		input, err := mapAddresses(op.Kind, op.Input, func(address string) (string, error) { return shortAddress(address), nil })
		if err != nil {
			return err
		}
		o.Spec.Input = &runtime.RawExtension{Raw: input}
	}
	text, err := json.Marshal(recordOf(op))
	if err != nil {
		return err
	}
	metav1.SetMetaDataAnnotation(&o.ObjectMeta, v1alpha1.AnnotationRecord, string(text))
	if err := s.client.Create(ctx, o, owner); err != nil && !apierrors.IsAlreadyExists(err) {
		return explain("create operation", err)
	}
	return nil
}
