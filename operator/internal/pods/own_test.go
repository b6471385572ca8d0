package pods

import (
	"context"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"synod/internal/managed/provision/driver"
)

// cacheWithout is a cache that lacks an object. That of the operator has only the objects of networks.
type cacheWithout struct {
	client.Client
	hidden client.Object
}

func (c cacheWithout) Get(ctx context.Context, at client.ObjectKey, into client.Object, options ...client.GetOption) error {
	err := c.Client.Get(ctx, at, into, options...)
	if err == nil && into.GetUID() == c.hidden.GetUID() && len(into.GetLabels()) == 0 {
		return apierrors.NewNotFound(corev1.Resource("objects"), at.Name)
	}
	return err
}

// Another controller has an object with a name that the network needs. The network says so, and the user
// deletes the network. The object stays as it was.
func TestForeignObjectsStayUntouched(t *testing.T) {
	named := func(name string) metav1.ObjectMeta {
		return metav1.ObjectMeta{Name: name, Namespace: "money", UID: "theirs"}
	}
	for _, theirs := range []client.Object{
		&corev1.Service{ObjectMeta: named("bank")},
		&corev1.Service{ObjectMeta: named("bank-primary")},
		&networkingv1.NetworkPolicy{ObjectMeta: named("bank")},
		&policyv1.PodDisruptionBudget{ObjectMeta: named("bank")},
		&corev1.ConfigMap{ObjectMeta: named("bank-service")},
		&corev1.ConfigMap{ObjectMeta: named("bank-0")},
	} {
		b := newBench(t, theirs)
		b.o.Client = cacheWithout{b.Client, theirs}
		if _, err := b.Start(t.Context(), spec(driver.KindStart)); err == nil || !strings.Contains(err.Error(), "exists") {
			t.Errorf("start beside %T %s: %v", theirs, theirs.GetName(), err)
		}
		if err := b.Remove(t.Context(), "money/bank"); err != nil {
			t.Fatal(err)
		}
		if err := b.Get(t.Context(), client.ObjectKeyFromObject(theirs), theirs); err != nil || len(theirs.GetOwnerReferences()) > 0 {
			t.Errorf("%T %s: %v, owners %v", theirs, theirs.GetName(), err, theirs.GetOwnerReferences())
		}
		var left networkingv1.NetworkPolicyList
		if err := b.List(t.Context(), &left, client.MatchingLabels(key{"money", "bank"}.labels())); err != nil || len(left.Items) > 0 {
			t.Errorf("the network's own policy is left: %v", err)
		}
	}
}
