package succession_test

import (
	"slices"
	"testing"

	"synod"
	"synod/internal/crypto/cose"
	"synod/internal/govwire"
	"synod/internal/trust/succession"
)

func TestOnlyTheSeenSetAndLaterOnesSign(t *testing.T) {
	services, m := newParties(t, 2), newParties(t, 6)
	a, b := services[0], services[1]
	file := fileOf(a, m[0])
	// The founder admits two members, and then they replace it.
	grown := signed(change(a, 110, "grow", m[:3]...), m[0])
	replaced := signed(change(a, 120, "replace", m[1:4]...), m[1], m[2])
	// m[1] and m[2] have also voted for a set in which the founder and a stranger have the majority.
	failed := signed(change(a, 115, "failed", m[0], m[1], m[5]), m[1], m[2])
	history := slices.Concat(grown, failed, replaced)
	chain, err := file.Follow(history)
	if err != nil {
		t.Fatal(err)
	}
	seen := chain.WithMembers(file.Seen(), succession.Keys(asMembers(m[1:4])))
	toB := step(a, b, 200)
	for name, test := range map[string]struct {
		follows  bool
		messages [][]byte
	}{
		"the seen set":              {true, signed(toB, m[2], m[3])},
		"a later set":               {true, append(signed(change(a, 130, "later", m[4]), m[1], m[3]), signed(toB, m[4])...)},
		"beside a later set":        {true, append(signed(change(a, 130, "later", m[4]), m[1], m[3]), signed(toB, m[1], m[2])...)},
		"the file's set":            {false, signed(toB, m[0])},
		"the set between":           {false, signed(toB, m[0], m[1])},
		"an earlier proposal's set": {false, signed(toB, m[0], m[5])},
		"a new set of the founder":  {false, append(signed(change(a, 130, "own", m[5]), m[0]), signed(toB, m[5])...)},
	} {
		_, err := reach(file, b, history, test.messages)
		if err != nil {
			t.Errorf("%s: got %v, want that the file alone accepts it", name, err)
		}
		err = file.CheckSeen(seen, slices.Concat(history, test.messages), []string{a.key()}, b.key())
		if (err == nil) != test.follows {
			t.Errorf("%s: got %v, want that it follows: %t", name, err, test.follows)
		}
	}
}

func TestKeeperSignsNothingAfterASeenRevocation(t *testing.T) {
	services, m, keepers := newParties(t, 2), newParties(t, 1), newParties(t, 2)
	a, b := services[0], services[1]
	file := fileOf(a, m[0])
	file.Members[0].Keeper = keepers[0].key()
	toB := step(a, b, 300)
	byKeeper := func(keeper party, since synod.SeqNo) [][]byte {
		return keeper.signFor(m[0], m[0].delegate(cose.MsgKeeper, keeper, a, since), toB)
	}
	after := func(s succession.Seen, keeper govwire.Keeper) succession.Seen {
		return file.WithRevocations(s, []govwire.Member{{Certificate: m[0].CertPEM, Keeper: &keeper}}, 200)
	}
	revoked := after(file.Seen(), govwire.Keeper{Since: 150, Revoked: 150})
	for name, test := range map[string]struct {
		follows  bool
		seen     succession.Seen
		messages [][]byte
	}{
		"the file's keeper":             {false, revoked, byKeeper(keepers[0], 50)},
		"a keeper since the floor":      {false, revoked, byKeeper(keepers[1], 120)},
		"signed before the floor":       {false, after(file.Seen(), govwire.Keeper{Since: 90, Revoked: 90}), byKeeper(keepers[0], 50)},
		"the member has a new row":      {false, after(revoked, govwire.Keeper{Key: keepers[1].key(), Since: 180}), byKeeper(keepers[0], 50)},
		"the keeper that replaces it":   {true, revoked, byKeeper(keepers[1], 150)},
		"the member itself":             {true, revoked, signed(toB, m[0])},
		"a revocation after the commit": {true, after(file.Seen(), govwire.Keeper{Since: 200, Revoked: 200}), byKeeper(keepers[0], 50)},
		"a list that lacks it":          {false, after(revoked, govwire.Keeper{Key: keepers[0].key(), Since: 50}), byKeeper(keepers[0], 50)},
	} {
		err := file.CheckSeen(test.seen, test.messages, []string{a.key()}, b.key())
		if (err == nil) != test.follows {
			t.Errorf("%s: got %v, want that it follows: %t", name, err, test.follows)
		}
	}
}
