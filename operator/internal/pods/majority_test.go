package pods

import (
	"errors"
	"testing"
	"testing/synctest"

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
