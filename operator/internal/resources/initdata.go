package resources

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"synod/operator/api/v1alpha1"
)

// noInitdata returns the condition of a network whose newest node has evidence, but no initdata.
func noInitdata(o *v1alpha1.Network) []metav1.Condition {
	since, err := time.Parse(time.RFC3339, o.Annotations[v1alpha1.AnnotationNoInitdata])
	if err != nil {
		return nil
	}
	return []metav1.Condition{{
		Type: "NoInitdata", Status: metav1.ConditionTrue, Reason: "HostDataIsZero", LastTransitionTime: metav1.NewTime(since),
		Message: "The newest node has no initdata. With Kata Containers, its host data is zero, and any image has the same evidence. Upgrade to a Release with spec.initdata, or spec.ledger.initdata for a ledger.",
	}}
}
