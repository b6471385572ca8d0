// Package volumes keeps the PersistentVolumes of nodes when their claims are deleted.
//
// A claim cannot outlive its namespace, and most storage classes destroy a volume with its claim. So a node's volume
// gets the reclaim policy Retain, and a record from which its claim can be made again. Package pods decides
// which volumes stay. The plugin of kubectl lists them, claims them again, and deletes them.
//
// The functions only change objects in memory. Callers store them with [Patch].
package volumes

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"reflect"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"synod/internal/base/sha256hex"
	"synod/internal/managed/model"
	"synod/operator/api/v1alpha1"
)

// record is in the annotation v1alpha1.AnnotationClaim of a volume.
type record struct {
	// Namespace, Name, Labels and Node are those of the claim. Node is its v1alpha1.AnnotationNode.
	Namespace string            `json:"namespace"`
	Name      string            `json:"name"`
	Labels    map[string]string `json:"labels"`
	Node      string            `json:"node,omitempty"`
	// Policy is the reclaim policy that Keep has replaced, if any.
	Policy corev1.PersistentVolumeReclaimPolicy `json:"policy,omitempty"`
	// Freed is the claim with which the volume may go. A restored copy has another one.
	Freed types.UID `json:"freed,omitempty"`
	// Expiring is the claim whose deletion begins the volume's last days.
	Expiring types.UID `json:"expiring,omitempty"`
}

func recordOf(v *corev1.PersistentVolume) record {
	var r record
	err := json.Unmarshal([]byte(v.Annotations[v1alpha1.AnnotationClaim]), &r)
	if err != nil {
		return record{}
	}
	return r
}

func (r record) writeTo(v *corev1.PersistentVolume) {
	text, _ := json.Marshal(r) //nolint:errcheck // it has only strings
	metav1.SetMetaDataAnnotation(&v.ObjectMeta, v1alpha1.AnnotationClaim, string(text))
	metav1.SetMetaDataLabel(&v.ObjectMeta, v1alpha1.LabelNetwork, r.Labels[v1alpha1.LabelNetwork])
}

// withClaim returns the record of a volume, with the present state of its claim.
func withClaim(v *corev1.PersistentVolume, c *corev1.PersistentVolumeClaim) record {
	r := recordOf(v)
	r.Namespace = c.Namespace
	r.Name = c.Name
	r.Expiring = ""
	r.Node = c.Annotations[v1alpha1.AnnotationNode]
	r.Labels = map[string]string{}
	for name, value := range c.Labels {
		if strings.HasPrefix(name, v1alpha1.Group+"/") {
			r.Labels[name] = value
		}
	}
	return r
}

// IsBoundTo reports whether a volume belongs to a claim. The claim's volumeName proves nothing: a tenant can name any volume.
func IsBoundTo(v *corev1.PersistentVolume, c *corev1.PersistentVolumeClaim) bool {
	return v.Spec.ClaimRef != nil && v.Spec.ClaimRef.UID == c.UID
}

// NetworkOf returns the network whose data a volume has. ok is false if somebody has given the volume to another claim.
func NetworkOf(v *corev1.PersistentVolume) (network types.NamespacedName, ok bool) {
	r, ref := recordOf(v), v.Spec.ClaimRef
	ok = ref != nil && ref.Namespace == r.Namespace && ref.Name == r.Name
	return types.NamespacedName{Namespace: r.Namespace, Name: v.Labels[v1alpha1.LabelNetwork]}, ok
}

// IsFreed reports whether the operator or a person has given a volume up. Its storage class may still keep it.
func IsFreed(v *corev1.PersistentVolume) bool {
	freed := recordOf(v).Freed
	return freed != "" && v.Spec.ClaimRef != nil && v.Spec.ClaimRef.UID == freed
}

// LacksClaim reports whether a volume has lost its claim, and may have data that is nowhere else.
func LacksClaim(v *corev1.PersistentVolume) bool {
	stays := v.Spec.PersistentVolumeReclaimPolicy == corev1.PersistentVolumeReclaimRetain
	return v.Status.Phase != corev1.VolumeBound && stays && !IsFreed(v)
}

// Keep makes a volume outlive its claim.
func Keep(v *corev1.PersistentVolume, c *corev1.PersistentVolumeClaim) {
	r := withClaim(v, c)
	if v.Spec.PersistentVolumeReclaimPolicy != corev1.PersistentVolumeReclaimRetain {
		r.Policy = v.Spec.PersistentVolumeReclaimPolicy
	}
	v.Spec.PersistentVolumeReclaimPolicy = corev1.PersistentVolumeReclaimRetain
	r.writeTo(v)
}

