package entries

import (
	"fmt"
	"slices"
	"strings"
	"testing"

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

func TestEqualLinesOfAnotherUserAreNeverSkipped(t *testing.T) {
	for _, release := range []string{"this", "0.6.0"} {
		for _, o := range []ImportOptions{{}, {Source: "log"}, {Source: "log", Overlap: OverlapKeep}} {
			m := newMockLedger(t)
			if release == "0.6.0" {
				m.writers = nil
			}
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
	m := newMockLedger(t)
	ann, bob := m.user("ann").in("c"), m.user("bob").in("c")
	testkit.NoError(t, ann.importText(ImportOptions{}, "started\ndone\n"))
	testkit.NoError(t, bob.importText(ImportOptions{}, "other\ndone\n"))
	err := bob.importText(ImportOptions{}, "started\ndone\n")
	if !strings.Contains(fmt.Sprint(err), "from another user") {
		t.Errorf("got %v, want a refusal", err)
	}
}
