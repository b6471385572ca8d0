package resources

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"reflect"
	"time"

	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	"synod/internal/managed/model"
	"synod/operator/api/v1alpha1"
	"synod/operator/internal/founded"
)

// defaultLocation is the location of networks that were made with kubectl.
const defaultLocation = "local"

// byKubectl is the user in the records of changes that were made with kubectl: Kubernetes does not
// record who made them.
const byKubectl = "kubernetes"

// adopted reports whether the reconciler may work on a network. The finalizer keeps the resource
// until its nodes have stopped.
func adopted(o *v1alpha1.Network) bool {
	return controllerutil.ContainsFinalizer(o, v1alpha1.FinalizerNodes)
}

// isDeleted reports whether somebody has deleted a network that is not protected.
func isDeleted(o *v1alpha1.Network) bool {
	return o.Annotations[v1alpha1.AnnotationDeleted] != "" || !o.DeletionTimestamp.IsZero() && !o.Spec.DeleteProtection
}

// toModel returns a network without its status: see Store.network.
func toModel(o *v1alpha1.Network) (model.Network, error) {
	n := model.Network{
		ID: identify(&o.ObjectMeta, o.Name), ETag: etag(o), Revision: o.Generation, CreatedAt: o.CreationTimestamp.UTC(),
		Location:   cmp.Or(o.Annotations[v1alpha1.AnnotationLocation], defaultLocation),
		CreatedBy:  cmp.Or(o.Annotations[v1alpha1.AnnotationCreatedBy], byKubectl),
		ModifiedBy: cmp.Or(o.Annotations[v1alpha1.AnnotationModifiedBy], byKubectl),
	}
	n.ModifiedAt = n.CreatedAt
	if at, err := time.Parse(time.RFC3339Nano, o.Annotations[v1alpha1.AnnotationModifiedAt]); err == nil {
		n.ModifiedAt = at
	}
	if tags := o.Annotations[v1alpha1.AnnotationTags]; tags != "" {
		if err := json.Unmarshal([]byte(tags), &n.Tags); err != nil {
			n.Tags = nil // somebody has edited the annotation
		}
	}
	var err error
	n.Desired, err = desiredOf(o)
	return n, err
}

// etag returns a text that changes with each write of a user, and not with the status.
func etag(o *v1alpha1.Network) string {
	sum := sha256.New()
	fmt.Fprintf(sum, "%s %d", o.UID, o.Generation)
	for _, name := range []string{
		v1alpha1.AnnotationModifiedAt, v1alpha1.AnnotationTags, v1alpha1.AnnotationLocation, v1alpha1.AnnotationDeleted, v1alpha1.AnnotationRestore,
	} {
		fmt.Fprintf(sum, " %q", o.Annotations[name])
	}
	return `"` + hex.EncodeToString(sum.Sum(nil))[:24] + `"`
}

// plainFields pairs the fields that have the same value in a resource and in the desired state.
func plainFields(spec *v1alpha1.NetworkSpec, d *model.Desired) []field {
	return []field{
		numberField(&spec.Nodes, &d.NodeCount),
		numberField(&spec.Readers, &d.Readers),
		numberField(&spec.CertificateDays, &d.CertificateDays),
		sameField(&spec.Kind, &d.Kind),
		sameField(&spec.Curve, &d.Curve),
		sameField(&spec.AfterReboot, (*string)(&d.AfterReboot)),
		sameField(&spec.Zones, &d.Zones),
		sameField(&spec.Constitution, &d.Constitution),
		sameField(&spec.Release, &d.Release),
		sameField(&spec.UpgradeStrategy, &d.UpgradeStrategy),
		sameField(&spec.DeleteProtection, &d.DeleteProtection),
	}
}

// field copies one value in either direction.
type field struct{ toDesired, toSpec func() }

func sameField[T any](spec, desired *T) field {
	return field{func() { *desired = *spec }, func() { *spec = *desired }}
}

func numberField(spec *int32, desired *int) field {
	return field{func() { *desired = int(*spec) }, func() { *spec = int32(*desired) }} //nolint:gosec // the schema has a maximum
}

