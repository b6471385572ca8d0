package entries

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"

	"synod/internal/lab/testkit"
)

// FuzzAlteredExport alters a complete export. If it still verifies, another parser finds the same entries and manifests in it.
func FuzzAlteredExport(f *testing.F) {
	n := newNotary(f)
	honest := strings.Join(n.export("salt", 2, 2), "")
	want := testkit.Must(exportContents(honest))
	f.Add(uint16(0), uint8(0), []byte{})
	f.Add(uint16(0), uint8(0), []byte("\ufeff\r\n"))
	f.Add(uint16(1), uint8(0), []byte(`"Contents":"other",`))
	f.Add(uint16(1), uint8(0), []byte(`"state":"Ready",`))
	f.Add(uint16(700), uint8(1), []byte("1"))
	f.Fuzz(func(t *testing.T, at uint16, cut uint8, insert []byte) {
		altered := string(testkit.Splice([]byte(honest), at, cut, insert))
		v, err := n.verify(t, altered)
		if err != nil {
			if altered == honest {
				t.Fatal(err)
			}
			return
		}
		got, err := exportContents(altered)
		if err != nil || v.Complete == nil || !reflect.DeepEqual(got, want) {
			t.Errorf("it verifies (%v): %s", err, altered)
		}
	})
}

// exportContents returns the lines of an export as encoding/json reads them, without their receipts.
func exportContents(export string) (lines []map[string]any, _ error) {
	for in := json.NewDecoder(strings.NewReader(strings.ReplaceAll(export, "\ufeff", ""))); in.More(); {
		var line map[string]any
		err := in.Decode(&line)
		if err != nil {
			return nil, err
		}
		delete(line, "receipt")
		lines = append(lines, line)
	}
	return lines, nil
}
