package ledgerapp

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"synod"
	"synod/internal/ledgerapp/wire"
)

type missingFile struct{}

func (missingFile) Error() string       { return "a file is missing" }
func (missingFile) NeedsOperator() bool { return true }

// A search may fail only if the entry, or the one before it, could be in the missing file.
func TestSearchForATimeGoesAroundAMissingFile(t *testing.T) {
	t.Parallel()
	random := rand.New(rand.NewPCG(1, 2)) //nolint:gosec // a seeded test
	const length = 20_000
	times := make([]seconds, length+1) // by seqno; 0 for a transaction that is no entry
	now := seconds(1)
	for i := range length {
		now += seconds(random.Uint64N(20) / 18)
		times[i+1] = now * seconds(random.Uint64N(2))
	}
	pick := func() synod.SeqNo { return 1 + synod.SeqNo(random.Uint64N(length)) }
	failures := 0
	for range 2000 {
		from, to := pick(), pick() // of the file; about every second search has none
		since := seconds(1 + random.Uint64N(uint64(now)+3))
		start := []synod.SeqNo{1, pick()}[random.IntN(2)]
		want, before := synod.SeqNo(length+1), start
		for seqno := start; seqno <= length && want > length; seqno++ {
			if times[seqno] >= since {
				want = seqno
			} else if times[seqno] != 0 {
				before = seqno
			}
		}
		reads := 0
		s := &timeSearch{since: since, first: func(low, high synod.SeqNo) (synod.SeqNo, seconds, error) {
			reads++
			for seqno := low; seqno <= high; seqno++ {
				if seqno >= from && seqno <= to {
					return 0, 0, missingFile{}
				}
				if times[seqno] != 0 {
					return seqno, times[seqno], nil
				}
			}
			return 0, 0, nil
		}}
		got, err := s.run(start, length)
		needsFile := from <= to && from <= want && before <= to
		if errors.Is(err, missingFile{}) && needsFile {
			failures++
			continue
		}
		if err != nil || got != want || from > to && reads > 22 {
			t.Fatalf("second %d from %d, without %d to %d: got %d and %v after %d reads, want %d", since, start, from, to, got, err, reads, want)
		}
	}
	if failures == 0 {
		t.Error("no search has needed the missing file")
	}
}

// Ledgers keep the keys that these functions have returned. If this test fails, give the index a new version in New,
// and put that version here with the new digest.
func TestIndexesKeepTheirVersion(t *testing.T) {
	t.Parallel()
	file := metadata{salt: make([]byte, wire.SaltSize), time: 1_800_000_000, previous: 1_800_000_001, fileDigest: make([]byte, 32), writer: "w"}
	samples := map[string][]byte{
		recordsMap:  append(make([]byte, wire.SecretKeySize), "collection\x00tag\x00other"...),
		metadataMap: file.encode(),
		manifestMap: []byte(`{"closed":true,"query":{"until":"2027-01-01T00:00:00Z"}}`),
	}
	var got []string
	for _, ix := range New().Indexes() {
		keys := ix.Keys(onlyKey, samples[ix.Map], false)
		digest := sha256.Sum256(fmt.Appendf(nil, "%q", keys))
		got = append(got, fmt.Sprintf("%s %s: %d keys, %x", ix.Name, ix.Version, len(keys), digest[:6]))
	}
	want := []string{"entries 1: 6 keys, 06422afeff59", "metadata 1: 4 keys, 804b3eb6a381", "manifests 1: 15 keys, 94ce4a50c463"}
	if !slices.Equal(got, want) {
		t.Errorf("got %#v, want %#v", got, want)
	}
}
