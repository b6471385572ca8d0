package recovery_test

import (
	"reflect"
	"slices"
	"testing"

	"synod"
	"synod/internal/base/sha256hex"
	"synod/internal/consortium/recovery"
	"synod/internal/lab/recoveries"
	"synod/internal/lab/testkit/tier"
	"synod/internal/store/founding"
	"synod/internal/store/tables"
)

// The ledger has all that the member saw of the lost service, so its join policy is the newer one.
func TestForkHidesNoBanInTheLedger(t *testing.T) {
	s := recoveries.NewScene(true)
	s.Known.Floors = []recovery.Floor{recovery.NewFloor("X", synod.TxID{View: 3, SeqNo: 15}, "")}
	s.Previous.NotAdmitted = "chip"
	got := kindsOf(s.Review())
	if got != "banned" {
		t.Errorf("got %q, want banned", got)
	}
}

// The host changes an honest offer at random. make hostile-mutants shows which faults the first seeds find.
func TestOnlyAKnownRecoveryIsApprovedUnasked(t *testing.T) {
	approved := 0
	for seed := range tier.Size[uint64](t, "seeds", 400, 20_000) {
		isUnasked, err := recoveries.TryOffer(seed)
		if err != nil {
			t.Errorf("seed %d: %v", seed, err)
		}
		if isUnasked {
			approved++
		}
	}
	if approved == 0 {
		t.Error("no recovery was approved")
	}
}

func TestEachFieldOfAnOfferIsChanged(t *testing.T) {
	changed := recoveries.ChangedFields()
	for _, part := range []any{recovery.Offer{}, founding.Answer{}, tables.Founding{}, founding.Statement{}, founding.Previous{}, founding.Digests{}} {
		for field := range reflect.TypeOf(part).Fields() {
			name := reflect.TypeOf(part).Name() + "." + field.Name
			if field.IsExported() && !slices.Contains(changed, name) {
				t.Errorf("the property test leaves %s as it is: add a change to internal/lab/recoveries/property.go", name)
			}
		}
	}
}

// The removed node has the secret of the first voter's anchor, so its host can make a link to a secret of its own.
func TestRemovedNodeCannotChooseTheSecret(t *testing.T) {
	s := recoveries.NewScene(true)
	s.Seen.Anchor.Link = sha256hex.Sum([]byte("seen"))
	s.Seen.Votes = []recovery.Vote{*recovery.VoteFor("p", []byte(`{"actions":[{"name":"remove_node"}]}`), nil)}
	s.Tables.Shares, s.Previous.Links = "forged", []tables.Bytes{[]byte("forged"), []byte("seen")}
	if outcome(s.Review(), recovery.Consent{}) == "-" {
		t.Error("the review approves, although nothing shows that the removal's rekey is the service's")
	}
}
