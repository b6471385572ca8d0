package portal

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
)

// TestTailContinuesAfterRotation goes on in a log that was emptied after it had been read.
func TestTailContinuesAfterRotation(t *testing.T) {
	name := filepath.Join(t.TempDir(), "0.log")
	var at int64
	for _, tt := range []struct {
		text string
		want []string
	}{
		{"one\ntwo\nhalf", []string{"one", "two"}},
		{"one\ntwo\nhalf a line\n", []string{"half a line"}},
		{"one\ntwo\nhalf a line\n", []string{}},
		{"new\n", []string{"new"}},
		{"", []string{}},
		{"a\nb\n", []string{"a", "b"}},
	} {
		if err := os.WriteFile(name, []byte(tt.text), 0o600); err != nil {
			t.Fatal(err)
		}
		out, err := tail(name, at)
		if err != nil || !slices.Equal(out.Lines, tt.want) {
			t.Errorf("%q after %d: %q, %v", tt.text, at, out.Lines, err)
		}
		at = out.Size
	}
}
