package resources

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	"synod/internal/base/oldest"
	"synod/internal/managed/model"
	"synod/operator/api/v1alpha1"
	"synod/operator/internal/founded"
	"synod/operator/internal/pods"
)

const (
	// waitPause is the time between two checks whether a network or an operation can start.
	waitPause = 5 * time.Second
	// createAgain is the pause after a creation that timed out, for example because no machine had room.
	createAgain = 5 * time.Minute
	// orphanMax is how long an operation waits for a network that does not exist.
	orphanMax = time.Hour
)

// Values of the states that only people's resources have.
const (
	statePending   = "Pending"
	stateRunning   = "Running"
	stateSucceeded = "Succeeded"
	stateFailed    = "Failed"
)

// Reconcile starts the operation that a network needs after changes that were made with kubectl, and
// completes what an ended process has left. It returns when to look again, or 0 for the next change.
func (s *Store) Reconcile(ctx context.Context, key types.NamespacedName) (again time.Duration, err error) {
	o := new(v1alpha1.Network)
	if err := s.client.Get(ctx, key, o); err != nil {
		if client.IgnoreNotFound(err) != nil {
			return 0, err
		}
		return s.reconcileOrphans(ctx, key)
	}
	isBlocked := !o.DeletionTimestamp.IsZero() && !isDeleted(o)
	if isBlocked && o.Annotations[v1alpha1.AnnotationBlocked] == "" {
		annotate(&o.ObjectMeta, v1alpha1.AnnotationBlocked, "true")
		return 0, s.client.Update(ctx, o, owner)
	}
	ended, err := s.repair(ctx, o)
	if err != nil {
		return 0, err
	}
	current, err := s.running(ctx, o)
	if err != nil {
		return 0, err
	}
	pending, err := s.pending(ctx, key)
	if err != nil {
		return 0, err
	}
	if !adopted(o) && o.DeletionTimestamp.IsZero() {
		return s.adopt(ctx, o)
	}
	d, err := desiredOf(o)
	if err != nil {
		return 0, s.complain(ctx, o, "InvalidSpec", err.Error())
	}
	if claims := readClaims(o); len(claims) > 1 && len(ended) > 0 {
		return 0, s.dropClaim(ctx, o, claims, ended[0])
	}
	op, err := s.needed(o, d, current)
	if err != nil {
		return 0, err
	}
	if op != nil {
		if err := setHandled(o, d); err != nil {
			return 0, err
		}
		return 0, s.begin(ctx, o, op, model.StartState(op.Kind), nil)
	}
	for i := range pending {
		started, err := s.startPending(ctx, o, &pending[i], current)
		if started || err != nil {
			return 0, err
		}
	}
	if current == nil && len(ended) > 0 {
		if err := s.tellFailure(ctx, o); err != nil {
			return 0, err
		}
		annotate(&o.ObjectMeta, v1alpha1.AnnotationOperation, "")
		return 0, s.client.Update(ctx, o, owner)
	}
	return s.retryCreation(ctx, o, current)
}

// dropClaim removes the one of two claims whose operation has ended. Once its resource is pruned, it would run again.
func (s *Store) dropClaim(ctx context.Context, o *v1alpha1.Network, claims []claim, ended string) error {
	left := claims[0]
	if left.ID == ended {
		err := s.tellFailure(ctx, o)
		if err != nil {
			return err
		}
		left = claims[1]
	}
	err := left.write(o)
	if err != nil {
		return err
	}
	return s.client.Update(ctx, o, owner)
}

