package entries

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"synod/internal/base/hint"
	"synod/internal/lab/testkit"
	"synod/internal/ledgerapp/wire"
)

// addOwn gives the user more entries than the usual search covers.
func (u *mockUser) addOwn() {
	const linesInPack = 4000
	var pack wire.Pack
	for range linesInPack {
		pack.Add([]byte("x"))
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	for range LookbackDefault/linesInPack + 1 {
		u.entries = append(u.entries, wire.Entry{CollectionID: u.collection, Writer: u.name, Contents: string(pack.Contents())})
	}
}

var releases = []string{"this release", "sources of 0.6.0", "a node of 0.6.0"}

func newMockLedgerOf(t *testing.T, release string) *mockLedger {
	m := newMockLedger(t)
	if release != "this release" {
		m.writers = nil
	}
	if release == "a node of 0.6.0" {
		m.seqNos = nil
	}
	return m
}

func TestEqualLinesOfAnotherUserAreNeverSkipped(t *testing.T) {
	for _, release := range releases {
		for _, o := range []ImportOptions{{}, {Source: "log"}, {Source: "log", Overlap: OverlapKeep}} {
			m := newMockLedgerOf(t, release)
			ann, bob := m.user("ann").in("c"), m.user("bob").in("c")
			testkit.NoError(t, ann.importText(o, "started\ndone\n"))
			bob.addOwn()
			for _, text := range []string{"started\ndone\n", "started\ndone\nmore\n"} {
				err := bob.importText(o, text)
				if !strings.Contains(fmt.Sprint(err), "from another user") || !strings.Contains(hint.Of(err), "--earlier-user ann") {
					t.Errorf("ledger of %s, %+v, %q: got %v, want a refusal", release, o, text, err)
				}
			}
			testkit.NoError(t, ann.importText(o, "started\ndone\n"))

			renewed := m.user("renewed").in("c")
			renewed.ledger.EarlierIDs = []string{"ann"}
			testkit.NoError(t, renewed.importText(o, "started\ndone\nmore\n"))
			got, _ := renewed.stored()
			if !slices.Equal(got, []string{"more"}) {
				t.Errorf("ledger of %s, %+v: the renewed user has stored %q, want only the new line", release, o, got)
			}
		}
	}
}

func TestOwnEqualLineDoesNotHideAnotherUser(t *testing.T) {
	for _, release := range releases {
		m := newMockLedgerOf(t, release)
		ann, bob := m.user("ann").in("c"), m.user("bob").in("c")
		testkit.NoError(t, ann.importText(ImportOptions{}, "started\ndone\n"))
		bob.addOwn()
		testkit.NoError(t, bob.importText(ImportOptions{Overlap: OverlapAppend}, "other\ndone\n"))
		err := bob.importText(ImportOptions{}, "started\ndone\n")
		if !strings.Contains(fmt.Sprint(err), "another user") {
			t.Errorf("%s: got %v, want a refusal", release, err)
		}
		if release == "a node of 0.6.0" {
			ann.ledger.EarlierIDs = []string{"ann"}
		}
		testkit.NoError(t, ann.importText(ImportOptions{}, "started\ndone\n"))
	}
}

func TestOwnEqualLineDoesNotHideAnotherUserFromAPipe(t *testing.T) {
	m := newMockLedger(t)
	ann, bob := m.user("ann").in("c"), m.user("bob").in("c")
	testkit.NoError(t, ann.importText(ImportOptions{}, "started\nwork\ndone\n"))
	testkit.NoError(t, bob.importText(ImportOptions{Overlap: OverlapAppend}, "other\ndone\n"))
	_, err := bob.ledger.Follow(t.Context(), "pipe", strings.NewReader("work\ndone\nmore\n"), bob.options(ImportOptions{}))
	if !strings.Contains(fmt.Sprint(err), "from another user") {
		t.Errorf("got %v, want a refusal", err)
	}
}

func TestImportWhoseWriterIsGoneNeedsTheUsersWord(t *testing.T) {
	m := newMockLedgerOf(t, "sources of 0.6.0")
	ann := m.user("ann").in("c")
	testkit.NoError(t, ann.importText(ImportOptions{}, "started\ndone\n"))
	m.mu.Lock()
	m.horizon = len(m.entries)
	m.mu.Unlock()
	err := ann.importText(ImportOptions{}, "started\ndone\nmore\n")
	if !strings.Contains(hint.Of(err), "--earlier-user ann") {
		t.Errorf("got %v, want a refusal", err)
	}
	ann.ledger.EarlierIDs = []string{"ann"}
	testkit.NoError(t, ann.importText(ImportOptions{}, "started\ndone\nmore\n"))
	got, _ := ann.stored()
	if !slices.Equal(got, []string{"started", "done", "more"}) {
		t.Errorf("got %q, want each line once", got)
	}
}

func TestLinesThatAnotherUserWritesMeanwhileAreNotTakenForOwn(t *testing.T) {
	const text = "who,paid\nann,5\nbob,7\n"
	for _, own := range []string{text, text + "cy,9\n"} {
		for _, first := range []string{"ann", "bob"} {
			m := newMockLedger(t)
			other, bob := m.user(first).in("c"), m.user("bob").in("c")
			// The preview comes after all checks, and before the first write.
			meanwhile := func(string, []string) error { return other.importText(ImportOptions{Format: FormatCSV}, text) }
			err := bob.importText(ImportOptions{Format: FormatCSV, Preview: meanwhile}, own)
			if (first == "bob" && err != nil) || (first == "ann" && !strings.Contains(fmt.Sprint(err), "from another user")) {
				t.Errorf("%q after %s: got %v, want a refusal only after another user", own, first, err)
			}
		}
	}
}

func TestOneSearchFindsTheWriterOfAllFilesOfAnEarlierRelease(t *testing.T) {
	const count = 20
	for _, release := range releases {
		m := newMockLedgerOf(t, release)
		u := m.user("ann").in("c")
		var files []ImportFile
		for i := range count {
			files = append(files, fileWith(fmt.Sprint("log.", i), fmt.Appendln(nil, "day", i), time.Time{}))
		}
		run := func() { testkit.NoError(t, u.run(ImportOptions{Source: "log", Overlap: OverlapKeep}, 0, files...)) }
		run()
		listed := m.listedBy(run)
		if listed > count {
			t.Errorf("%s: a run without new lines has read %d entries, want at most the collection's %d", release, listed, count)
		}
	}
}
