package pods

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	coreapply "k8s.io/client-go/applyconfigurations/core/v1"
	metaapply "k8s.io/client-go/applyconfigurations/meta/v1"

	"synod/internal/managed/provision/endpoint"
	"synod/operator/api/v1alpha1"
)

// votersOf selects the pods with nodes that are not read replicas.
func votersOf(k key) *metaapply.LabelSelectorApplyConfiguration {
	return nodesOf(k).WithMatchExpressions(metaapply.LabelSelectorRequirement().WithKey(v1alpha1.LabelReader).WithOperator(metav1.LabelSelectorOpDoesNotExist))
}

// readersOf returns the Service that leads to the read replicas, to be created, updated or removed. It returns
// nothing if another network or controller has the name: that must not stop the work on the voters.
func (d *Driver) readersOf(ctx context.Context, k key, n *v1alpha1.Network) []shared {
	name, now := k.name+suffixReaders, &corev1.Service{}
	own := d.o.Client.Get(ctx, k.object(name), now) == nil && metav1.IsControlledBy(now, n)
	switch {
	case n.Spec.Readers > 0 && (own || d.checkFree(ctx, k, name, &corev1.Service{}) == nil):
		return []shared{{name, &corev1.Service{}, coreapply.Service(name, k.namespace).WithLabels(k.labels()).WithOwnerReferences(ownerRef(n)).
			WithSpec(clientsOf(k, v1alpha1.LabelReader, "true").WithType(corev1.ServiceTypeClusterIP))}}
	case own:
		return []shared{{name, &corev1.Service{}, nil}}
	}
	return nil
}

// OpenReaders implements endpoint.Provider. furnish creates the Service.
func (e endpoints) OpenReaders(ctx context.Context, network, _ string, _ func()) (endpoint.Router, error) {
	k, err := keyOf(network)
	if err == nil {
		err = e.d.checkFree(ctx, k, k.name+suffixReaders, &corev1.Service{})
	}
	return readersEndpoint{k}, err
}

// readersEndpoint implements endpoint.Router with the Service of the read replicas. It needs no routes:
// a read replica's pod is ready only while the read replica hears from a primary, and Kubernetes follows that
// also while no operator runs.
type readersEndpoint struct{ k key }

func (e readersEndpoint) Address() string {
	return hostPort(e.k.name+suffixReaders+"."+e.k.namespace+".svc", portService)
}

func (readersEndpoint) NamedAddress() string          { return "" }
func (readersEndpoint) Route(...string)               {}
func (readersEndpoint) Leave(context.Context, string) {}
func (readersEndpoint) Drop(string)                   {}
func (readersEndpoint) Close()                        {}