// tellFailure stores in the condition Ready why the last operation of a network failed.
func (s *Store) tellFailure(ctx context.Context, o *v1alpha1.Network) error {
	status, err := s.status(o)
	if err != nil || status.ProvisioningState != model.StateFailed { // a failed backup does not change the state
		return err
	}
	c, _ := readClaim(o)
	resource, err := s.operationResource(ctx, o.Namespace, c.ID)
	if errors.Is(err, model.ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	op, err := toOperation(resource)
	if err != nil || op.Status != model.OperationFailed || op.Error == nil {
		return err
	}
	message := fmt.Sprintf("%s failed: %s", op.Kind, op.Error.Message)
	if op.Error.Code == model.CodeFirstNodeFailed { // retryCreation does not try again
		message = strings.TrimSuffix(message, ".") + ". " + createAgainHint
	}
	return s.complain(ctx, o, model.StateFailed, message)
}

// repair completes the records of a network's operations. It returns the IDs of the claimed ones that have ended.
func (s *Store) repair(ctx context.Context, o *v1alpha1.Network) (ended []string, err error) {
	id := identify(&o.ObjectMeta, o.Name)
	claims := readClaims(o)
	unclaimed, err := s.findOperations(ctx, o.Namespace, indexNetwork, o.Name)
	if err != nil {
		return nil, err
	}
	err = s.markStarted(ctx, unclaimed)
	if err != nil {
		return nil, err
	}
	unclaimed = slices.DeleteFunc(unclaimed, func(op v1alpha1.Operation) bool { return !isOpen(&op) || isClaimed(o, operationID(&op)) })
	for _, c := range claims {
		resource, err := s.operationResource(ctx, o.Namespace, c.ID)
		switch {
		case errors.Is(err, model.ErrNotFound):
			err = s.makeOperation(ctx, o.Namespace, c.operation(id))
		case err != nil:
		case !hasStarted(resource):
			err = s.writeOperationStatus(ctx, resource, c.operation(id))
		case !isOpen(resource):
			ended = append(ended, c.ID)
		}
		if err != nil {
			return nil, err
		}
	}
	if len(unclaimed) == 0 {
		return ended, nil
	}
	if len(claims) > 0 {
		return ended, s.endReplaced(ctx, o, claims[0].operation(id), unclaimed)
	}
	restored, err := s.endRestored(ctx, o, unclaimed)
	if restored || err != nil {
		return nil, err
	}
	// Somebody has removed the annotation: the newest operation continues.
	newest := slices.MaxFunc(unclaimed, func(a, b v1alpha1.Operation) int { return a.CreationTimestamp.Compare(b.CreationTimestamp.Time) })
	op, err := toOperation(&newest)
	if err != nil {
		return nil, err
	}
	err = setClaim(o, &op, "")
	if err != nil {
		return nil, err
	}
	err = s.client.Update(ctx, o, owner)
	if err != nil {
		return nil, err
	}
	// Neither the spec nor the Operation has changed, so no watch would tell the reconciler.
	s.watchers.Notify(model.Change{Kind: model.ChangeOperation, Network: id, Operation: op.ID})
	return nil, nil
}

// endReplaced ends the open operations of a network that have lost their claim to another one.
func (s *Store) endReplaced(ctx context.Context, o *v1alpha1.Network, by model.Operation, unclaimed []v1alpha1.Operation) error {
	return s.endUnclaimed(ctx, o, unclaimed, func(other *model.Operation) {
		err := new(by).Preempt(other, s.now())
		if err != nil || !other.Ended() {
			other.Status, other.EndedAt = model.OperationCanceled, s.now().UTC()
			other.Error = &model.Error{Code: model.CodeOperationPreempted, Message: fmt.Sprintf("Operation %s replaced this operation.", by.ID)}
		}
	})
}

// endUnclaimed stores the end that end gives each operation, unless the network has claimed the operation meanwhile.
func (s *Store) endUnclaimed(ctx context.Context, o *v1alpha1.Network, unclaimed []v1alpha1.Operation, end func(*model.Operation)) error {
	live := new(v1alpha1.Network) // the cache may have a new operation before it has its claim
	err := s.direct.Get(ctx, client.ObjectKeyFromObject(o), live)
	if err != nil {
		return err
	}
	for i := range unclaimed {
		other, err := toOperation(&unclaimed[i])
		if err != nil {
			return err
		}
		if isClaimed(live, other.ID) {
			continue
		}
		end(&other)
		err = s.writeOperation(ctx, other)
		if err != nil && !errors.Is(err, model.ErrOperationEnded) {
			return err
		}
	}
	return nil
}

// adopt gives a network that was made with kubectl to the reconciler.
func (s *Store) adopt(ctx context.Context, o *v1alpha1.Network) (again time.Duration, err error) {
	op := &model.Operation{Kind: model.KindCreate, RequestedBy: byKubectl}
	if why := s.releaseFault(o.Spec.Release, o.Spec.Kind); why != "" {
		return waitPause, s.complain(ctx, o, "NoRelease", why)
	}
	if why := ledgerFault(&o.Spec); why != "" {
		return 0, s.complain(ctx, o, "InvalidSpec", why)
	}
	err = founded.CheckShares(&o.Spec)
	if err != nil {
		return 0, s.complain(ctx, o, "InvalidSpec", err.Error())
	}
	earlier, err := s.earlierData(ctx, o)
	if err != nil {
		return 0, err
	}
	if earlier != "" {
		return earlierPause, s.complain(ctx, o, v1alpha1.ReasonEarlierData, earlier)
	}
	if from := o.Spec.RestoreFrom; from != nil && o.Annotations[v1alpha1.AnnotationRestore] == "" {
		source, why, err := s.restoreSource(ctx, o.Namespace, o.Spec.LedgerType(), from)
		if err != nil {
			return 0, err
		}
		if why != "" {
			return waitPause, s.complain(ctx, o, "NoBackup", why)
		}
		op.Kind = model.KindRestore
		if op.Input, err = json.Marshal(model.RestoreInput{RestoreSource: source, AcceptErased: from.AcceptErased}); err != nil {
			return 0, err
		}
		text, err := json.Marshal(source)
		if err != nil {
			return 0, err
		}
		annotate(&o.ObjectMeta, v1alpha1.AnnotationRestore, string(text))
	}
	if IsMade(o.Namespace) { // the group has another name than the namespace
		ns := new(corev1.Namespace)
		if err := s.direct.Get(ctx, types.NamespacedName{Name: o.Namespace}, ns); err != nil {
			return 0, err
		}
		group := metav1.ObjectMeta{Namespace: o.Namespace, Annotations: ns.Annotations}
		nameAs(&o.ObjectMeta, identify(&group, o.Name))
	}
	d, err := desiredOf(o)
	if err != nil {
		return 0, s.complain(ctx, o, "InvalidSpec", err.Error())
	}
	if err := setHandled(o, d); err != nil {
		return 0, err
	}
	controllerutil.AddFinalizer(o, v1alpha1.FinalizerNodes)
	op.Begin(s.now())
	if err := s.begin(ctx, o, op, model.StartState(op.Kind), nil); err != nil {
		return 0, err
	}
	return 0, s.warnOfName(ctx, o)
}

// releaseFault returns why a network of a kind cannot run a release, or "".
func (s *Store) releaseFault(name, kind string) string {
	found, exists := s.releases.Get(name)
	switch _, fits := found.OfKind(kind); {
	case !exists && name == "":
		return "no release is current: create a Release with spec.current, or name one in spec.release"
	case !exists:
		return fmt.Sprintf("the release %q does not exist: to list releases, run kubectl get releases.managed.synod", name)
	case found.CheckVersion() != nil:
		return fmt.Sprintf("the release %q is older than %s, so the operator does not start it: choose a newer release", found.Name, oldest.Release)
	case !fits:
		return fmt.Sprintf("the release %q has no image for ledgers: use a Release with spec.ledger", found.Name)
	}
	return ""
}

// warnOfName records an event if another network has the name. The portal and the identity service find
// networks by their names.
func (s *Store) warnOfName(ctx context.Context, o *v1alpha1.Network) error {
	named, err := s.Networks(ctx, model.Filter{Name: o.Name, Limit: 1})
	if err == nil && len(named) > 0 && keyOf(named[0].ID) != client.ObjectKeyFromObject(o) {
		s.events.Eventf(o, nil, corev1.EventTypeWarning, "NameInUse", "Create",
			"the namespace %s has a network with the same name: the portal and the identity service show only that one", keyOf(named[0].ID).Namespace)
	}
	return err
}

// restoreSource returns the backup from which a network is created, or why it cannot be used yet.
func (s *Store) restoreSource(ctx context.Context, namespace, ledgerType string, from *v1alpha1.RestoreSource) (source model.RestoreSource, why string, err error) {
	if from.Retained != "" {
		return s.retained(ctx, namespace, from.Retained, ledgerType)
	}
	if from.Backup == "" {
		return model.RestoreSource{Target: targetAddress(namespace, from.Target), Share: from.Share}, "", nil
	}
	b := new(v1alpha1.Backup)
	err = s.client.Get(ctx, types.NamespacedName{Namespace: namespace, Name: from.Backup}, b)
	if client.IgnoreNotFound(err) != nil {
		return source, "", err
	}
	if b.Status.State != stateSucceeded {
		return source, fmt.Sprintf("the Backup %s does not exist or has not succeeded (%s)", from.Backup, cmp.Or(b.Status.State, "not found")), nil
	}
	return model.RestoreSource{Target: targetAddress(namespace, b.Status.Target), Share: b.Status.Share}, "", nil
}

// retained returns the disks of a deleted network as the source of a new one, or why there are none.
func (s *Store) retained(ctx context.Context, namespace, deleted, ledgerType string) (source model.RestoreSource, why string, err error) {
	// Its disks are retained one after the other. Another one may have the longest ledger.
	old := new(v1alpha1.Network)
	err = s.client.Get(ctx, types.NamespacedName{Namespace: namespace, Name: deleted}, old)
	if client.IgnoreNotFound(err) != nil {
		return source, "", err
	}
	if err == nil && (isDeleted(old) || !old.DeletionTimestamp.IsZero()) {
		return source, fmt.Sprintf("the network %s is still being deleted", deleted), nil
	}
	var disks corev1.PersistentVolumeClaimList
	err = s.client.List(ctx, &disks, client.InNamespace(namespace), client.HasLabels{v1alpha1.LabelRetained}, client.MatchingLabels{v1alpha1.LabelNetwork: deleted})
	if err != nil {
		return source, "", err
	}
	if len(disks.Items) == 0 {
		return source, fmt.Sprintf("this namespace has no disks of a deleted network %q: to list them, run kubectl synod disks list. If their claims were deleted, run kubectl synod disks claim %s", deleted, deleted), nil
	}
	for i := range disks.Items {
		if disk := &disks.Items[i]; disk.Labels[v1alpha1.LabelLedger] != ledgerType {
			return source, fmt.Sprintf("the disk %s is of %s, but this is %s: create the network again with that spec.kind and spec.ledger.type, or remove the label %s to leave the disk out",
				disk.Name, model.DescribeKind(disk.Labels[v1alpha1.LabelLedger]), model.DescribeKind(ledgerType), v1alpha1.LabelNetwork), nil
		}
	}
	return model.RestoreSource{Retained: deleted}, "", nil
}

// needed returns the operation that the difference between the spec and the last operation needs, or nil.
func (s *Store) needed(o *v1alpha1.Network, d model.Desired, current *model.Operation) (*model.Operation, error) {
	op := &model.Operation{Kind: model.KindUpdate, RequestedBy: byKubectl}
	var input model.UpdateInput
	if text := o.Annotations[v1alpha1.AnnotationHandled]; json.Unmarshal([]byte(text), &input.Before) != nil {
		input.Before = nil // somebody has removed or damaged the annotation
	}
	before := ptr.Deref(input.Before, model.Desired{})
	now := workPart(d)
	onlyRelease := now
	onlyRelease.Release = before.Release
	switch {
	case now.Deleted && !before.Deleted:
		if current != nil && current.Kind == model.KindDelete {
			return nil, nil
		}
		op.Kind = model.KindDelete
	case current != nil: // it also carries out this change
		return nil, nil
	case s.creationFailed(o) && o.Generation != o.Status.ObservedGeneration:
		op.Kind = model.KindCreate
		if d.RestoreFrom != nil {
			op.Kind = model.KindRestore
		}
	case sameJSON(now, before):
		return nil, nil
	case sameJSON(onlyRelease, before):
		op.Kind = model.KindUpgrade
	}
	op.Begin(s.now())
	var err error
	switch op.Kind {
	case model.KindUpdate:
		op.Input, err = json.Marshal(input)
	case model.KindRestore:
		accepted := o.Spec.RestoreFrom != nil && o.Spec.RestoreFrom.AcceptErased
		op.Input, err = json.Marshal(model.RestoreInput{RestoreSource: *d.RestoreFrom, AcceptErased: accepted})
	case model.KindUpgrade:
		op.Input, err = json.Marshal(model.UpgradeInput{Release: d.Release})
	}
	return op, err
}

// sameJSON compares two values as their JSON does, for which an empty list may be no list.
func sameJSON(a, b model.Desired) bool {
	one, err := json.Marshal(a)
	other, err2 := json.Marshal(b)
	return err == nil && err2 == nil && bytes.Equal(one, other)
}

// creationFailed reports whether a network has no service, because its creation failed or was canceled.
func (s *Store) creationFailed(o *v1alpha1.Network) bool {
	status, err := s.status(o)
	return err == nil && status.MadeAt.IsZero() && (status.ProvisioningState == model.StateFailed || status.ProvisioningState == model.StateCanceled)
}

// retryCreation starts the creation of a network again after it timed out.
func (s *Store) retryCreation(ctx context.Context, o *v1alpha1.Network, current *model.Operation) (again time.Duration, err error) {
	if current != nil || !s.creationFailed(o) || isDeleted(o) {
		return 0, nil
	}
	last, err := s.Operations(ctx, identify(&o.ObjectMeta, o.Name), 1)
	if err != nil || len(last) == 0 || last[0].Error == nil || last[0].Error.Code != model.CodeOperationTimedOut {
		return 0, err
	}
	if left := createAgain - s.now().Sub(last[0].EndedAt).Abs(); left > 0 {
		return left, nil
	}
	op := &model.Operation{Kind: last[0].Kind, Input: last[0].Input, RequestedBy: byKubectl}
	op.Begin(s.now())
	return 0, s.begin(ctx, o, op, model.StartState(op.Kind), nil)
}

// pending returns the operations of a network that people have made and that have not started, oldest
// first.
func (s *Store) pending(ctx context.Context, network types.NamespacedName) ([]v1alpha1.Operation, error) {
	found, err := s.findOperations(ctx, network.Namespace, indexPending, network.Name)
	slices.SortFunc(found, func(a, b v1alpha1.Operation) int {
		return cmp.Or(a.CreationTimestamp.Compare(b.CreationTimestamp.Time), strings.Compare(a.Name, b.Name))
	})
	return found, err
}

// startPending starts an operation that a person has made, or ends it if it is not possible. It reports
// false if the operation has to wait.
func (s *Store) startPending(ctx context.Context, o *v1alpha1.Network, made *v1alpha1.Operation, current *model.Operation) (started bool, err error) {
	op := model.Operation{ID: operationID(made), Network: identify(&o.ObjectMeta, o.Name)}
	if isClaimed(o, op.ID) {
		return false, nil // repair has just stored its start
	}
	if err := readOperation(made, &op); err != nil {
		return true, s.refuse(ctx, made, op, err.Error())
	}
	if made.Labels[pods.LabelRestoredBy] != "" {
		return true, s.refuse(ctx, made, op, restoredMessage)
	}
	op.RequestedBy = cmp.Or(op.RequestedBy, byKubectl)
	if op.CancelRequested {
		op.Begin(s.now())
		op.Status, op.EndedAt = model.OperationCanceled, op.StartedAt
		return true, s.writeOperationStatus(ctx, made, op)
	}
	if current != nil && op.Kind != model.KindDelete && op.Kind != model.KindRecover && !op.RunsBeside(*current) {
		return false, s.postpone(ctx, made, fmt.Sprintf("waits for the end of the operation %s (%s)", current.ID, current.Kind))
	}
	var busy *model.Error
	if err := s.prepare(o, &op); errors.As(err, &busy) {
		return true, s.refuse(ctx, made, op, busy.Message)
	} else if err != nil {
		return true, err
	}
	op.Begin(s.now())
	err = s.begin(ctx, o, &op, model.StartState(op.Kind), made)
	if errors.As(err, &busy) {
		return false, s.postpone(ctx, made, busy.Message)
	}
	if err == nil && op.ID != operationID(made) { // it joined a running recovery
		return true, s.refuse(ctx, made, model.Operation{ID: operationID(made), Network: op.Network, Kind: op.Kind}, "The network is already being recovered by the operation "+op.ID+".")
	}
	return true, err
}

// prepare changes the desired state of a network as an operation of a person wants it. The error is an
// *Error if the operation is not possible.
func (s *Store) prepare(o *v1alpha1.Network, op *model.Operation) error {
	refuse := func(format string, a ...any) error {
		return &model.Error{Code: model.CodeOperationNotAllowed, Message: fmt.Sprintf(format, a...)}
	}
	status, err := s.status(o)
	if err != nil {
		return err
	}
	d, err := desiredOf(o)
	if err != nil {
		return refuse("%s", err)
	}
	err = model.Network{ID: op.Network, Desired: d, Status: status}.CheckOldNodes(op.Kind)
	if err != nil {
		return err
	}
	serves := status.ServiceCertificate != ""
	var in struct {
		model.UpgradeInput
		model.RestoreInput
	}
	if len(op.Input) == 0 {
		op.Input = json.RawMessage("{}")
	}
	if err := json.Unmarshal(op.Input, &in); err != nil {
		return refuse("Invalid spec.input: %s.", err)
	}
	switch op.Kind {
	case model.KindDelete:
		if d.DeleteProtection {
			return refuse("The network is protected from deletion: set spec.deleteProtection to false first.")
		}
		d.Deleted = true
	case model.KindCreate:
		if serves {
			return refuse("The network already exists.")
		}
	case model.KindUpdate:
	case model.KindUpgrade:
		if in.Release == "" {
			return refuse("Name the release in spec.input.release.")
		}
		if why := s.releaseFault(in.Release, d.Kind); why != "" {
			return refuse("%s%s.", strings.ToUpper(why[:1]), why[1:])
		}
		d.Release = in.Release
	case model.KindRestore:
		if in.Retained != "" && d.Kind == model.KindLedger { // for other networks, 0.2.0 accepts it
			return refuse("An operation restores a ledger only from backups. For retained disks, create a network with spec.restoreFrom.")
		}
		if in.Share == "" || serves && !in.InPlace {
			return refuse("Name the backup in spec.input.share, and its store in spec.input.target. To replace the data of the network, set spec.input.inPlace to true.")
		}
		if serves && d.DeleteProtection {
			return refuse("The network is protected from deletion, and a restore in place deletes its data: set spec.deleteProtection to false first.")
		}
		if d.RunningState == model.RunningPaused {
			return refuse("The network is paused: set spec.running to true first.")
		}
		in.Target = cmp.Or(in.Target, d.Backup.Target)
		d.RestoreFrom = &in.RestoreSource
	default:
		recoversFound := op.Kind == model.KindRecover && status.HasFoundDisks()
		lacksService := !serves && !recoversFound
		switch {
		case lacksService && status.CreationFailed():
			return refuse("The network has no service, because its creation has failed or was canceled. " + createAgainHint + ".")
		case lacksService:
			return refuse("The network has no service yet: wait until it is created.")
		case op.Kind == model.KindReplace && retiresOnlyCopy(status, op.Input):
			return refuse("The node has the only copy of some transactions, and the other nodes have failed to fetch them. Mend the cause in their logs first. " +
				"To retire the node anyway, set spec.input.force (kubectl synod replace --force). Its disk is kept.")
		case op.OnlyReads():
			return nil // a change of the spec still needs its own operation
		}
	}
	if err := setDesired(o, d); err != nil {
		return err
	}
	return setHandled(o, d)
}

// refuse ends an operation of a person that is not possible.
func (s *Store) refuse(ctx context.Context, made *v1alpha1.Operation, op model.Operation, why string) error {
	op.Status = ""
	op.Begin(s.now())
	op.Status, op.EndedAt, op.Error = model.OperationFailed, op.StartedAt, &model.Error{Code: model.CodeOperationNotAllowed, Message: why}
	return s.writeOperationStatus(ctx, made, op)
}

// postpone says why an operation has not started.
func (s *Store) postpone(ctx context.Context, made *v1alpha1.Operation, why string) error {
	if made.Status.State == statePending && made.Status.Message == why {
		return nil
	}
	made.Status.State, made.Status.Message = statePending, why
	return s.client.Status().Update(ctx, made, owner)
}

// reconcileOrphans ends the operations of people for a network that does not exist. They wait for some time,
// because a file may have both resources.
func (s *Store) reconcileOrphans(ctx context.Context, key types.NamespacedName) (again time.Duration, err error) {
	found, err := s.pending(ctx, key)
	for i := range found {
		if left := orphanMax - s.now().Sub(found[i].CreationTimestamp.Time); left > 0 {
			again = max(again, left)
			err = errors.Join(err, s.postpone(ctx, &found[i], "waits for the network "+key.Name))
			continue
		}
		op := model.Operation{ID: operationID(&found[i]), Network: identify(&found[i].ObjectMeta, key.Name), Kind: found[i].Spec.Kind}
		err = errors.Join(err, s.refuse(ctx, &found[i], op, fmt.Sprintf("The network %q does not exist.", key.Name)))
	}
	return again, err
}

// complain stores why the reconciler does not work on a network yet.
func (s *Store) complain(ctx context.Context, o *v1alpha1.Network, reason, message string) error {
	changed := meta.SetStatusCondition(&o.Status.Conditions, metav1.Condition{
		Type: conditionReady, Status: metav1.ConditionFalse, Reason: reason, Message: message, ObservedGeneration: o.Generation,
	})
	if !changed {
		return nil
	}
	o.Status.State = cmp.Or(o.Status.State, statePending)
	return s.client.Status().Update(ctx, o, owner)
}
