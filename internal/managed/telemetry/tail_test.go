package telemetry

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func logged(head, text string) string {
	return "2026-11-27T11:43:42.744553Z        100 " + head + " file.go:1 | " + text + "\n"
}

// TestFilterFindsOldLines hides lines behind ten times as much as one read takes, in rotated files.
func TestFilterFindsOldLines(t *testing.T) {
	name := filepath.Join(t.TempDir(), "0.log")
	noise := strings.Repeat(logged("[info ]", "[app] "+strings.Repeat("x", 1000)), 4*readMax/1000)
	newest := logged("[info ][app]", "third") + noise
	for suffix, text := range map[string]string{
		".2": logged("[fail ][app]", "first") + noise,
		".1": noise + logged("[info ][app]", "second"),
		"":   newest,
	} {
		if err := os.WriteFile(name+suffix, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	expect := func(q Query, want ...string) Cursor {
		t.Helper()
		lines, next, err := Read(map[int]string{0: name, 1: name + "-missing"}, q)
		var got []string
		for _, l := range lines {
			got = append(got, l.Text)
		}
		if err != nil || !slices.Equal(got, want) {
			t.Errorf("%+v: got %.20q, %v, want %q", q, got, err, want)
		}
		return next
	}
	expect(Query{Tag: "app", Limit: 2}, "second", "third")
	expect(Query{Level: "fail"}, "first")
	expect(Query{Contains: "SECOND"}, "second")
	expect(Query{Tag: "gov"})
	next := expect(Query{Tag: "app"}, "first", "second", "third")
	if err := os.WriteFile(name, []byte(newest+logged("[info ][app]", "fourth")), 0o600); err != nil {
		t.Fatal(err)
	}
	expect(Query{Tag: "app", After: next}, "fourth")
}

func TestExceptionsAreMarked(t *testing.T) {
	name := filepath.Join(t.TempDir(), "0.log")
	for text, want := range map[string]bool{
		logged("[info ][app]", "Uncaught exception in GET /a: TypeError at a.js:3"): true,
		logged("[fail ][app]", `Error: no funds:     at pay (/a.js:3:9)\n`):         true,
		logged("[fail ][app]", "17: <no trace>"):                                    true,
		logged("[fail ]", "the application panicked at=app.go:7"):                   true,
		logged("[fail ][app]", "payment refused: at most 5"):                        false,
		logged("[info ][app]", "no Uncaught exception in sight"):                    false,
	} {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		lines, _, err := Read(map[int]string{0: name}, Query{Tag: "app"})
		if err != nil || len(lines) != 1 || lines[0].Exception != want {
			t.Errorf("%q: got %+v, %v, want one line with exception %v", text, lines, err, want)
		}
	}
}
