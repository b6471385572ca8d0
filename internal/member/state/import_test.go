package state

import (
	"errors"
	"os"
	"slices"
	"strings"
	"testing"

	"synod"
	"synod/internal/consortium/recovery"
	"synod/internal/consortium/removal"
	"synod/internal/consortium/servicefile"
	"synod/internal/lab/testkit"
	"synod/internal/store/founding"
)

var laterKey = strings.Repeat("b", 64)

// withBans returns a file with bans of code. An odd turn is a lifted ban.
func withBans(key string, turns map[string]int) *servicefile.File {
	f := servicefile.New(key)
	for value, turn := range turns {
		f.Baseline.Bans = append(f.Baseline.Bans, recovery.Ban{Kind: "snp_measurement", Value: value, Turn: turn})
	}
	return f
}

func wantBans(t *testing.T, d Dir, key, want string) {
	t.Helper()
	b := testkit.Must(d.Baseline(key))
	got := strings.Join(recovery.Names(b.InForce()), " ")
	if got != want {
		t.Errorf("got the bans %q, want %q", got, want)
	}
}

func importing(t *testing.T, d Dir, f *servicefile.File) {
	t.Helper()
	_, err := d.Import(t.Context(), f)
	testkit.NoError(t, err)
}

func TestImportDropsAndLiftsNoBan(t *testing.T) {
	own := map[string]int{"kept": 0, "lifted-there": 0, "lifted-here": 1, "lifted-twice": 1}
	other := map[string]int{"new": 0, "lifted-there": 1, "lifted-here": 0, "lifted-twice": 1}
	const want = "kept lifted-here lifted-there new"

	member, keeper, follower := In(t.TempDir()), In(t.TempDir()), In(t.TempDir())
	for _, d := range []Dir{member, keeper, follower} {
		importing(t, d, withBans(anchoredKey, own))
		wantBans(t, d, anchoredKey, "kept lifted-there")
	}
	importing(t, member, withBans(anchoredKey, other))
	wantBans(t, member, anchoredKey, want)
	testkit.Must(keeper.ImportBans(t.Context(), anchoredKey, withBans(laterKey, other)))
	wantBans(t, keeper, anchoredKey, want)

	// The later key may be that of a copy.
	importing(t, follower, withBans(laterKey, other))
	testkit.NoError(t, follower.Inherit(t.Context(), laterKey, []string{anchoredKey}))
	wantBans(t, follower, laterKey, want)
	wantBans(t, follower, anchoredKey, "kept lifted-there")
}

func TestImportLiftsNoChipThatAnotherBanCovers(t *testing.T) {
	const chip = "0123456789abcdef"
	f := servicefile.New(anchoredKey)
	f.Baseline.Bans = []recovery.Ban{{Kind: "other_snp_chips", Limit: "aa"}}
	old, fresh := In(t.TempDir()), In(t.TempDir())
	importing(t, old, f)
	testkit.NoError(t, recovery.Lift(chip, &f.Baseline))
	for d, want := range map[Dir]string{old: "aa", fresh: "aa " + chip} {
		importing(t, d, f)
		b := testkit.Must(d.Baseline(anchoredKey))
		if got := b.InForce()[0].Limit; got != want {
			t.Errorf("got the allowed chips %q, want %q", got, want)
		}
	}
}

func TestImportOfAnEarlierKeyReachesTheLaterOnes(t *testing.T) {
	d := In(t.TempDir())
	later := servicefile.New(laterKey)
	later.Replaces = []string{anchoredKey}
	importing(t, d, later)
	importing(t, d, withBans(anchoredKey, map[string]int{"new": 0}))
	wantBans(t, d, laterKey, "new")
}

// A review ends at the newest key with an anchor, and no connection comes before it if the service is lost.
func TestImportOfALaterKeyHidesNoBanOrVote(t *testing.T) {
	followed, approved := servicefile.New(laterKey), servicefile.New(laterKey)
	followed.Replaces, approved.Baseline.Keys = []string{anchoredKey}, []string{anchoredKey}
	for _, later := range []*servicefile.File{followed, approved} {
		d := In(t.TempDir())
		votingAs060(t, d, 10, "aa")
		importing(t, d, later)
		wantBans(t, d, laterKey, "aa")
		votes := testkit.Must(d.Seen(laterKey)).Votes
		if len(votes) != 1 {
			t.Errorf("got the votes %v, want that of the earlier key", votes)
		}
	}
}

