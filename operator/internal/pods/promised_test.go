package pods

import (
	"reflect"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"synod/internal/lab/promises"
	"synod/internal/managed/provision/driver"
	"synod/operator/api/v1alpha1"
	"synod/operator/internal/apiserver"
)

// TestPromisedNodes has a driver take over the disks and pods of each release.
func TestPromisedNodes(t *testing.T) {
	for _, version := range promises.Since("0.2.0") {
		t.Run(version, func(t *testing.T) {
			b := newBench(t)
			if err := b.Delete(t.Context(), bank()); err != nil {
				t.Fatal(err)
			}
			var network *v1alpha1.Network
			for _, o := range apiserver.Released(t, version, b.Scheme()) {
				switch o := o.(type) {
				case *v1alpha1.Release:
					continue // the bench has it
				case *v1alpha1.Network:
					if o.Name == "bank" {
						network = o
					}
				case *corev1.PersistentVolumeClaim:
					promises.Whole(t, o.Name, []byte(o.Annotations[v1alpha1.AnnotationNode]), recordOf(o))
				}
				o.SetResourceVersion("")
				if err := b.Create(t.Context(), o); err != nil {
					t.Fatal(err)
				}
			}
			got := b.nodes()
			if len(got) != 2 || got[0].Alive || got[0].Kind != driver.KindStart || got[0].Why == "" || !got[1].Alive || !got[1].Reader || got[1].Zone != "b" {
				t.Fatalf("got %+v, want a first node that has ended, and a reader that runs in zone b", got)
			}
			if pod := b.pod("bank-1", nil); outdated(pod, network) {
				t.Errorf("got the settings %s, want %s as on the pod", settings(network), pod.Annotations[v1alpha1.AnnotationSettings])
			}
			if next := b.start(spec(driver.KindJoin)); next.Ordinal != 2 {
				t.Errorf("got a new node %d, want 2", next.Ordinal)
			}
		})
	}
}

// TestPromisedRecord keeps all properties of a node's record: one node has only some.
func TestPromisedRecord(t *testing.T) {
	offered := map[string]string{}
	promises.AddType(offered, "", reflect.TypeFor[record]())
	promises.Keep(t, "testdata/promised-record.txt", offered)
}
