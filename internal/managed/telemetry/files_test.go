package telemetry

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// putAside does with a log what the driver of processes does, or what others do: they give
// it a new name.
func putAside(t *testing.T, name string, rename bool) {
	t.Helper()
	for i := 3; i > 1; i-- {
		_ = os.Rename(fmt.Sprint(name, ".", i-1), fmt.Sprint(name, ".", i)) // there may be none
	}
	if rename {
		if err := os.Rename(name, name+".1"); err != nil {
			t.Fatal(err)
		}
		return
	}
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(name+".next", text, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Rename(name+".next", name+".1"); err != nil {
		t.Fatal(err)
	}
	if err := os.Truncate(name, 0); err != nil {
		t.Fatal(err)
	}
}

// TestEachLineIsReadOnce follows two logs that grow and are rotated in every order: each line
// is read once, and those of a node in their order.
func TestEachLineIsReadOnce(t *testing.T) {
	for seed := range uint64(15) {
		r := rand.New(rand.NewPCG(seed, 14)) //nolint:gosec // a seeded test
		dir := t.TempDir()
		files := map[int]string{0: filepath.Join(dir, "0.log"), 1: filepath.Join(dir, "1.log")}
		written, read, asides := map[int]int{}, map[int]int{}, map[int]int{}
		at := Cursor{}
		look := func() int {
			var err error
			at, err = ParseCursor(at.String()) // as it is kept
			if err != nil {
				t.Fatal(err)
			}
			lines, next, err := Read(files, Query{After: at, Limit: r.IntN(3) * 7, Bytes: r.IntN(2) * 3000})
			if err != nil {
				t.Fatal(err)
			}
			for _, l := range lines {
				if want := fmt.Sprint("line ", read[l.Node]); !strings.HasPrefix(l.Text, want+" ") {
					t.Fatalf("seed %d: node %d: %.20q, want %s", seed, l.Node, l.Text, want)
				}
				read[l.Node]++
			}
			at = next
			return len(lines)
		}
		for range 200 {
			node := r.IntN(2)
			switch r.IntN(5) {
			case 0, 1:
				var text strings.Builder
				for range r.IntN(40) {
					// All of one second: what tells the files apart is in the lines alone.
					text.WriteString(entry(1, "info", fmt.Sprint("line ", written[node], " ", strings.Repeat("x", r.IntN(300)))))
					written[node]++
				}
				add(t, files[node], text.String())
			case 2:
				if _, err := os.Stat(files[node]); err == nil && asides[node] < 3 {
					putAside(t, files[node], r.IntN(2) == 0)
					asides[node]++
				}
			default:
				if look() == 0 {
					clear(asides) // nobody is behind
				}
			}
		}
		for look() > 0 {
		}
		if read[0] != written[0] || read[1] != written[1] {
			t.Fatalf("seed %d: read %v of %v lines", seed, read, written)
		}
	}
}

// TestLongRotatedLogIsReadToItsEnd: more is left in the file that was rotated than is read at a time,
// and the last line in it has no end.
func TestLongRotatedLogIsReadToItsEnd(t *testing.T) {
	for _, rename := range []bool{true, false} {
		name := filepath.Join(t.TempDir(), "0.log")
		files := map[int]string{0: name}
		add(t, name, entry(1, "info", "line 0"))
		_, at, err := Read(files, Query{After: Cursor{}})
		if err != nil {
			t.Fatal(err)
		}
		old := Cursor{0: {Inode: at[0].Inode, Offset: at[0].Offset}} // as an earlier release kept it
		const count = 4000
		var text strings.Builder
		for i := range count {
			text.WriteString(entry(1, "info", fmt.Sprint("line ", i+1, " ", strings.Repeat("x", 900))))
		}
		add(t, name, text.String()+entry(1, "info", "half")[:40])
		putAside(t, name, rename)
		add(t, name, entry(2, "info", "n"))
		for kind, at := range map[string]Cursor{"": at, "old ": old} {
			var got []Line
			for {
				lines, next, err := Read(files, Query{After: at})
				if err != nil {
					t.Fatal(err)
				}
				if len(lines) == 0 {
					break
				}
				got, at = append(got, lines...), next
			}
			if len(got) != count+2 || !strings.HasPrefix(got[0].Text, "line 1 ") || got[count+1].Text != "n" {
				t.Errorf("renamed %v: %scursor: %d lines of %d", rename, kind, len(got), count+2)
			}
		}
		// The end of the log is still there for who only looks at it.
		if lines, _, err := Read(files, Query{Limit: 3}); err != nil || len(lines) != 3 || lines[2].Text != "n" {
			t.Errorf("the end is %v, %v", texts(lines), err)
		}
	}
}
