package resources

import (
	"testing"

	"synod/operator/api/v1alpha1"
)

func TestNodesWithoutInitdataAreACondition(t *testing.T) {
	n := &v1alpha1.Network{}
	if got := noInitdata(n); got != nil {
		t.Errorf("got %v without the driver's note", got)
	}
	n.Annotations = map[string]string{v1alpha1.AnnotationNoInitdata: "2026-01-02T03:04:05Z"}
	if got := noInitdata(n); len(got) != 1 || got[0].Type != "NoInitdata" || got[0].LastTransitionTime.Day() != 2 {
		t.Errorf("got %v, want NoInitdata since the note", got)
	}
}
