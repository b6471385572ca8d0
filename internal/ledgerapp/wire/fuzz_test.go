package wire

import (
	"encoding/json"
	"reflect"
	"testing"

	"synod/internal/lab/testkit"
)

// FuzzParseRecord wants that encoding/json, which stands for other parsers, reads each accepted line in the same way.
func FuzzParseRecord(f *testing.F) {
	f.Add(testkit.Must(json.Marshal(Record{
		Export: &Origin{Ledger: "00", Query: "--tag t"}, CollectionID: new(DefaultCollection), Contents: new("text <é>"), Tags: []string{"t"},
		Time: "2026-05-01T12:00:00Z", Writer: Fingerprint(nil), Proof: Proof{TransactionID: "2.7", Receipt: json.RawMessage(`{"cert":""}`)},
	})))
	f.Add([]byte(`{"contents":"\ud83d\ude00","metadata":{},"applicationClaims":[{"kind":"LedgerEntry"}],"state":"Ready"}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		got, err := ParseRecord(text)
		if err != nil {
			return
		}
		var want Record
		err = json.Unmarshal(text, &want)
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("got %+v, and encoding/json %+v (%v)", got, want, err)
		}
	})
}
