package pods

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"synod/internal/managed/provision/driver"
)

func TestRecoveryNeedsTheDisksOfAMajorityOfVoters(t *testing.T) {
	const tip = `{"tip":"2.50"}`
	for name, c := range map[string]struct {
		responses map[string]string // the other disks are slow to attach, and not lost
		want      error
	}{
		"one voter and all readers": {map[string]string{"bank-2-reach": tip, "bank-3-reach": tip, "bank-4-reach": tip}, errDisk},
		"two voters and no reader":  {map[string]string{"bank-1-reach": tip, "bank-2-reach": tip}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBench(t)
			for i := range 5 {
				s := spec(driver.KindJoin)
				s.Join.Reader = i >= 3
				b.start(s)
			}
			synctest.Test(t, func(t *testing.T) {
				b.t = t
				b.respond(c.responses)
				if got, err := b.Furthest(t.Context(), "money/bank"); !errors.Is(err, c.want) {
					t.Errorf("got disk %d and %v, want %v", got.Ordinal, err, c.want)
				}
			})
		})
	}
}

func TestCheckOfDisksNeedsEachEndedNodesLedger(t *testing.T) {
	const tip = `{"tip":"2.50"}`
	for name, second := range map[string]string{"whole": tip, "damaged": `{"tip":"2.50","damaged":true}`, "empty": `{}`} {
		t.Run(name, func(t *testing.T) {
			b := newBench(t)
			for range 3 {
				b.start(spec(driver.KindJoin))
			}
			synctest.Test(t, func(t *testing.T) {
				b.t = t
				b.respond(map[string]string{"bank-0-reach": tip, "bank-1-reach": second})
				err := b.CheckDisks(t.Context(), "money/bank", []int{0, 1})
				if (err == nil) != (second == tip) {
					t.Errorf("got %v, want only whole ledgers to pass", err)
				}
			})
		})
	}
}

func TestDiskIsReadAsLongAsItsPodAdvances(t *testing.T) {
	const works = 2 * reachMax
	b := newBench(t)
	b.start(spec(driver.KindJoin))
	if err := b.Create(t.Context(), &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "money", Name: "bank-0-reach"}}); err != nil {
		t.Fatal(err)
	}
	b.pod("bank-0-reach", running("m0"))
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		b.t, b.o.Logs = t, func(context.Context, *corev1.Pod) ([]byte, error) {
			return fmt.Appendf(nil, "Progress: finding the service: 1.0 MB (%d/0)", min(time.Since(began), works).Milliseconds()), nil
		}
		_, err := b.Furthest(t.Context(), "money/bank")
		if took := time.Since(began).Truncate(time.Minute); !errors.Is(err, errDisk) || took != works+reachMax {
			t.Errorf("got %v after %v, want errDisk after %v", err, took, works+reachMax)
		}
	})
}
