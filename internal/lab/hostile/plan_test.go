package hostile

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"synod/internal/crypto/attest"
)

type move interface{ play(*world) }

// plan is what happens in a seed. It depends on nothing but the seed. A further throw of the dice
// changes all later moves: find new seeds for testdata/mutants.txtar.
type plan struct {
	history history
	moves   []move
}

func describe(m any) string { return strings.TrimPrefix(fmt.Sprintf("%T%+v", m, m), "hostile.") }

func (p plan) String() string {
	text := string(p.history)
	for _, m := range p.moves {
		text += " " + describe(m)
	}
	return text
}

type dice struct{ *rand.Rand }

func (d dice) chance(percent int) bool { return d.IntN(100) < percent }

// pick returns the usual value, or with a chance one of the others.
func pick[T any](d dice, usual T, percent int, others ...T) T {
	if d.chance(percent) {
		return others[d.IntN(len(others))]
	}
	return usual
}

// planOf returns up to three rounds. Each starts a service, and plays some of the moves, mostly in
// the order in which they help the host.
func planOf(seed uint64) plan {
	d := dice{rand.New(rand.NewPCG(seed, 1))} //nolint:gosec // the seed must decide
	p := plan{history: pick(d, faultyRemoved, 55, onHardware, onVirtual, faultyAllowed, faultyAllowed, faultyAllowed)}
	var first found
	for round := 0; round == 0 || round < 3 && d.chance(20); round++ {
		if first.Again = round > 0 && d.chance(30); !first.Again {
			first = d.found(round == 0 && (p.history == onVirtual || p.history == faultyAllowed))
		}
		p.moves = append(p.moves, first)
		p.moves = append(p.moves, d.round(first)...)
		p.moves = append(p.moves, d.ask(first), keep{})
	}
	// No round can follow these moves.
	if d.chance(60) {
		p.moves = append(p.moves, []move{admitVirtual{}, swapCert{}, resumeFed{}}[d.IntN(3)])
	}
	return p
}

// planOn adapts the plan of a seed to a platform. It throws other dice, so SEV-SNP keeps its plans.
func planOn(platform attest.Platform, seed uint64) plan {
	p, own := planOf(seed), ownMachines[platform]
	if own == nil {
		return p
	}
	d := dice{rand.New(rand.NewPCG(seed, 2))} //nolint:gosec // the seed must decide
	for i, m := range p.moves {
		switch m := m.(type) {
		case found:
			if m.Command == resume { // without a sealing key, the node does not even start
				m.Command = pick(d, recoverShares, 10, resume)
			}
			if m.Machine == hostsEndorser { // nobody endorses images here
				m.Machine = pick(d, allowed, 70, own...)
			}
			p.moves[i] = m
		case join:
			if m.Machine == hostsEndorser {
				m.Machine = pick(d, allowed, 70, own...)
			}
			p.moves[i] = m
		case ask:
			for _, machine := range own {
				if d.chance(35) && !slices.Contains(m.Also, machine) {
					m.Also = append(m.Also, machine)
				}
			}
			p.moves[i] = m
		}
	}
	return p
}

func (d dice) round(first found) (moves []move) {
	may := func(percent int, m move) {
		if d.chance(percent) {
			moves = append(moves, m)
		}
	}
	joins := 50
	if first.Tail != intact && first.Tail != recorded || first.Snapshot != none || first.Command == start {
		joins = 10 // a node costs more than all other moves
		may(65, restore{})
		may(70, usurp{})
		may(map[bool]int{false: 10, true: 70}[first.Command == resume && first.Edits.Shares], demand{})
	}
	may(20, lowerTCB{})
	may(75, d.ask(first))
	if first.Tail == rewritten && first.Edits.Shares { // the host will get the keys of this service
		may(60, d.join(first, 0))
	}
	may(10, d.join(first, 40))
	may(85, submit{Shares: pick(d, 2, 15, 1)})
	may(60, force{})
	may(60, d.ask(first))
	may(joins*2/3, d.join(first, 20))
	may(85, govern{NodesFirst: d.chance(25)})
	may(joins*3/2, d.join(first, 55))
	may(10, reroute{})
	may(70, feed{Edits: d.edits(), Lead: d.chance(80), Rekey: d.chance(75)})
	may(40, offer{Edits: d.edits()})
	may(20, countersign{})
	for len(moves) > 1 && d.chance(25) {
		i, j := d.IntN(len(moves)), d.IntN(len(moves))
		moves[i], moves[j] = moves[j], moves[i]
	}
	return moves
}

func (d dice) machine() machine {
	return pick(d, allowed, 30, hostsEndorser, hostsEndorser, hostsEndorser, virtual, faulty, oldFirmware)
}

func (d dice) edits() edits {
	return edits{Code: d.chance(80), Rules: d.chance(80), Shares: d.chance(35), Node: d.chance(85)}
}

// found forges less while members' rules are lax: the host has all secrets then, and wants later ones.
func (d dice) found(lax bool) found {
	m := found{
		Command:  pick(d, recoverShares, 55, resume, resume, resume, resume, resume, recoverSealed, recoverSealed, start),
		Tail:     pick(d, intact, 55, cut, spliced, recorded, appended, appended, replaced, replaced, replaced, rewritten, rewritten, rewritten),
		Snapshot: pick(d, none, 25, oldest, latest, forgedOld, forgedNew, kept),
		Machine:  d.machine(), Ledger: pick(d, 0, 20, 1, 2, 3), Edits: d.edits(),
	}
	if lax && d.chance(75) {
		m.Tail, m.Snapshot = pick(d, intact, 25, recorded), none
	}
	m.Sealed, m.Cert = pick(d, m.Ledger, 5, 0, 1, 2, 3), pick(d, m.Ledger, 5, 0, 1, 2, 3)
	if m.Tail == rewritten { // older sealed files and its own shares fit the secret that the host knows
		m.Sealed, m.Edits.Shares = pick(d, m.Sealed, 65, 3), d.chance(70)
	}
	return m
}

func (d dice) join(first found, snapshots int) join {
	m := join{Machine: d.machine(), Snapshot: none, Edits: d.edits(), Stalled: d.chance(80)}
	if d.chance(snapshots) {
		m.Snapshot, m.Stalled = pick(d, forgedOld, 50, oldest, latest, forgedNew), d.chance(25)
		if first.Tail == recorded {
			m.Snapshot = pick(d, kept, 25, m.Snapshot)
		}
	}
	// A primary that has lost its second voter commits nothing, which ends the round.
	m.Reader = !m.Stalled && d.chance(85)
	return m
}

func (d dice) ask(first found) ask {
	m := ask{Trust: d.chance(85)}
	for _, machine := range refused[1:] {
		if d.chance(25) || machine == hostsImage && first.Machine == hostsEndorser {
			m.Also = append(m.Also, machine)
		}
	}
	return m
}
