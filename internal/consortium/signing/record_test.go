package signing

import (
	"os"
	"path/filepath"
	"testing"

	"synod/internal/lab/testkit"
)

func TestValidRecordVouchesForNoChangedOne(t *testing.T) {
	files := testkit.Must(filepath.Glob(testkit.Repo("internal/cli/testdata/release-0.4.0/state/synod/records/*.json")))
	text := testkit.Must(os.ReadFile(files[0]))
	for name, change := range map[string]func(*Record){
		"root":        func(r *Record) { r.Root.Root[0] ^= 1 },
		"transaction": func(r *Record) { r.Root.TxID.SeqNo++ },
		"floor":       func(r *Record) { r.Consortium.Floor.Root[0] ^= 1 },
		"signature":   func(r *Record) { r.Consortium.Floor.Signature[len(r.Consortium.Floor.Signature)-1] ^= 1 },
		"floor's ID":  func(r *Record) { r.Consortium.Floor.TxID.SeqNo++ },
		"member":      func(r *Record) { r.Consortium.Members[0].Key = "" },
		"threshold":   func(r *Record) { r.Consortium.Threshold = 0 },
	} {
		all := testkit.Must(ParseRecords(text))
		change(all.Services[0])
		changed := testkit.Must(all.Encode())
		for range 2 { // nor may a refused record pass the second time
			_, err := ParseRecords(changed)
			if err == nil {
				t.Errorf("a record with another %s has passed", name)
			}
		}
	}
}
