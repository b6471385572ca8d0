package logapp

import (
	"slices"
	"strings"
	"testing"

	"synod"
	"synod/app"
)

func TestPagesOfLargeRecordsFitTheCache(t *testing.T) {
	const fit = 20
	msg, reads := strings.Repeat("x", 100<<10), 0
	read := func(part []synod.SeqNo) (entries []rangeEntry, err error) {
		if len(part) > fit {
			return nil, app.ErrTooLarge
		}
		if reads++; reads == 3 {
			return nil, app.ErrNotYet
		}
		for _, seqno := range part {
			entries = append(entries, rangeEntry{SeqNo: seqno, Msg: msg})
		}
		return entries, nil
	}
	var got, want []synod.SeqNo
	for seqno := range synod.SeqNo(1000) {
		want = append(want, seqno)
	}
	for rest := want; len(rest) > 0; {
		entries, n, err := fill(rest, read)
		if err != nil || n == 0 || n > pageBytes/len(msg)+fit {
			t.Fatalf("got %d transactions and %v, want a page of about %d bytes at most", n, err, pageBytes)
		}
		for _, e := range entries {
			got = append(got, e.SeqNo)
		}
		rest = rest[n:]
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %d entries, want all %d in order", len(got), len(want))
	}
}
