package manifest

import (
	"encoding/json"
	"reflect"
	"testing"

	"synod"
	"synod/internal/lab/testkit"
)

// FuzzParseLine wants that encoding/json, which stands for other parsers, reads each accepted line in the same way.
func FuzzParseLine(f *testing.F) {
	m := Manifest{First: 5, Last: synod.TxID{View: 2, SeqNo: 7}, End: synod.TxID{View: 2, SeqNo: 9}, Entries: 2, Digest: "00", Previous: "11", Salt: "22"}
	m.Query.Tag = "t"
	f.Add(testkit.Must(json.Marshal(Line{Manifest: m, Receipt: json.RawMessage(`{"cert":""}`), TransactionID: "2.10"})))
	f.Fuzz(func(t *testing.T, text []byte) {
		got, err := ParseLine(text)
		if err != nil {
			return
		}
		var want Line
		err = json.Unmarshal(text, &want)
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("got %+v, and encoding/json %+v (%v)", got, want, err)
		}
	})
}
