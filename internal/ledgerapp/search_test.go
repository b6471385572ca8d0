package ledgerapp

import (
	"context"
	"math/rand/v2"
	"slices"
	"testing"

	"synod"
	"synod/app"
	"synod/internal/base/keysearch"
	"synod/internal/lab/testkit"
)

// sortedList is an index with one key.
type sortedList struct {
	keysearch.Searcher
	seqnos []synod.SeqNo
}

func (l sortedList) Search(_ context.Context, q keysearch.Query) ([]synod.SeqNo, error) {
	if q.Panicked {
		return nil, nil
	}
	first, _ := slices.BinarySearch(l.seqnos, q.From)
	end, _ := slices.BinarySearch(l.seqnos, q.To+1)
	found := l.seqnos[first:max(first, end)]
	count := min(len(found), q.Limit)
	if q.Last {
		return slices.Clone(found[len(found)-count:]), nil
	}
	return slices.Clone(found[:count]), nil
}

func TestSearchOfLongListsEqualsTheirIntersection(t *testing.T) {
	const length = 4 * searchStep * searchRoundsMax
	random := rand.New(rand.NewPCG(5, 6)) //nolint:gosec // a seeded test
	c := app.NewContext(t.Context(), nil, nil, nil, nil)
	rare := func() bool { return random.IntN(50_000) == 0 }
	for name, test := range map[string]struct {
		has       func(n synod.SeqNo) (a, b bool)
		endsEarly bool
	}{
		"alternating":  {func(n synod.SeqNo) (bool, bool) { return n%2 == 0, n%2 == 1 || rare() }, true},
		"rare first":   {func(synod.SeqNo) (bool, bool) { return rare(), true }, false},
		"rare second":  {func(synod.SeqNo) (bool, bool) { return true, rare() }, false},
		"halves":       {func(n synod.SeqNo) (bool, bool) { return n < length/2+3, n > length/2 }, false},
		"independent":  {func(synod.SeqNo) (bool, bool) { return random.IntN(9) == 0, random.IntN(20) == 0 }, false},
		"one is empty": {func(synod.SeqNo) (bool, bool) { return true, false }, false},
	} {
		var lists [2]sortedList
		var want []synod.SeqNo
		for n := synod.SeqNo(1); n <= length; n++ {
			a, b := test.has(n)
			for i, has := range []bool{a, b} {
				if has {
					lists[i].seqnos = append(lists[i].seqnos, n)
				}
			}
			if a && b {
				want = append(want, n)
			}
		}
		for _, descending := range []bool{false, true} {
			s := search{from: 1, to: length, descending: descending}
			for _, list := range lists {
				a := app.New("test")
				s.lists = append(s.lists, indexed{index: a.IndexKeys("m")})
				a.Indexes()[0].Attach(list)
			}
			const limit = 100
			var got []synod.SeqNo
			endedEarly := false
			for {
				found, resume, err := s.run(c, limit+1)
				testkit.NoError(t, err)
				endedEarly = endedEarly || resume != 0
				if len(found) > limit {
					found, resume = found[:limit], found[limit]
				}
				got = append(got, found...)
				if resume == 0 {
					break
				}
				if descending {
					s.to = resume
				} else {
					s.from = resume
				}
			}
			if descending {
				slices.Reverse(got)
			}
			if !slices.Equal(got, want) || endedEarly != test.endsEarly {
				t.Errorf("%s, descending %t: %d transactions, want %d; ended early: %t", name, descending, len(got), len(want), endedEarly)
			}
		}
	}
}
