//go:build e2e && linux

package year

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"synod/internal/lab/testkit"
)

// timing says when an event begins.
type timing string

const (
	afterRepair timing = ""      // when the network is healthy again, and has passed the checks
	atOnce      timing = "now:"  // as soon as the repair of the last event can begin
	atJoin      timing = "join:" // when a node starts beside another one
	soon        timing = "soon:" // a few seconds into the repair
	// unseen is only for a power cut: it follows the deciding ballot of the last event, before any keeper's poll.
	unseen timing = "unseen:"
)

// step is an event of a plan. As text, it is the timing and the name together, such as "join:power-cut".
type step struct {
	when timing
	event
}

func (s step) String() string { return string(s.when) + s.name }

type plan []step

func (p plan) String() string { return strings.Trim(fmt.Sprint([]step(p)), "[]") }

func (p plan) upgrades() bool {
	return slices.ContainsFunc(p, func(s step) bool { return s.name == upgradeEvent })
}

// newPlan returns the plan of a seed. A longer plan begins with the shorter one. Every fourth seed founds its
// network with the last release, and upgrades it in one of its first three events. The seeds midway between them
// begin with a vote for retention. Only the seeds 3, 7, 11 and so on have erasures.
func newPlan(seed uint64, length int) (p plan) {
	const stream = 203                            // one with which the first seeds have all that TestPlansRepeatAndHaveEachEvent wants
	random := rand.New(rand.NewPCG(seed, stream)) //nolint:gosec // a seed must repeat
	upgradeAt := -1
	if seed%4 == 0 {
		upgradeAt = random.IntN(3)
	}
	for i := range length {
		var choices []event
		for _, e := range events() {
			switch erases := seed%4 == 3; {
			case erases && e.needsLock, !erases && e.erases:
			case i == upgradeAt && e.name == upgradeEvent:
				choices = append(choices, e)
			case i > upgradeAt, i < upgradeAt && e.onOldNodes:
				choices = append(choices, slices.Repeat([]event{e}, e.weight)...)
			}
		}
		s := step{event: choices[random.IntN(len(choices))]}
		if i > 0 && i > upgradeAt && !s.needsHealth && random.IntN(5) < 2 {
			s.when = []timing{atOnce, atJoin, soon}[random.IntN(3)]
		}
		// A keeper is missed only at a reboot, and chance alone would seldom bring the two together.
		if i > 0 && strings.HasSuffix(p[i-1].name, "-down") && random.IntN(2) == 0 {
			s = testkit.Must(parsePlan("now:power-cut"))[0]
		}
		if i > 0 && i > upgradeAt && p[i-1].decides && random.IntN(5) < 2 {
			s = testkit.Must(parsePlan("unseen:power-cut"))[0]
		}
		p = append(p, s)
	}
	if seed%4 == 2 {
		p = slices.Concat(testkit.Must(parsePlan(retentionEvent)), p)[:length]
	}
	return p
}

func parsePlan(text string) (p plan, err error) {
	known := map[string]step{}
	for _, e := range events() {
		for _, when := range []timing{afterRepair, atOnce, atJoin, soon, unseen} {
			s := step{when, e}
			if when != unseen || e.name == powerCutEvent {
				known[s.String()] = s
			}
		}
	}
	for word := range strings.FieldsSeq(text) {
		s, ok := known[word]
		if !ok {
			return nil, fmt.Errorf("unknown event %q: events_test.go lists them", word)
		}
		p = append(p, s)
	}
	return p, nil
}

// parseSeeds reads a list such as "1-20,33".
func parseSeeds(text string) (seeds []uint64, err error) {
	for part := range strings.SplitSeq(text, ",") {
		from, to, _ := strings.Cut(part, "-")
		first, errFirst := strconv.ParseUint(from, 10, 32)
		last, errLast := strconv.ParseUint(cmp.Or(to, from), 10, 32)
		if errFirst != nil || errLast != nil || last < first {
			return nil, fmt.Errorf("invalid seeds %q: write them as in 1-20,33", part)
		}
		for seed := first; seed <= last; seed++ {
			seeds = append(seeds, seed)
		}
	}
	return seeds, nil
}

func TestPlansRepeatAndHaveEachEvent(t *testing.T) {
	seen, duringRepair, beforeCut := map[string]bool{}, map[string]bool{}, map[string]bool{}
	for _, seed := range testkit.Must(parseSeeds("1-20")) {
		p := newPlan(seed, 15)
		t.Logf("seed %d: %s", seed, p)
		if again := testkit.Must(parsePlan(newPlan(seed, 30)[:15].String())); again.String() != p.String() {
			t.Errorf("seed %d: got %s, and then %s", seed, p, again)
		}
		for i, s := range p {
			seen[s.name] = true
			if s.when == unseen {
				beforeCut[p[i-1].name] = true
			}
			duringRepair[s.name] = duringRepair[s.name] || s.when != afterRepair
		}
	}
	for _, e := range events() {
		if !seen[e.name] || duringRepair[e.name] == e.needsHealth || beforeCut[e.name] != e.decides {
			t.Errorf("%s: in a plan: %t; during a repair: %t; just before a power cut: %t", e.name, seen[e.name], duringRepair[e.name], beforeCut[e.name])
		}
	}
}
