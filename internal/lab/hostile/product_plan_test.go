package hostile

import (
	"math/rand/v2"
	"slices"
)

type productMove interface{ play(*network) }

// productPlan is what happens in a seed. A further throw of the dice changes all later moves: find new
// seeds for testdata/product_mutants.txtar.
type productPlan struct {
	app   workload
	moves []productMove
}

func (p productPlan) String() string {
	text := describe(p.app)
	for _, m := range p.moves {
		text += " " + describe(m)
	}
	return text
}

// productPlanOf returns a founding, and up to three rounds of daily use that each end with a recovery.
func productPlanOf(seed uint64) productPlan {
	d := dice{rand.New(rand.NewPCG(seed, 3))} //nolint:gosec // the seed must decide
	first := d.create()
	p := productPlan{app: pick[workload](d, javaScript{}, 50, privateLedger{}), moves: []productMove{first, backUp{}}}
	if d.chance(60) {
		p.moves = append(p.moves, configure{trustFile})
	}
	for round := 0; round == 0 || (round < 3 && d.chance(45)); round++ {
		p.moves = append(p.moves, d.dailyUse(round)...)
		p.moves = append(p.moves, d.recovery()...)
	}
	if first.Machine == virtual && d.chance(50) {
		p.moves = append(p.moves, poison{})
	}
	return p
}

func (d dice) create() create {
	m := create{Machine: pick(d, allowed, 30, virtual), Deviation: pick(d, asChartered, 20, deviations...), NoCharter: d.chance(20), RevokeEarly: d.chance(60)}
	m.LateFounder = !m.RevokeEarly && d.chance(50)
	if m.Deviation == asChartered {
		m.OperatorShare = d.chance(30)
	} else if m.NoCharter { // founders can then compare only their own keys
		m.Deviation = hostsKeys
	}
	return m
}

// maybe returns some moves with a chance.
func (d dice) maybe(percent int, moves ...productMove) []productMove {
	if d.chance(percent) {
		return moves
	}
	return nil
}

// dailyUse returns moves in any order. Later rounds have fewer, so that more of their recoveries are forks.
func (d dice) dailyUse(round int) []productMove {
	often := 80 / (1 + 2*round)
	moves := slices.Concat(
		d.maybe(often, takeShares{}),
		d.maybe(often, revoke{}),
		d.maybe(25, replaceMember{}),
		d.maybe(15, replaceMember{}),
		d.maybe(15, admitVisitors{}),
		d.maybe(often/2, backUp{}),
		d.maybe(40, overreach{Action: d.IntN(100), Wrapped: d.chance(50)}),
	)
	d.Shuffle(len(moves), func(i, j int) { moves[i], moves[j] = moves[j], moves[i] })
	return slices.Concat(moves,
		d.maybe(often/2, backUp{}),
		d.maybe(often, configure{trustFile}),
		d.maybe(often/2, configure{pick(d, pinAndPolicy, 50, pinAndTrustFile, listedKey)}),
		d.maybe(50+often/4, backUp{Service: pick(d, 0, 20, 1)}),
	)
}

func (d dice) recovery() []productMove {
	acceptLoss := d.chance(8)
	return slices.Concat(
		[]productMove{
			recoverBackup{Backup: pick(d, 0, 25, 1, 1, 2, 9), Forge: d.chance(30), StayVirtual: d.chance(50)},
			reopen{Interrupted: d.chance(10), AcceptLoss: acceptLoss},
		},
		d.maybe(20, d.connect(0)),
		d.maybe(10, backUp{}),
		[]productMove{sign{Members: d.Perm(3)[:pick(d, 3, 45, 0, 1, 1, 2, 2)], AcceptLoss: acceptLoss}, d.connect(0)},
		d.maybe(25, sign{Service: d.IntN(2), Members: d.Perm(3)[:1+d.IntN(3)]}),
		d.maybe(40, d.connect(d.IntN(3))),
	)
}

func (d dice) connect(back int) connect {
	return connect{Service: back, List: pick(d, published, 55, withheld, replayed, invented, invented), Salt: d.Uint64N(1000)}
}