func TestImportKeepsTheRemovalsOfBothDevices(t *testing.T) {
	remove := func(d Dir, key, user string) {
		testkit.NoError(t, d.changeRemovals(t.Context(), key, nil, synod.TxID{View: 2, SeqNo: 5}, func(l removal.List, at removal.Point) removal.List {
			return l.After([]byte(`{"actions":[{"name":"remove_user","args":{"user_id":"`+user+`"}},{"name":"remove_seat","args":{"seat":"`+user+`"}}]}`), at)
		}))
	}
	d, other := In(t.TempDir()), In(t.TempDir())
	remove(d, anchoredKey, "aa")
	remove(other, laterKey, "bb")
	f := testkit.Must(ReadImport(other.ServiceFile(laterKey)))
	f.Replaces = []string{anchoredKey}
	importing(t, d, f)
	got := testkit.Must(d.removals(laterKey, nil))
	if len(got) != 2 {
		t.Errorf("got %v, want both removals", got)
	}
	testkit.NoError(t, d.Inherit(t.Context(), laterKey, []string{anchoredKey}))
	users := testkit.Must(d.Seen(laterKey)).Baseline.Removals()
	if len(users) != 2 {
		t.Errorf("got %v, want both users", users)
	}
}

func TestImportLowersNothingThatTheDeviceHasSeen(t *testing.T) {
	n := newFakeNode(t)
	for _, c := range []struct {
		name       string
		own, other history
		conflicts  bool // with the other device's history
	}{
		{"an older file", history{size: 30}, history{size: 20, majority: 20}, true},
		{"a newer file", history{size: 20}, history{size: 30}, false},
		{"a newer file of a fork", history{size: 20}, history{size: 30, leaf: 1}, true},
	} {
		d, other := In(t.TempDir()), In(t.TempDir())
		check(t, d.Refresh(t.Context(), n.showing(c.own)))
		check(t, other.Refresh(t.Context(), n.showing(c.other)))
		importing(t, d, testkit.Must(ReadImport(other.ServiceFile(n.key))))
		seen := testkit.Must(d.Seen(n.key))
		if seen.Committed.SeqNo != 30 || seen.Anchor.Committed.SeqNo != c.own.size {
			t.Errorf("%s: got %s and the anchor %s, want 2.30 and the device's own anchor", c.name, seen.Committed, seen.Anchor.Committed)
		}
		err := d.Follow(t.Context(), n.client, nil)
		if errors.As(err, new(*ConflictError)) != c.conflicts {
			t.Errorf("%s: got %v, want a conflict: %t", c.name, err, c.conflicts)
		}
		check(t, d.AcceptLoss(t.Context(), n.client, nil, 30))
		check(t, d.Follow(t.Context(), n.client, nil))
	}
}

func TestImportKeepsTheRulesOfADeviceThatHasSome(t *testing.T) {
	d := In(t.TempDir())
	for _, members := range []string{"first", "second"} {
		f := servicefile.New(anchoredKey)
		f.Baseline.Rules = founding.Digests{Members: members}
		importing(t, d, f)
		got := testkit.Must(d.Baseline(anchoredKey)).Rules.Members
		if got != "first" {
			t.Errorf("got the members %q, want those of the first file", got)
		}
	}
}

func TestImportReadsOnlyAFileOfAService(t *testing.T) {
	file := In(t.TempDir()).Path() + ".json"
	head := `{"service_key": "` + anchoredKey + `", `
	for text, want := range map[string]string{
		"\ufeff" + head + "\r\n\"version\": 2}": "",
		head:                                    "is not a member's file",
		`{}`:                                    "lacks a version",
		head + `"version": 1}`:                  "only an anchor",
		head + `"version": 3}`:                  "has version 3",
		head + `"version": 2, "replaces": ["../x"]}`:           "not the key of a service",
		head + `"version": 2, "anchor": {"service_key": "b"}}`: "not of its own key",
		head + `"version": 2, "others": [{}]}`:                 "not of its own key",
	} {
		testkit.NoError(t, os.WriteFile(file, []byte(text), 0o600))
		_, err := ReadImport(file)
		if (err == nil) != (want == "") || (err != nil && !strings.Contains(err.Error(), want)) {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
}

func TestImportOverwritesNoDamagedFile(t *testing.T) {
	d := In(t.TempDir())
	testkit.NoError(t, writeJSON(d.ServiceFile(anchoredKey), "damaged"))
	_, errMember := d.Import(t.Context(), servicefile.New(anchoredKey))
	_, errKeeper := d.ImportBans(t.Context(), anchoredKey, servicefile.New(anchoredKey))
	_, errReview := d.Seen(anchoredKey)
	if slices.Contains([]error{errMember, errKeeper, errReview}, nil) {
		t.Errorf("got %v, %v and %v, want three errors", errMember, errKeeper, errReview)
	}
}
