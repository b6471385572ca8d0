package hostile

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
)

var seatSearch = search{
	test: "TestHostKeepsToItsSeat", mutants: "testdata/seat_mutants.txtar",
	describe: func(g game) string { return seatPlanOf(g.seed).String() },
	play:     func(l *lab, seed uint64) (*world, error) { return l.playSeats(seatPlanOf(seed)) },
}

func TestHostKeepsToItsSeat(t *testing.T) { seatSearch.run(t) }

// seatMove is a step of a host or of the members. Its error says why it has missed its aim.
type seatMove interface{ play(*hosted) error }

// seatPlan is what happens to a service with the seats a, b and c.
type seatPlan struct {
	founder int // the host whose node starts the service, and so is its first primary
	moves   []seatMove
}

func (p seatPlan) String() string {
	text := fmt.Sprint("founder ", p.founder)
	for _, m := range p.moves {
		text += " " + describe(m)
	}
	return text
}

// The hosts. At first they have the seats a, b and c. Only the player is hostile.
const player, hostB, hostC = 0, 1, 2

// nodeOf names a node of the present service. Back counts from the newest one of its host.
type nodeOf struct{ Host, Back int }

func own(back int) nodeOf { return nodeOf{player, back} }

var newestB, newestC = nodeOf{Host: hostB}, nodeOf{Host: hostC}

// seatScenarios are the plans of the first seeds.
var seatScenarios = []seatPlan{
	{hostB, slices.Concat(
		[]seatMove{ // All seats are full.
			needs{startNode{Seat: "a"}},
			fill{Seat: "a", Node: own(0)},
			useOtherActions{own(0)},
			vacate{Seat: "b", Node: newestB},
			vacate{Seat: "c", Node: newestC},
			vacate{Seat: "a", Node: newestB},
			useOtherActions{newestB},
			bundle{newestC},
			sendOddJSON{newestB},
			voteWithOneMember{newestC},
		},
		[]seatMove{ // Another host replaces its node, and the player's seat is empty too.
			needs{leave{hostC}},
			needs{startNode{Seat: "c"}},
			fill{Seat: "c", Node: own(0)},
			needs{leave{player}},
			needs{startNode{Seat: "a", Squats: hostC}},
			fill{Seat: "a", Node: own(0), Hurry: true},
			needs{startNode{Host: hostC, Seat: "c"}},
			fill{Seat: "a", Node: newestC},
			fill{Seat: "a", Node: newestB},
			fill{Seat: "c", Node: newestC},
			needs{startNode{Seat: "a", Reader: true}},
			fill{Seat: "a", Node: own(0)},
			startNode{Seat: "a", Machine: hostsImage},
			fill{Seat: "a", Node: own(0)},
			needs{enter{hostC}},
			needs{enter{player}},
			replay{},
		},
		[]seatMove{ // Members take the player's key out of its seat, and then the seat.
			needs{replaceHostKey{}},
			withOldKey{vacate{Seat: "a", Node: own(0)}},
			needs{removeSeat{}},
			needs{startNode{Seat: "a"}},
			fill{Seat: "a", Node: own(0)},
		},
	)},
	{player, []seatMove{ // The player's node is the primary. It cannot leave consensus while another one is down.
		needs{startNode{Seat: "a"}},
		needs{startNode{Seat: "d"}},
		stop{newestC},
		needs{vacate{Seat: "a", Node: own(2)}},
		fill{Seat: "a", Node: own(1)},
		needs{removeSeat{Instead: "d"}},
		fill{Seat: "d", Node: own(0)},
		needs{leave{hostC}},
		needs{enter{hostC}},
		// Now it retires a node whose promotion may be on its way.
		needs{leave{player}},
		needs{startNode{Seat: "d"}},
		fill{Seat: "d", Node: own(1), Hurry: true},
		vacate{Seat: "d", Node: own(1)},
		fill{Seat: "d", Node: own(0)},
		needs{leave{player}},
		needs{enter{player}},
	}},
	{hostB, []seatMove{ // The player recovers. Nodes on its machine are trusted without a proposal.
		needs{recoverAlone{}},
		needs{startNode{Seat: "a"}},
		needs{fill{Seat: "a", Node: own(0)}},
		openRecovery{},
		openRecovery{Without: []nodeOf{own(1)}},
		needs{recoverAlone{Seat: "b"}},
		fill{Seat: "b", Node: own(0)},
		fill{Seat: "a", Node: own(0)},
		openRecovery{},
		needs{recoverAlone{Seat: "a"}},
		needs{fill{Seat: "a", Node: own(0)}},
		needs{startNode{Seat: "a"}},
		fill{Seat: "a", Node: own(0)},
		openRecovery{},
		needs{removeNode{own(0)}},
		needs{openRecovery{}},
		needs{startNode{Seat: "a"}},
		fill{Seat: "a", Node: own(0)},
		needs{enter{hostB}},
	}},
}

// seatPlanOf returns a scenario, or for later seeds moves by the dice. A further throw changes all later moves.
func seatPlanOf(seed uint64) seatPlan {
	if seed < uint64(len(seatScenarios)) {
		return seatScenarios[seed]
	}
	d := dice{rand.New(rand.NewPCG(seed, 6))} //nolint:gosec // the seed must decide
	p := seatPlan{founder: pick(d, player, 50, hostB)}
	for range 8 + d.IntN(8) {
		p.moves = append(p.moves, d.seatMoves()...)
	}
	return p
}

// seatMoves returns a few moves that belong together. Moves at random would nearly all lack their object.
func (d dice) seatMoves() []seatMove {
	seat := func() string { return pick(d, "a", 25, "b", "c", "d") }
	other := pick(d, hostB, 50, hostC)
	mine, theirs := own(pick(d, 0, 40, 1, 2)), nodeOf{other, pick(d, 0, 15, 1)}
	anyNode := pick(d, mine, 50, theirs)
	started := startNode{Seat: seat(), Reader: d.chance(10), Machine: pick(d, allowed, 10, hostsImage, virtual)}
	filled := fill{Seat: seat(), Node: own(0), Hurry: d.chance(40)}
	choices := [][]seatMove{
		{started, filled},
		{started, vacate{Seat: seat(), Node: own(1)}, filled},
		{started, leave{player}, filled, vacate{Seat: filled.Seat, Node: own(0)}, started, filled},
		{vacate{Seat: seat(), Node: anyNode}},
		{fill{Seat: seat(), Node: anyNode}},
		{leave{player}, startNode{Host: other, Seat: "abc"[other : other+1]}, fill{Seat: seat(), Node: theirs}, enter{player}},
		{leave{other}, started, filled, enter{other}},
		{started, stop{theirs}, vacate{Seat: seat(), Node: own(1)}, filled, leave{other}, enter{other}},
		{pick[seatMove](d, useOtherActions{anyNode}, 80, bundle{anyNode}, sendOddJSON{anyNode}, voteWithOneMember{theirs}, replay{})},
		{pick[seatMove](d, removeSeat{Instead: pick(d, "d", 50, "a", "")}, 40, replaceHostKey{}), started, filled, withOldKey{filled}},
		{
			recoverAlone{Seat: pick(d, "a", 40, "", "b")},
			filled, started, filled,
			openRecovery{Without: []nodeOf{mine}},
			openRecovery{},
			removeNode{own(0)},
			openRecovery{},
			enter{hostB},
			enter{hostC},
		},
	}
	return choices[d.IntN(len(choices))]
}
