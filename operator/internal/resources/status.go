package resources

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"

	"synod/internal/base/sha256hex"
	"synod/internal/crypto/identity"
	"synod/internal/crypto/trusted"
	"synod/internal/managed/model"
	"synod/operator/api/v1alpha1"
)

const (
	// textPause and countPause are the shortest times between two writes of a status in which only
	// texts, or only counters, have changed.
	textPause  = 10 * time.Second
	countPause = 5 * time.Minute
)

// conditionReady is the condition that tools wait for.
const conditionReady = "Ready"

// record is NetworkStatus.Record: the status as the reconciler wrote it.
type record struct {
	model.Status
	// Operation is the ID of the last operation that the status takes into account.
	Operation string `json:"operation,omitempty"`
}

// reported is the last status that the reconciler of this process has reported for a network.
type reported struct {
	text    []byte        // its record
	pause   time.Duration // time after written when text has to be written; negative: it is stored
	stored  []byte        // the record in the resource when it was reported
	base    record        // the same, decoded
	written time.Time     // when this process wrote a record last
}

// PutStatus implements provision.Store. It writes nothing if only counters have changed since the last
// minutes, or only texts since the last seconds. The next calls write them. It also writes an unchanged
// status from time to time, so that users can tell whether an operator still works.
func (s *Store) PutStatus(ctx context.Context, id model.NetworkID, status model.Status) error {
	return s.putStatus(ctx, id, status, "")
}

// PutStatusUnlessChanged implements provision.Store. It compares the ETag instead of the revision,
// because not all changes of a user change the revision.
func (s *Store) PutStatusUnlessChanged(ctx context.Context, n model.Network) error {
	return s.putStatus(ctx, n.ID, n.Status, n.ETag)
}

func (s *Store) putStatus(ctx context.Context, id model.NetworkID, status model.Status, unchanged string) error {
	if b := status.LastBackup; b != nil {
		shown := *b
		shown.Target, _ = addressKeys(b.Target)
		status.LastBackup = &shown
	}
	status.Conditions = slices.Clone(status.Conditions)
	for i := range status.Conditions {
		status.Conditions[i].Severity = "" // rate sets it again
	}
	return s.retry(ctx, func(live bool) error {
		o, err := s.get(ctx, id, live)
		if err != nil {
			return err
		}
		if unchanged != "" && unchanged != etag(o) {
			return model.ErrNotFound
		}
		next := record{Status: status}
		if c, ok := readClaim(o); ok {
			next.Operation = c.ID
		}
		text, err := json.Marshal(next)
		if err != nil {
			return err
		}
		if now, err := s.isDue(o, text); err != nil || !now {
			return err
		}
		told := warningsOf(o)
		describe(o, status, s.now())
		o.Status.Record = &runtime.RawExtension{Raw: text}
		if err := s.client.Status().Update(ctx, o, owner); err != nil {
			return err
		}
		for reason, message := range warningsOf(o) {
			if message != told[reason] {
				s.events.Eventf(o, nil, corev1.EventTypeWarning, reason, "Observe", "%s", clip(message))
			}
		}
		r := reported{text: text, stored: recordText(o), written: s.now(), pause: -1}
		if err := json.Unmarshal(text, &r.base); err != nil {
			return err
		}
		s.remember(o.UID, r)
		return nil
	})
}

// warningsOf returns the messages of the conditions that also become events, by the event's reason.
func warningsOf(o *v1alpha1.Network) map[string]string {
	all := map[string]string{}
	for _, c := range o.Status.Conditions {
		switch {
		case c.Type == model.ConditionDisksKept, c.Type == model.ConditionStalled:
			all[c.Type] = c.Message
		case c.Type == model.ConditionDisksDurable && c.Status == metav1.ConditionFalse:
			all[c.Reason] = c.Message
		case c.Type == model.ConditionAvailable && (c.Reason == model.ReasonDisksFound || c.Reason == model.ReasonStatusLost):
			all[c.Reason] = c.Message
		}
	}
	return all
}

func recordText(o *v1alpha1.Network) []byte {
	if o.Status.Record == nil {
		return nil
	}
	return o.Status.Record.Raw
}

func (s *Store) remember(uid types.UID, r reported) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.reported[uid] = r
}

