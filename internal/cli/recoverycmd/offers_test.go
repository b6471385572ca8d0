package recoverycmd

import (
	"slices"
	"testing"

	"synod"
	"synod/internal/member/seats"
)

func TestATieOfOffersNamesTheKeepersChoice(t *testing.T) {
	offer := func(key string, last synod.SeqNo) seatOffer {
		return seatOffer{Key: key, Status: "Recovering", ledger: seats.Ledger{Key: seats.LostKey, Last: synod.TxID{View: 2, SeqNo: last}}}
	}
	for _, c := range []struct {
		rows []seatOffer
		want []string
	}{
		{[]seatOffer{offer("c", 9), offer("b", 9), offer("a", 8)}, []string{"Recovering, longest", "Recovering, longest, keepers' choice", "Recovering"}},
		{[]seatOffer{offer("b", 9), {Status: noOffer}, offer("a", 8)}, []string{"Recovering, longest", noOffer, "Recovering"}},
	} {
		markLongest(c.rows)
		var got []string
		for _, row := range c.rows {
			got = append(got, row.cells()[3])
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}
