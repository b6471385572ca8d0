package main

import (
	"strings"
	"testing"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/kubernetes/fake"
	"k8s.io/client-go/tools/leaderelection/resourcelock"
)

// newOperator returns an operator in a namespace, with its networks in others, and the time that it reads.
func newOperator(t *testing.T, cluster kubernetes.Interface, now *time.Time, namespace string, namespaces ...string) *alone {
	t.Helper()
	a, err := newAlone(cluster, namespace, namespaces)
	if err != nil {
		t.Fatal(err)
	}
	binding := &rbacv1.ClusterRoleBinding{
		ObjectMeta: metav1.ObjectMeta{Name: namespace, Labels: map[string]string{"app.kubernetes.io/name": "synod", "app.kubernetes.io/component": "operator"}},
		Subjects:   []rbacv1.Subject{{Kind: rbacv1.ServiceAccountKind, Name: "synod-operator", Namespace: namespace}},
	}
	if _, err := cluster.RbacV1().ClusterRoleBindings().Create(t.Context(), binding, metav1.CreateOptions{}); err != nil && !apierrors.IsAlreadyExists(err) {
		t.Fatal(err)
	}
	a.now = func() time.Time { return *now }
	return a
}

// recordAt returns the record of a holder who took the lease at one time and renews it at another.
func recordAt(acquired, renewed time.Time) resourcelock.LeaderElectionRecord {
	return resourcelock.LeaderElectionRecord{HolderIdentity: "x", LeaseDurationSeconds: 15, AcquireTime: metav1.NewTime(acquired), RenewTime: metav1.NewTime(renewed)}
}

// The lease says in which namespaces an operator works now, whatever it was told before.
func TestLeaseNamesTheCurrentNamespaces(t *testing.T) {
	for _, c := range []struct {
		name          string
		before, after []string
		free          bool // whether an operator for the namespace shop may work
	}{
		{"to all", []string{"bank"}, nil, false},
		{"to fewer", []string{"bank", "shop"}, []string{"bank"}, true},
		{"from all", nil, []string{"bank"}, true},
		{"to another", []string{"bank"}, []string{"shop"}, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			cluster, now := fake.NewClientset(), time.Now()
			if err := newOperator(t, cluster, &now, "synod", c.before...).Create(t.Context(), recordAt(now, now)); err != nil {
				t.Fatal(err)
			}
			now = now.Add(time.Minute)
			next := newOperator(t, cluster, &now, "synod", c.after...)
			if _, _, err := next.Get(t.Context()); err != nil {
				t.Fatal(err)
			}
			if err := next.Update(t.Context(), recordAt(now, now)); err != nil {
				t.Fatal(err)
			}
			now = now.Add(time.Second)
			if err := newOperator(t, cluster, &now, "other", "shop").Create(t.Context(), recordAt(now, now)); (err == nil) != c.free {
				t.Errorf("an operator for the namespace shop: %v", err)
			}
		})
	}
}

// An operator whose machine slept does not work beside the one that took over.
func TestPausedOperatorYieldsToItsSuccessor(t *testing.T) {
	cluster, now := fake.NewClientset(), time.Now()
	began := now
	first, second := newOperator(t, cluster, &now, "synod"), newOperator(t, cluster, &now, "other")
	if err := first.Create(t.Context(), recordAt(began, now)); err != nil {
		t.Fatal(err)
	}
	for range 10 {
		now = now.Add(2 * time.Second)
		if err := first.Update(t.Context(), recordAt(began, now)); err != nil {
			t.Fatal(err)
		}
	}
	now = now.Add(time.Minute)
	if err := second.Create(t.Context(), recordAt(now, now)); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		now = now.Add(2 * time.Second)
		if err := first.Update(t.Context(), recordAt(began, now)); err == nil {
			t.Error("both work")
		}
	}
	now = now.Add(time.Minute) // the second one has ended
	for range 10 {
		now = now.Add(2 * time.Second)
		if err := first.Update(t.Context(), recordAt(began, now)); err != nil {
			t.Errorf("the first one does not continue: %v", err)
		}
	}
}

// Of two operators for the same networks, the second does not work until the first one has ended.
func TestSecondOperatorWaitsForTheFirst(t *testing.T) {
	cluster, now := fake.NewClientset(), time.Now()
	operator := func(namespace string, namespaces ...string) *alone {
		return newOperator(t, cluster, &now, namespace, namespaces...)
	}
	record := func(holder string) resourcelock.LeaderElectionRecord {
		return resourcelock.LeaderElectionRecord{HolderIdentity: holder, LeaseDurationSeconds: 15, AcquireTime: metav1.NewTime(now), RenewTime: metav1.NewTime(now)}
	}
	first, second, apart := operator("synod", "bank", "shop"), operator("other"), operator("third", "school")
	own := record("first")
	if err := first.Create(t.Context(), own); err != nil {
		t.Fatal(err)
	}
	if err := apart.Create(t.Context(), record("third")); err != nil {
		t.Errorf("an operator for other namespaces: %v", err)
	}
	now = now.Add(time.Second)
	warned := ""
	second.warn = func(why string) { warned += why }
	for range 2 {
		if err := second.Create(t.Context(), record("second")); err == nil || !strings.Contains(err.Error(), "the one in the namespace") || second.ready() == nil {
			t.Errorf("two operators work: %v", err)
		}
	}
	if strings.Count(warned, "remove one of them") != 1 {
		t.Errorf("users read %q, want one warning", warned)
	}
	own.RenewTime = metav1.NewTime(now)
	if err := first.Update(t.Context(), own); err != nil || first.ready() != nil {
		t.Errorf("the first one stops: %v", err)
	}
	now = now.Add(time.Minute)   // both have ended without a word
	reserve := operator("other") // of the same deployment
	why := "it was refused before"
	reserve.other.Store(&why)
	if err := second.Create(t.Context(), record("second")); err != nil || second.ready() != nil {
		t.Errorf("it does not begin: %v", err)
	}
	if _, _, err := reserve.Get(t.Context()); err != nil || reserve.ready() != nil {
		t.Errorf("the one in reserve is not ready: %v, %v", err, reserve.ready())
	}
}

// Otherwise, the installation of a second operator would count as a success.
func TestNotReadyAtFirst(t *testing.T) {
	if a, err := newAlone(fake.NewClientset(), "synod", nil); err != nil || a.ready() == nil {
		t.Errorf("it is ready before it has looked for others (%v)", err)
	}
}

func TestTenantCannotStopTheOperatorWithALease(t *testing.T) {
	now := time.Now()
	record := recordAt(now.Add(-time.Hour), now)
	cluster := fake.NewClientset(&coordinationv1.Lease{
		ObjectMeta: metav1.ObjectMeta{Namespace: "tenant", Name: lease}, Spec: resourcelock.LeaderElectionRecordToLeaseSpec(&record),
	})
	for _, namespaces := range [][]string{nil, {"bank"}} {
		if err := newOperator(t, cluster, &now, "synod", namespaces...).check(t.Context(), recordAt(now, now)); err != nil {
			t.Errorf("the operator for the namespaces %v: got %v, want that it works", namespaces, err)
		}
	}
}