// isDue reports whether a record has to be written now. If not, it remembers the record.
func (s *Store) isDue(o *v1alpha1.Network, text []byte) (bool, error) {
	s.mu.Lock()
	last := s.reported[o.UID]
	s.mu.Unlock()
	stored := recordText(o)
	// The time in the status is not enough: an earlier definition of the resource drops it.
	long := func(since time.Time) bool { return s.now().Sub(since).Abs() >= v1alpha1.ObserveEvery }
	if at := o.Status.ObservedTime; stored == nil || long(last.written) && (at == nil || long(at.Time)) {
		return true, nil
	}
	known := bytes.Equal(last.stored, stored)
	if !known || !bytes.Equal(last.text, text) {
		var next record
		if err := json.Unmarshal(text, &next); err != nil {
			return false, err
		}
		if !known { // another process wrote it
			last.stored, last.base = stored, record{}
			if err := json.Unmarshal(stored, &last.base); err != nil {
				return true, nil //nolint:nilerr // somebody has damaged it
			}
			keepEvidence(&last.base.Status, next.Status)
		}
		last.text, last.pause = text, pauseBefore(last.base, next)
		s.remember(o.UID, last)
	}
	return last.pause >= 0 && s.now().Sub(last.written) >= last.pause, nil
}

// keepEvidence gives equal evidence the same bytes in a stored status and in the next one. The API
// server changes the order of keys.
func keepEvidence(stored *model.Status, next model.Status) {
	for i := range min(len(stored.Nodes), len(next.Nodes)) {
		var a, b any
		if json.Unmarshal(stored.Nodes[i].Evidence, &a) == nil && json.Unmarshal(next.Nodes[i].Evidence, &b) == nil && reflect.DeepEqual(a, b) {
			stored.Nodes[i].Evidence = next.Nodes[i].Evidence
		}
	}
}

// pauseBefore returns how long a changed record may wait for the next write. It is negative if nothing
// has changed.
func pauseBefore(before, after record) time.Duration {
	if reflect.DeepEqual(before, after) {
		return -1
	}
	before.Status, after.Status = before.Status.WithoutCounters(), after.Status.WithoutCounters()
	if reflect.DeepEqual(before, after) {
		return countPause
	}
	before.Status, after.Status = withoutTexts(before.Status), withoutTexts(after.Status)
	if reflect.DeepEqual(before, after) {
		return textPause
	}
	return 0
}

func withoutTexts(s model.Status) model.Status {
	s.Nodes, s.Conditions = slices.Clone(s.Nodes), slices.Clone(s.Conditions)
	for i := range s.Nodes {
		s.Nodes[i].Reason = ""
	}
	for i := range s.Conditions {
		s.Conditions[i].Message = ""
	}
	return withoutKeepersTexts(s)
}

// status returns the status of a network. In the process of the reconciler, it is the last reported
// one.
func (s *Store) status(o *v1alpha1.Network) (model.Status, error) {
	text := recordText(o)
	s.mu.Lock()
	if last, ok := s.reported[o.UID]; ok && bytes.Equal(last.stored, text) {
		text = last.text
	}
	s.mu.Unlock()
	var r record
	if len(text) > 0 {
		if err := json.Unmarshal(text, &r); err != nil {
			return r.Status, fmt.Errorf("network %s: status.record: %w", o.Name, err)
		}
	}
	// The reconciler has not seen a new operation yet.
	if c, ok := readClaim(o); ok && c.State != "" && c.ID != r.Operation {
		r.ProvisioningState = c.State
	}
	if !adopted(o) && r.ProvisioningState == "" {
		r.ProvisioningState = model.StateAccepted
	}
	for i := range r.Conditions {
		r.Conditions[i].Rate(r.ProvisioningState)
	}
	return r.Status, nil
}

