package state

import (
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"synod"
	"synod/internal/store/founding"
)

var anchoredKey = strings.Repeat("a", 64)

func TestAnchorFileOfVersion1(t *testing.T) {
	file := filepath.Join(t.TempDir(), "anchor.json")
	const text = `{"version":1,"service_key":"aa","statement":"bb","since":1,"committed":"2.17","hardware":true,"tables":{"users":"cc"}}`
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	want := founding.Anchor{
		Version: 1, ServiceKey: "aa", Statement: "bb", Since: 1, Committed: synod.TxID{View: 2, SeqNo: 17}, Hardware: true, Tables: founding.Digests{Users: "cc"},
	}
	if got, err := readAnchorFile(file); err != nil || !reflect.DeepEqual(*got.Anchor, want) {
		t.Errorf("got %+v, %v, want %+v", got, err, want)
	}
}

func TestUnsavedAnchorSaysWhatToDo(t *testing.T) {
	file := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	d := In(file)
	got := NotSaved(d.SaveAnchor(t.Context(), &founding.Anchor{Version: founding.AnchorVersion, ServiceKey: anchoredKey}, nil))
	if want := "set XDG_STATE_HOME"; !strings.Contains(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestSavedAnchorNeverGoesBack(t *testing.T) {
	dir := t.TempDir()
	d := In(dir)
	resumedAfter := func(seqno synod.SeqNo) *founding.Statement {
		return &founding.Statement{Previous: &founding.Previous{Last: synod.TxID{View: 2, SeqNo: seqno}, ViewStarts: []synod.SeqNo{1, 1}, Statements: []string{"first"}}}
	}
	for _, c := range []struct {
		name, statement string
		current         *founding.Statement
		seen, want      synod.SeqNo
		refused         bool
	}{
		{"the first", "first", nil, 10, 10, false},
		{"a later one", "first", nil, 20, 20, false},
		{"from a node that is behind", "first", nil, 15, 20, false},
		{"without the statement", "", nil, 30, 20, true},
		{"a resume of a cut ledger", "second", resumedAfter(15), 30, 20, true},
		{"a resume of the whole ledger", "second", resumedAfter(20), 30, 30, false},
	} {
		a := &founding.Anchor{Version: founding.AnchorVersion, ServiceKey: anchoredKey, Statement: c.statement, Committed: synod.TxID{View: 2, SeqNo: c.seen}}
		refusal := d.SaveAnchor(t.Context(), a, c.current)
		got, err := d.Anchor(anchoredKey)
		if err != nil || got.Committed.SeqNo != c.want || (refusal != nil) != c.refused {
			t.Fatalf("%s: got %+v, %v and refusal %v, want entry %d", c.name, got, err, refusal, c.want)
		}
	}
}
