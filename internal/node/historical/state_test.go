package historical

import (
	"slices"
	"testing"

	"synod/app"
	"synod/internal/store/kv"
)

func TestStateHasRangesInBothDirections(t *testing.T) {
	writes := []kv.Write{{Key: []byte("f")}, {Key: []byte("b")}, {Key: []byte("d")}}
	s := (&state{maps: []kv.MapWrites{{Name: "m", Writes: writes}}}).finish(nil).shown
	for _, c := range []struct {
		from, to []byte
		want     string
	}{
		{nil, nil, "bdf"},
		{[]byte("b"), []byte("f"), "bd"},
		{[]byte("c"), []byte("g"), "df"},
		{[]byte("f"), []byte("b"), ""},
		{nil, []byte{}, ""},
	} {
		var got []byte
		collect := func(key, _ []byte) bool {
			got = append(got, key...)
			return true
		}
		if err := app.RangeReverse(s, "m", c.from, c.to, collect); err != nil {
			t.Fatal(err)
		}
		slices.Reverse(got)
		s.Range("m", c.from, c.to, collect)
		if string(got) != c.want+c.want {
			t.Errorf("%q to %q: got %q, want %q twice", c.from, c.to, got, c.want)
		}
	}
}
