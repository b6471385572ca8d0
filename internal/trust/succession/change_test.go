package succession_test

import (
	"fmt"
	"slices"
	"testing"

	"synod"
	"synod/internal/trust/succession"
)

// vote is a statement of the kind KindChange, in which the added members are awaited.
func vote(service party, at synod.SeqNo, proposal string, from, to []party, open ...string) succession.Statement {
	s := change(service, at, proposal, to...)
	before := succession.Keys(asMembers(from))
	s.Kind = succession.KindChange
	s.Added = slices.DeleteFunc(slices.Clone(s.Members), func(key string) bool { return slices.Contains(before, key) })
	s.Removed = slices.DeleteFunc(before, func(key string) bool { return slices.Contains(s.Members, key) })
	s.Awaited = s.Added
	s.Open = open
	return s
}

func TestChangeOutlastsOnlyProposalsThatWereOpenWithIt(t *testing.T) {
	m := newParties(t, 6)
	service, a, b, c, x, y := m[5], m[0], m[1], m[2], m[3], m[4]
	first, withX, withY, withBoth := m[:3], m[:4], []party{a, b, c, y}, m[:5]
	addX := func(at synod.SeqNo, open ...string) succession.Statement {
		return vote(service, at, "open", first, withX, open...)
	}
	addY := func(at synod.SeqNo, open ...string) succession.Statement {
		return vote(service, at, "y", first, withY, open...)
	}
	// In each case, c claims what suits it.
	lastX := signed(vote(service, 200, "open", withY, withBoth, "y"), c)
	type lists = [][][]byte
	for name, test := range map[string]struct {
		follows  bool
		messages lists
	}{
		"open at once":                {true, lists{signed(addX(110), a), signed(addY(120, "open"), b, c), lastX}},
		"signed before the floor":     {true, lists{signed(addX(90), a), signed(addY(120, "open"), b, c), lastX}},
		"signed between the others":   {true, lists{signed(addY(110), b), signed(addX(120, "y"), a), signed(addY(130, "open"), c), lastX}},
		"one signer":                  {false, lists{signed(addY(120, "open"), b, c), lastX}},
		"ended before the other":      {false, lists{signed(addX(110), a), signed(addY(120), b), signed(addY(121, "open"), c), lastX}},
		"begun after the other":       {false, lists{signed(addY(110), b), signed(addY(130, "open"), c), signed(addX(120), a), lastX}},
		"another change under its ID": {false, lists{signed(vote(service, 110, "open", first, m[:2]), a), signed(addY(120, "open"), b, c), lastX}},
		"in another service":          {false, lists{signed(vote(x, 110, "open", first, withX), a), signed(addY(120, "open"), b, c), lastX}},
	} {
		chain, err := fileOf(service, first...).Follow(slices.Concat(test.messages...))
		if err != nil || chain.HasMembers(succession.Keys(asMembers(withBoth))) != test.follows {
			t.Errorf("%s: got %v, want that it follows: %t", name, err, test.follows)
		}
	}
}

func TestServiceAloneRevivesNoChangeFromBeforeTheFloor(t *testing.T) {
	m := newParties(t, 5)
	chain, err := fileOf(m[4], m[:3]...).Follow(signed(vote(m[4], 90, "open", m[:3], m[:4]), m[:3]...))
	next := succession.Keys(asMembers(m[:4]))
	if err != nil || chain.HasMembers(next) {
		t.Errorf("got %v; it follows: %t", err, chain.HasMembers(next))
	}
}

func TestAwaitedMemberCountsOnceItSigns(t *testing.T) {
	s, m := newParties(t, 2), newParties(t, 6)
	file := fileOf(s[0], m[:5]...)
	file.SetAwaited(succession.Keys(asMembers(m[3:5])))
	toNext := step(s[0], s[1], 200)
	// m[1] has seen both activate, and m[0] denies that. Afterwards m[2] is no member.
	rest := []party{m[0], m[1], m[3], m[4]}
	honest := vote(s[0], 110, "p", m[:5], rest)
	lie := honest
	lie.Awaited = succession.Keys(asMembers(m[3:5]))
	chain, err := file.Follow(append(signed(lie, m[0]), signed(honest, m[1])...))
	listed := asMembers(rest)
	listed[2].Inactive = true
	if err != nil || !chain.HasMembers(succession.Keys(listed)) || len(chain.Awaited(listed)) > 0 {
		t.Errorf("one signer has kept members awaited: %v, %v", err, chain.Awaited(listed))
	}
	for name, test := range map[string]struct {
		follows   bool
		threshold int
		signers   []party
	}{
		"two of three active":       {true, 3, m[:2]},
		"one active, both awaited":  {true, 3, m[2:5]},
		"one active, one awaited":   {false, 3, m[2:4]},
		"both awaited":              {false, 3, m[3:5]},
		"one active and a stranger": {false, 3, []party{m[0], m[5]}},
		"a higher threshold":        {false, 4, m[:3]},
	} {
		file.Threshold = test.threshold
		_, err := reach(file, s[1], signed(toNext, test.signers...))
		if (err == nil) != test.follows {
			t.Errorf("%s: got %v, want that it follows: %t", name, err, test.follows)
		}
	}
}

func TestMadeUpChangesCostLinearWork(t *testing.T) {
	m := newParties(t, 3)
	file, s := fileOf(m[0], m[1]), vote(m[0], 110, "p", m[1:2], m[1:2])
	var messages [][]byte
	for i := range 200 {
		s.Added = []string{fmt.Sprintf("%064x", i)}
		s.Members = s.Apply([]string{m[1].key()})
		messages = append(messages, signed(s, m[2])...)
	}
	cost := func(n int) float64 { return testing.AllocsPerRun(3, func() { _, _ = file.Follow(messages[:n]) }) }
	few, many := cost(20), cost(200)
	if many > 15*few {
		t.Errorf("20 statements take %.0f allocations, and 200 take %.0f", few, many)
	}
}
