package state

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"synod/internal/lab/promises"
	"synod/internal/lab/testkit"
)

// TestPromisedTrustedStateKeepsItsFacts reads what Carol has seen of a service before and after a recovery;
// see the README of the release's files.
func TestPromisedTrustedStateKeepsItsFacts(t *testing.T) {
	promises.Stored(t)
	for _, version := range promises.Since("0.5.0") {
		t.Run(version, func(t *testing.T) {
			release := "../../cli/testdata/release-" + version + "/consortium/"
			d := In(t.TempDir())
			check(t, os.CopyFS(d.Path("seen"), os.DirFS(release+"carol/synod/seen")))
			for _, file := range d.jsonFiles("seen") {
				key := strings.TrimSuffix(filepath.Base(file), ".json")
				promises.Whole(t, key, testkit.Must(os.ReadFile(file)), testkit.Must(d.memory(key)))
			}

			key := func(name string) string {
				return testkit.Must(keyOf(testkit.Must(os.ReadFile(release + "seat/nodes/2/" + name))))
			}
			recovered := key("service_cert.pem")
			before := testkit.Must(d.Seen(key("previous_cert.pem")))
			if before.ReplacedBy != recovered {
				t.Errorf("got the successor %q, want %q", before.ReplacedBy, recovered)
			}
			after := testkit.Must(d.Seen(recovered))
			if after.Committed.SeqNo <= before.Committed.SeqNo {
				t.Errorf("got transaction %s, want one after %s", after.Committed, before.Committed)
			}
			var undecided []string
			for _, v := range after.Votes {
				undecided = append(undecided, v.Actions...)
			}
			if !slices.Equal(undecided, []string{"remove_user"}) {
				t.Errorf("got undecided votes for %q, want one for remove_user", undecided)
			}
		})
	}
}
