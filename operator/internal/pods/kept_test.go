package pods

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"synod"
	"synod/internal/lab/testkit"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/driver"
	"synod/operator/api/v1alpha1"
)

// wantDisks checks the names of all disks, after a call with the result err.
func (b *bench) wantDisks(err error, want string) {
	b.t.Helper()
	var claims corev1.PersistentVolumeClaimList
	err = errors.Join(err, b.List(b.t.Context(), &claims))
	var got []string
	for _, c := range claims.Items {
		got = append(got, c.Name)
	}
	if err != nil || strings.Join(got, " ") != want {
		b.t.Errorf("got the disks %v and %v, want %s", got, err, want)
	}
}

// wantKept checks the reason and the end of the message of the condition DisksKept.
func (b *bench) wantKept(startedEmpty bool, reason, end string) {
	b.t.Helper()
	got, message, err := b.KeptDisks(b.t.Context(), "money/bank", startedEmpty)
	if err != nil || got != reason || !strings.HasSuffix(message, end) {
		b.t.Errorf("got %q, %q and %v, want %q and a message that ends with %q", got, message, err, reason, end)
	}
}

func retainedDisk(name, unread string) client.Object {
	c := &corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{
		Namespace: "money", Name: name, Labels: map[string]string{v1alpha1.LabelNetwork: "bank", v1alpha1.LabelRetained: "true"},
	}}
	if unread != "" {
		c.Labels[v1alpha1.LabelUnread] = unread
	}
	return c
}

func TestDisksThatARecoveryCouldNotReadStay(t *testing.T) {
	b, ctx := newBench(t), t.Context()
	for range 3 {
		b.start(spec(driver.KindJoin))
	}
	for _, name := range []string{"bank-1", "bank-2"} {
		b.pod(name, running("a machine that is gone"))
	}
	for i := range 3 {
		b.wantDisks(b.Stop(ctx, "money/bank", i, true), "bank-0 bank-1 bank-2")
	}
	b.wantKept(true, "", "")
	synctest.Test(t, func(t *testing.T) {
		b.t = t
		b.respond(map[string]string{"bank-0-reach": `{"tip":"2.50"}`})
		if got, err := b.Furthest(t.Context(), "money/bank"); err != nil || got.Ordinal != 0 {
			t.Errorf("got %+v and %v, want the disk of node 0", got, err)
		}
	})
	b.t = t
	b.wantKept(true, model.ReasonNotRead, "The only copy may be on bank-1 bank-2")
	// Neither the end of the recovery removes them, nor a restore in place.
	b.wantDisks(errors.Join(b.Stop(ctx, "money/bank", 0, false), b.Stop(ctx, "money/bank", 1, false),
		b.SetAside(ctx, "money/bank", 2), b.KeepSetAside(ctx, "money/bank")), "bank-1 bank-2")
	if nodes := b.nodes(); len(nodes) != 0 {
		t.Errorf("got the nodes %+v, want none", nodes)
	}
	b.wantKept(true, model.ReasonNotRead, "The only copy may be on bank-1 bank-2")

	n := bank()
	err := b.Client.Get(ctx, client.ObjectKeyFromObject(n), n)
	n.Annotations[v1alpha1.AnnotationDeleted] = "true"
	b.wantDisks(errors.Join(err, b.Update(ctx, n), b.Remove(ctx, "money/bank")), "bank-1 bank-2")
	n.Spec.DeletionPolicy = "Delete"
	b.wantDisks(errors.Join(b.Update(ctx, n), b.Remove(ctx, "money/bank")), "")
}

func TestUnreadDisksCountOnlyIfTheirNetworkHasLeftNoOthers(t *testing.T) {
	for want, disks := range map[string][]client.Object{
		"bank-1": {retainedDisk("bank-1", "1")},
		"bank-4": {retainedDisk("bank-1", "1"), retainedDisk("bank-4", "")},
	} {
		b := newBench(t, disks...)
		synctest.Test(t, func(t *testing.T) {
			b.t = t
			b.respond(map[string]string{map[string]string{"bank-1": "bank-0-reach", "bank-4": "bank-1-reach"}[want]: `{"tip":"4.50","service":"one"}`})
			if got, err := b.Retained(t.Context(), "money/bank", "bank"); err != nil || got.Name != want {
				t.Errorf("got %+v and %v, want %s", got, err, want)
			}
		})
	}
}

func TestNetworkThatStartsEmptyNamesTheEarlierDisksAndLeavesThem(t *testing.T) {
	b := newBench(t, retainedDisk("bank-0", ""), retainedDisk("bank-1", "of the earlier network"))
	b.start(spec(driver.KindStart))
	b.wantKept(true, model.ReasonStartedEmpty, "The only copy may be on bank-0 bank-1")
	b.wantKept(false, "", "")
	b.wantDisks(b.Remove(t.Context(), "money/bank"), "bank-0 bank-1")
}

