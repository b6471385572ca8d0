package synod

import "testing"

func TestCompareGoesByTheViewFirst(t *testing.T) {
	ascending := []TxID{{}, {View: 2, SeqNo: 9}, {View: 2, SeqNo: 1 << 63}, {View: 3, SeqNo: 1}, {View: 1 << 63, SeqNo: 1}}
	for i, a := range ascending {
		for j, b := range ascending {
			got, want := a.Compare(b), min(max(i-j, -1), 1)
			if got != want {
				t.Errorf("%s compared with %s is %d, want %d", a, b, got, want)
			}
		}
	}
}
