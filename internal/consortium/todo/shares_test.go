package todo

import (
	"testing"

	"synod/internal/consortium/tally"
)

func TestAMinorityDoesNotTakeTheOperatorsShare(t *testing.T) {
	kinds := map[rune]tally.Member{
		'h': {Active: true, HasEncryptionKey: true},
		'k': {Active: true},
		'j': {HasEncryptionKey: true},
		'i': {},
	}
	for members, want := range map[string]bool{"": false, "k": false, "j": false, "h": true, "hi": true, "hk": false, "hj": false, "hkk": false, "hjj": false, "hhk": true} {
		all := []tally.Member{{Active: true, HasEncryptionKey: true, Data: []byte(`{"is_operator":true}`)}}
		for _, kind := range members {
			all = append(all, kinds[kind])
		}
		h := HandoverOf(all)
		if h.Ready != want || len(h.Operators) != 1 {
			t.Errorf("%q: got %+v, want one operator, and Ready to be %t", members, h, want)
		}
	}
}