func TestDamagedDiskStaysAndIsNoPartOfAMajority(t *testing.T) {
	b, ctx := newBench(t), t.Context()
	for i := range 3 {
		b.start(spec(driver.KindJoin))
		if err := b.Stop(ctx, "money/bank", i, true); err != nil {
			t.Fatal(err)
		}
	}
	responses := map[string]string{"bank-0-reach": `{"tip":"2.50","damaged":true}`, "bank-1-reach": `{"tip":"2.50"}`}
	synctest.Test(t, func(t *testing.T) {
		b.t = t
		b.respond(responses)
		if got, err := b.Furthest(t.Context(), "money/bank"); !errors.Is(err, errDisk) {
			t.Errorf("got %+v and %v, want to wait for the third disk", got, err)
		}
	})
	responses["bank-2-reach"] = `{"tip":"2.40"}`
	synctest.Test(t, func(t *testing.T) {
		b.t = t
		b.respond(responses)
		if got, err := b.Furthest(t.Context(), "money/bank"); err != nil || got.Ordinal != 1 {
			t.Errorf("got %+v and %v, want the disk of node 1", got, err)
		}
	})
	b.t = t
	for i := range 3 {
		if err := b.Stop(ctx, "money/bank", i, false); err != nil {
			t.Fatal(err)
		}
	}
	b.wantDisks(nil, "bank-0")
	b.wantKept(true, model.ReasonNotRead, "The only copy may be on bank-0")
}

func TestDisksBeyondTheRecoveredLedgerStay(t *testing.T) {
	b, ctx := newBench(t), t.Context()
	for i := range 3 {
		b.start(spec(driver.KindJoin))
		testkit.NoError(t, b.Stop(ctx, "money/bank", i, true))
	}
	synctest.Test(t, func(t *testing.T) {
		b.t = t
		b.respond(map[string]string{"bank-0-reach": `{"tip":"3.50"}`, "bank-1-reach": `{"tip":"3.40"}`, "bank-2-reach": `{"tip":"2.60"}`})
		testkit.Must(b.Furthest(t.Context(), "money/bank"))
	})
	b.t = t
	testkit.NoError(t, b.KeepBeyond(ctx, "money/bank", synod.TxID{View: 3, SeqNo: 50}))
	b.wantKept(true, "", "")
	testkit.NoError(t, b.KeepBeyond(ctx, "money/bank", synod.TxID{View: 3, SeqNo: 40}))
	for i := range 3 {
		testkit.NoError(t, b.Stop(ctx, "money/bank", i, false))
	}
	b.wantDisks(nil, "bank-0")
	_, message, err := b.KeptDisks(ctx, "money/bank", true)
	if !strings.Contains(message, "continues from 3.40, and bank-0 has signed transactions up to 3.50") {
		t.Errorf("got %q and %v, want the range", message, err)
	}
}

func TestARestoredDiskThatNoRecoveryHasReadStays(t *testing.T) {
	b, ctx := newBench(t), t.Context()
	for range 3 {
		b.start(spec(driver.KindJoin))
	}
	_, all, err := b.disksOf(ctx, "money/bank")
	testkit.NoError(t, err)
	all[1].Ends.Disk = synod.TxID{View: 2, SeqNo: 50}
	for i := range 2 {
		all[i].Claim = "of the original"
		testkit.NoError(t, b.save(ctx, &all[i]))
	}
	for i := range 3 {
		testkit.NoError(t, b.Stop(ctx, "money/bank", i, false))
	}
	b.wantDisks(nil, "bank-0")
	b.wantKept(false, model.ReasonNotRead, "The only copy may be on bank-0")
}

func TestRecoveryAvoidsADiskWithAGapAndKeepsIt(t *testing.T) {
	const withGap = `{"tip":"2.90","first":60,"gap":true,"damaged":true,"missing":41}`
	for other, want := range map[string]int{`{"tip":"2.80","first":1}`: 1, `{"tip":"2.30","first":1}`: 0} {
		b := newBench(t)
		for i := range 2 {
			b.start(spec(driver.KindJoin))
			testkit.NoError(t, b.Stop(t.Context(), "money/bank", i, true))
		}
		synctest.Test(t, func(t *testing.T) {
			b.t = t
			b.respond(map[string]string{"bank-0-reach": withGap, "bank-1-reach": other})
			got := testkit.Must(b.Furthest(t.Context(), "money/bank"))
			if got.Ordinal != want {
				t.Errorf("beside %s: got the disk of node %d, want %d", other, got.Ordinal, want)
			}
		})
		b.t = t
		b.wantDisks(errors.Join(b.Stop(t.Context(), "money/bank", 0, false), b.Stop(t.Context(), "money/bank", 1, false)), "bank-0 bank-1")
	}
}

func TestDisksStayAfterADeletionThatWasBlocked(t *testing.T) {
	b := newBench(t)
	b.start(spec(driver.KindJoin))
	b.bind("bank-0", goes)
	n := bank()
	testkit.NoError(t, b.Client.Get(t.Context(), inMoney("bank"), n))
	n.Annotations[v1alpha1.AnnotationBlocked] = "true"
	n.Annotations[v1alpha1.AnnotationDeleted] = "true"
	n.Spec.DeletionPolicy = v1alpha1.PolicyDeleteNow
	testkit.NoError(t, b.Update(t.Context(), n))
	b.wantDisks(b.Remove(t.Context(), "money/bank"), "bank-0")
	b.wantPolicy("bank-0", stays)
}