// desiredOf returns the desired state of a network.
func desiredOf(o *v1alpha1.Network) (model.Desired, error) {
	spec := &o.Spec
	d := founded.Desired(spec)
	d.RunningState = model.RunningActive
	d.Deleted = isDeleted(o)
	for _, f := range plainFields(spec, &d) {
		f.toDesired()
	}
	if !ptr.Deref(spec.Running, true) {
		d.RunningState = model.RunningPaused
	}
	if b := spec.Backup; b != nil {
		d.Backup = model.BackupPolicy{Target: targetAddress(o.Namespace, &b.BackupTarget), ChosenBy: chooserOf(o), Keep: int(b.Keep), Continuous: b.Continuous}
		if b.Every != "" {
			every, err := time.ParseDuration(b.Every)
			if err != nil {
				return d, fmt.Errorf("network %s: spec.backup.every: %w", o.Name, err)
			}
			d.Backup.Every = every
		}
	}
	if text, ok := o.Annotations[v1alpha1.AnnotationRestore]; ok {
		if err := json.Unmarshal([]byte(text), &d.RestoreFrom); err != nil {
			return d, fmt.Errorf("network %s: annotation %s: %w", o.Name, v1alpha1.AnnotationRestore, err)
		}
		if d.RestoreFrom != nil {
			d.RestoreFrom.Target = localAddress(o.Namespace, d.RestoreFrom.Target)
		}
	}
	return d, nil
}

// setDesired changes a resource so that desiredOf returns d. It keeps the form of everything that
// does not change, so that tools that compare the resource with a file see no difference.
func setDesired(o *v1alpha1.Network, d model.Desired) error {
	old, err := desiredOf(o)
	if err != nil {
		return err
	}
	spec := &o.Spec
	for _, f := range plainFields(spec, &d) {
		f.toSpec()
	}
	set(old.RunningState, d.RunningState, func() { spec.Running = ptr.To(d.RunningState != model.RunningPaused) })
	set(old.AppSourceURI, d.AppSourceURI, func() {
		spec.Application = "none"
		if d.HasFirstApp() {
			spec.Application = d.AppSourceURI
		}
	})
	set(ledgerSpec(old.Ledger), ledgerSpec(d.Ledger), func() { spec.Ledger = ledgerSpec(d.Ledger) })
	set(old.Members, d.Members, func() {
		spec.AllowOperatorShare = !d.MembersHoldShares() // the API has checked the request's choice
		spec.Members = nil
		for _, m := range d.Members {
			one := v1alpha1.Member{Certificate: m.Certificate, EncryptionKey: m.EncryptionKey}
			if len(m.Tags) > 0 {
				one.Data = &runtime.RawExtension{Raw: m.Tags}
			}
			spec.Members = append(spec.Members, one)
		}
	})
	set(old.Backup, d.Backup, func() {
		spec.Backup = nil
		if b := d.Backup; b != (model.BackupPolicy{}) {
			spec.Backup = &v1alpha1.BackupPolicy{BackupTarget: targetOf(b.Target), Continuous: b.Continuous, Keep: int32(b.Keep)} //nolint:gosec // a number of backups
			if b.Every != 0 {
				spec.Backup.Every = b.Every.String()
			}
		}
	})
	if !reflect.DeepEqual(old.RestoreFrom, d.RestoreFrom) {
		text, err := json.Marshal(d.RestoreFrom)
		if err != nil {
			return err
		}
		annotate(&o.ObjectMeta, v1alpha1.AnnotationRestore, string(text))
	}
	if old.Deleted != d.Deleted {
		deleted := ""
		if d.Deleted {
			deleted = "true"
		}
		annotate(&o.ObjectMeta, v1alpha1.AnnotationDeleted, deleted)
	}
	return setChooser(o, d.Backup.ChosenBy)
}

func set(old, wanted any, change func()) {
	if !reflect.DeepEqual(old, wanted) {
		change()
	}
}

// workPart returns the parts of a desired state whose change needs an operation. The members, the constitution
// and the settings of a ledger do not belong to them: they can change only while there is no service.
func workPart(d model.Desired) model.Desired {
	d = model.NewUpdateInput(d).Before.WithPoliciesOf(model.Desired{})
	d.RestoreFrom, d.Ledger = nil, model.Ledger{}
	return d
}

// setHandled records that d needs no further operation.
func setHandled(o *v1alpha1.Network, d model.Desired) error {
	text, err := json.Marshal(workPart(d))
	if err != nil {
		return err
	}
	annotate(&o.ObjectMeta, v1alpha1.AnnotationHandled, string(text))
	return nil
}