// KeepForDays makes a volume outlive its claim for as long as a server keeps a final backup.
func KeepForDays(v *corev1.PersistentVolume, c *corev1.PersistentVolumeClaim) {
	Keep(v, c)
	r := recordOf(v)
	r.Expiring = c.UID
	r.writeTo(v)
}

// Expiry returns when the days of KeepForDays end. It is zero if they have not begun.
func Expiry(v *corev1.PersistentVolume) time.Time {
	ref, released := v.Spec.ClaimRef, v.Status.LastPhaseTransitionTime
	isExpiring := ref != nil && ref.UID != "" && ref.UID == recordOf(v).Expiring
	if !isExpiring || v.Status.Phase != corev1.VolumeReleased || released == nil || !LacksClaim(v) {
		return time.Time{}
	}
	return released.Add(model.FinalBackupKept)
}

// Expire is Free for a volume whose Expiry has passed. It has no claim.
func Expire(v *corev1.PersistentVolume, _ *corev1.PersistentVolumeClaim) {
	r := recordOf(v)
	v.Spec.PersistentVolumeReclaimPolicy = cmp.Or(r.Policy, v.Spec.PersistentVolumeReclaimPolicy)
	r.Policy = ""
	r.Freed = r.Expiring
	r.writeTo(v)
}

// Unkeep undoes Keep. A policy Retain that an administrator has chosen stays.
func Unkeep(v *corev1.PersistentVolume, c *corev1.PersistentVolumeClaim) {
	r := withClaim(v, c)
	v.Spec.PersistentVolumeReclaimPolicy = cmp.Or(r.Policy, v.Spec.PersistentVolumeReclaimPolicy)
	r.Policy = ""
	r.writeTo(v)
}

// Free is Unkeep for a claim that is about to be deleted. The operator does not keep that volume again.
func Free(v *corev1.PersistentVolume, c *corev1.PersistentVolumeClaim) {
	Unkeep(v, c)
	r := recordOf(v)
	r.Freed = c.UID
	r.writeTo(v)
}

// Destroy makes Kubernetes delete a volume's data once it has no claim, whatever its storage class says. c may be nil.
func Destroy(v *corev1.PersistentVolume, c *corev1.PersistentVolumeClaim) {
	if c != nil {
		Free(v, c)
	}
	v.Spec.PersistentVolumeReclaimPolicy = corev1.PersistentVolumeReclaimDelete
}

// NewClaim returns a retained claim for a volume that lacks one. A new network may use the earlier claim's name by now.
func NewClaim(v *corev1.PersistentVolume) *corev1.PersistentVolumeClaim {
	r := recordOf(v)
	name := r.Labels[v1alpha1.LabelNetwork] + "-" + r.Labels[v1alpha1.LabelOrdinal] + "-" + sha256hex.Sum([]byte(v.Name))[:8]
	c := &corev1.PersistentVolumeClaim{
		ObjectMeta: metav1.ObjectMeta{Namespace: r.Namespace, Name: name, Labels: r.Labels, Annotations: map[string]string{v1alpha1.AnnotationNode: r.Node}},
		Spec: corev1.PersistentVolumeClaimSpec{
			VolumeName: v.Name, StorageClassName: new(v.Spec.StorageClassName), VolumeAttributesClassName: v.Spec.VolumeAttributesClassName,
			AccessModes: v.Spec.AccessModes, VolumeMode: v.Spec.VolumeMode, Resources: corev1.VolumeResourceRequirements{Requests: v.Spec.Capacity},
		},
	}
	metav1.SetMetaDataLabel(&c.ObjectMeta, v1alpha1.LabelRetained, "true")
	return c
}

// Reserve lets Kubernetes bind a volume to a claim of NewClaim, and to no other.
func Reserve(v *corev1.PersistentVolume, c *corev1.PersistentVolumeClaim) {
	v.Spec.ClaimRef = &corev1.ObjectReference{APIVersion: "v1", Kind: "PersistentVolumeClaim", Namespace: c.Namespace, Name: c.Name}
	Keep(v, c)
}

// Patch stores what change does to a volume. It fails with a conflict if the volume has changed since it was read.
func Patch(ctx context.Context, to client.Writer, v *corev1.PersistentVolume, c *corev1.PersistentVolumeClaim, change Change) error {
	before := v.DeepCopy()
	change(v, c)
	if reflect.DeepEqual(before, v) {
		return nil
	}
	err := to.Patch(ctx, v, client.MergeFromWithOptions(before, client.MergeFromWithOptimisticLock{}))
	if err != nil {
		return fmt.Errorf("change the volume %s: %w", v.Name, err)
	}
	return nil
}

// Change is Keep, KeepForDays, Expire, Unkeep, Free, Destroy or Reserve.
type Change func(*corev1.PersistentVolume, *corev1.PersistentVolumeClaim)
