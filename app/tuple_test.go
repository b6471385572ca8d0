package app_test

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"math"
	"os"
	"strconv"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"synod"
	"synod/app"
	"synod/internal/lab/testkit"
)

func TestTuplesHaveTheBytesOfFoundationDB(t *testing.T) {
	var vectors struct {
		Ascending []struct {
			Parts []struct {
				Text, Bytes, Number *string
				Bool                bool
			}
			Hex string
		}
	}
	err := json.Unmarshal(testkit.Must(os.ReadFile("testdata/tuples.json")), &vectors)
	if err != nil || len(vectors.Ascending) == 0 {
		t.Fatalf("no vectors: %v", err)
	}
	for _, v := range vectors.Ascending {
		tuple := app.Tuple{}
		for _, p := range v.Parts {
			switch {
			case p.Text != nil:
				tuple = append(tuple, *p.Text)
			case p.Bytes != nil:
				tuple = append(tuple, testkit.Must(hex.DecodeString(*p.Bytes)))
			case p.Number != nil:
				tuple = append(tuple, testkit.Must(strconv.ParseFloat(*p.Number, 64)))
			default:
				tuple = append(tuple, p.Bool)
			}
		}
		key := testkit.Must(app.TupleCodec().Encode(tuple))
		if hex.EncodeToString(key) != v.Hex {
			t.Errorf("%#v: got %x, want %s", tuple, key, v.Hex)
		}
		if diff := cmp.Diff(tuple, testkit.Must(app.TupleCodec().Decode(key))); diff != "" {
			t.Error(diff)
		}
	}
}

func TestEqualNumbersAreOneKey(t *testing.T) {
	encode := app.TupleCodec().Encode
	got := testkit.Must(encode(app.Tuple{math.Copysign(0, -1), int8(-3), synod.SeqNo(1 << 53), float32(0.5)}))
	want := testkit.Must(encode(app.Tuple{0.0, -3.0, float64(1 << 53), 0.5}))
	if !bytes.Equal(got, want) {
		t.Errorf("got %x, want %x", got, want)
	}
}

func TestTuplesRefuseWhatTheyCannotHold(t *testing.T) {
	for _, part := range []any{
		nil, math.NaN(), "\xff", "\xed\xa0\x80", int64(1<<53 + 1), int64(-1<<53 - 1), uint64(1<<53 + 1), time.Time{}, app.Tuple{1}, new(1),
	} {
		if key, err := app.TupleCodec().Encode(app.Tuple{"a", part}); err == nil {
			t.Errorf("%#v became %x", part, key)
		}
	}
}

// FuzzTuple wants each key that decodes to encode to the same bytes.
func FuzzTuple(f *testing.F) {
	for _, seed := range []string{"", "00", "01", "0100ff", "02ff00", "1501", "2180", "217fffffffffffffff", "21fff8000000000000", "210007ffffffffffff", "0200ff0027"} {
		f.Add(testkit.Must(hex.DecodeString(seed)))
	}
	f.Fuzz(func(t *testing.T, key []byte) {
		tuple, err := app.TupleCodec().Decode(key)
		if err != nil {
			return
		}
		again, err := app.TupleCodec().Encode(tuple)
		if err != nil || !bytes.Equal(again, key) {
			t.Errorf("%x decodes as %#v, which encodes as %x (%v)", key, tuple, again, err)
		}
	})
}