// describe sets the fields of a status that people read.
func describe(o *v1alpha1.Network, s model.Status, now time.Time) {
	to := &o.Status
	to.ObservedGeneration, to.State, to.Release = s.ObservedRevision, summary(s), s.Release
	to.ObservedTime = ptr.To(metav1.NewTime(now))
	to.Endpoint = strings.TrimPrefix(s.AppURI, "https://")
	to.Nodes, to.Ready, to.Primary = nil, 0, ""
	to.ReadyReaders, to.ReadersEndpoint = 0, strings.TrimPrefix(s.ReadersURI, "https://")
	to.Fingerprint, to.ServiceFingerprint, to.CertificatesNotAfter = "", "", nil
	to.Curve = model.ServiceCurve(s.ServiceCertificate)
	first := func(at time.Time) {
		if !at.IsZero() && (to.CertificatesNotAfter == nil || at.Before(to.CertificatesNotAfter.Time)) {
			to.CertificatesNotAfter = ptr.To(metav1.NewTime(at))
		}
	}
	if cert, err := identity.ParseCertPEM([]byte(s.ServiceCertificate)); err == nil {
		to.ServiceFingerprint = sha256hex.Sum(cert.Raw)
		to.Fingerprint = trusted.Fingerprint(cert)
		first(cert.NotAfter)
	}
	for _, n := range s.Nodes {
		pod := fmt.Sprintf("%s-%d", o.Name, n.Ordinal)
		to.Nodes = append(to.Nodes, v1alpha1.NodeStatus{
			Ordinal: int32(n.Ordinal), Pod: pod, NodeID: n.NodeID, Role: n.Role, Health: n.Health, Reason: n.Reason, Zone: n.Zone, Release: n.Release, //nolint:gosec // ordinals are small
		})
		if n.Role == model.RolePrimary {
			to.Primary = pod
		}
		if n.Health == model.HealthOk && (n.Role == model.RolePrimary || n.Role == model.RoleBackup) {
			to.Ready++
		}
		if n.Health == model.HealthOk && n.Role == model.RoleReader {
			to.ReadyReaders++
		}
		if n.Role != model.RoleRetired {
			first(n.CertificateNotAfter)
		}
	}
	to.LastBackup, to.LastBackupTime = "", nil
	if b := s.LastBackup; b != nil {
		to.LastBackup, to.LastBackupTime = b.Share, ptr.To(metav1.NewTime(b.At))
	}
	describeReboot(to, s)
	isReady := ready(s)
	isReady.Since = now
	if old := meta.FindStatusCondition(to.Conditions, isReady.Type); old != nil && string(old.Status) == isReady.Status {
		isReady.Since = old.LastTransitionTime.Time
		if old.Reason == model.StateFailed && isReady.Reason == model.StateFailed { // see tellFailure
			isReady.Message = old.Message
		}
	}
	to.Conditions = nil
	for _, c := range append([]model.Condition{isReady}, s.Conditions...) {
		c.Reason = cmp.Or(c.Reason, "Unspecified") // Kubernetes wants one
		to.Conditions = append(to.Conditions, metav1.Condition{
			Type: c.Type, Status: metav1.ConditionStatus(c.Status), Reason: c.Reason, Message: c.Message,
			LastTransitionTime: metav1.NewTime(c.Since), ObservedGeneration: s.ObservedRevision,
		})
	}
	to.Conditions = append(to.Conditions, noInitdata(o)...)
	if !o.DeletionTimestamp.IsZero() && !isDeleted(o) {
		to.Conditions = append(to.Conditions, blocked(o))
	}
}

// blocked returns the condition of a network that somebody has deleted in spite of its protection.
func blocked(o *v1alpha1.Network) metav1.Condition {
	return metav1.Condition{
		Type: "DeletionBlocked", Status: metav1.ConditionTrue, Reason: "DeleteProtection", LastTransitionTime: *o.DeletionTimestamp,
		Message: "somebody has deleted the network, and it is protected: to remove it, set spec.deleteProtection to false. Kubernetes cannot undo the deletion. The disks stay, and a new network can start from them (spec.restoreFrom.retained)",
	}
}

// stateWaiting is the state of a restored network that has no nodes until a person acts.
const stateWaiting = "Waiting"

// summary returns NetworkStatus.State.
func summary(s model.Status) string {
	switch s.ProvisioningState {
	case model.StateAccepted:
		return model.StateCreating
	case model.StateCreating, model.StateUpdating, model.StateDeleting, model.StateFailed, model.StateCanceled:
		return s.ProvisioningState
	}
	available := model.Network{Status: s}.Condition(model.ConditionAvailable)
	if available.Reason == model.ReasonDisksFound || available.Reason == model.ReasonStatusLost {
		return stateWaiting
	}
	return s.RunningState
}

// ready returns the condition for tools that wait until a resource is as its spec says.
func ready(s model.Status) model.Condition {
	c := model.Condition{Type: conditionReady, Status: "False", Reason: cmp.Or(summary(s), model.RunningUnknown)}
	for _, one := range s.Conditions {
		if one.Type == model.ConditionAvailable {
			if one.Reason == model.ReasonPaused {
				one.Status = "True"
			}
			c.Status, c.Message = one.Status, one.Message
		}
	}
	if s.ProvisioningState != model.StateSucceeded {
		c.Status = "False"
	}
	if s.CreationFailed() && s.ProvisioningState == model.StateCanceled && !s.HasFoundDisks() {
		c.Message = "the creation was canceled, so the network has no service. " + createAgainHint
	}
	return c
}

// createAgainHint is for a network whose creation the operator does not repeat by itself.
const createAgainHint = "To try again, change the spec, or delete the network and create it again"
