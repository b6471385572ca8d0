package resources

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/managed/model"
	"synod/internal/managed/model/storetest"
	"synod/operator/api/v1alpha1"
	"synod/operator/internal/apiserver"
)

// shareEvents has the events about shares, as "NETWORK REASON".
type shareEvents []string

func (e *shareEvents) Eventf(regarding, _ runtime.Object, _, reason, action, _ string, _ ...any) {
	if n, ok := regarding.(*v1alpha1.Network); ok && action == "Recover" {
		*e = append(*e, n.Name+" "+reason)
	}
}

func TestShareOpensOnlyInTheNamespaceOfItsSource(t *testing.T) {
	m := newManager(t, apiserver.Start(t))
	s := newStore(t, m, new(storetest.Clock).Now)
	events := new(shareEvents)
	s.events = events
	run(t, m)
	ctx := t.Context()
	owners := s.Owners(apiserver.Namespace(t, s.direct))
	network := func(namespace, name string) model.NetworkID {
		t.Helper()
		n := storetest.Network(name)
		n.ID = model.NetworkID{Subscription: model.DefaultSubscription, Group: namespace, Name: name}
		_, err := s.PutDesired(ctx, n, model.Precondition{}, nil)
		testkit.NoError(t, err)
		return n.ID
	}
	check := func(what string, id model.NetworkID, service, share string, allowed bool, want ...string) error {
		t.Helper()
		*events = nil
		err := owners.Allow(ctx, id, service, share)
		if (err == nil) != allowed || !slices.Equal(*events, want) {
			t.Fatalf("%s: got %v and the events %q, want allowed=%t and %q", what, err, *events, allowed, want)
		}
		return err
	}
	ours, theirs := apiserver.Namespace(t, s.direct), apiserver.Namespace(t, s.direct)
	bank, twin, shop := network(ours, "bank"), network(ours, "twin"), network(theirs, "shop")
	testkit.NoError(t, errors.Join(owners.Record(ctx, bank, "a", "a1"), owners.Record(ctx, shop, "b", "b1"), owners.Record(ctx, shop, "a", "a1")))
	refused := []string{"bank CopyRefused", "shop ShareRefused"}

	// The same holds for the operator's statement to keepers, also if it has no share.
	testkit.NoError(t, errors.Join(owners.Record(ctx, bank, "kept", ""), owners.Record(ctx, shop, "kept", ""), owners.AllowVouching(ctx, bank, "kept")))
	for _, service := range []string{"kept", "unknown"} {
		*events = nil
		err := owners.AllowVouching(ctx, shop, service)
		if err == nil || !slices.Equal(*events, []string{"shop VouchRefused"}) {
			t.Errorf("the service %s: got %v and the events %q, want a refusal to vouch", service, err, *events)
		}
	}

	_ = check("its own recovery", bank, "a", "a1", true)
	_ = check("a copy in its namespace, with a later share", twin, "a", "a2", true, "bank CopyOpened")
	_ = check("another namespace, with a later share", shop, "a", "a2", false, refused...)
	_ = check("nodes that name their own service", shop, "b", "a1", false, refused...)
	if err := owners.Grant(ctx, shop, shop, "a"); err == nil {
		t.Error("got a grant of the API for the owner of another network, want an error")
	}
	_ = check("another namespace", shop, "a", "a1", false, refused...)
	testkit.NoError(t, owners.Grant(ctx, bank, shop, "a"))
	_ = check("a restore of its owner through the API", shop, "a", "a1", true, "bank CopyOpened")

	// After the loss of a cluster, an administrator does what the refusal says.
	err := check("no record", shop, "c", "c1", false, "shop ShareRefused")
	var grant corev1.ConfigMap
	_, command, _ := strings.Cut(err.Error(), "kubectl")
	_, err = fmt.Sscanf(command, " -n %s create configmap %s", &grant.Namespace, &grant.Name)
	testkit.NoError(t, errors.Join(err, s.direct.Create(ctx, &grant)))
	_ = check("allowed by an administrator", shop, "c", "c1", true)
	_ = check("allowed for another namespace", twin, "c", "c1", false, "twin ShareRefused")

	// Networks of 0.2.0 have only their status. That of a copy names the service of its source too.
	old, err := identity.NewMember("service", "", time.Now())
	testkit.NoError(t, err)
	key := model.ServiceKey(old.CertPEM)
	testkit.NoError(t, s.PutStatus(ctx, bank, model.Status{ServiceCertificate: old.CertPEM}))
	testkit.NoError(t, s.PutStatus(ctx, shop, model.Status{ServiceCertificate: old.CertPEM, Inherited: []string{key}}))
	_ = check("paused since 0.2.0", bank, key, "d1", true)
	_ = check("a copy of it in another namespace", shop, key, "d1", false, refused...)
	testkit.NoError(t, s.PutStatus(ctx, bank, model.Status{}))
	deletion := &v1alpha1.Operation{ObjectMeta: metav1.ObjectMeta{Namespace: ours, Name: "gone"}, Spec: v1alpha1.OperationSpec{Network: "gone", Kind: model.KindDelete}}
	testkit.NoError(t, s.client.Create(ctx, deletion))
	deletion.Status.Last = &runtime.RawExtension{Raw: fmt.Appendf(nil, `{"status":{"serviceCertificate":%q}}`, old.CertPEM)}
	testkit.NoError(t, s.client.Status().Update(ctx, deletion))
	_ = check("deleted under 0.2.0", twin, key, "d1", true)
}
