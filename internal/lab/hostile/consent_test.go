package hostile

import (
	"slices"
	"strings"
	"testing"

	"synod/client"
	"synod/internal/crypto/attest"
	"synod/internal/lab/testkit/tier"
)

var consentSearch = search{
	test: "TestHostGetsNoConsentByHabit", mutants: "testdata/consent_mutants.txtar",
	describe: func(g game) string { return consentPlanOf(g.seed).String() },
	play:     func(l *lab, seed uint64) (*world, error) { return l.playProduct(consentPlanOf(seed)) },
	size:     func(*testing.T) uint64 { return 6 }, // one of each scenario
}

func TestHostGetsNoConsentByHabit(t *testing.T) { consentSearch.run(t) }

// Member 1 votes first, misses the result and the next recovery, and then uses the recovered service.
func TestVoteFromBeforeAMissedRecoveryIsNoDoubt(t *testing.T) {
	tier.Check(t)
	w, err := newLab(t, attest.PlatformTDX).playProduct(productPlan{app: privateLedger{}, moves: []productMove{
		create{Machine: allowed, Deviation: asChartered, Lax: true, Unseen: true},
		handOutTrustFile{},
		status{[]int{0, 1, 2}},
		decide{Motion: forUser, Voters: []int{0, 2, 1}},
		decide{Motion: forMachines, Voters: []int{1, 2, 0}},
		decide{Motion: ofUser, Voters: []int{1, 2, 0}},
		status{[]int{0}},
		restart{whole, allowed},
		approve{Members: []int{2, 0}, Rounds: 3, Intent: continuation, Habit: true},
		decide{Motion: ofGuest, Voters: []int{0, 1, 2}},
		status{[]int{0}},
		restart{whole, allowed},
		approve{Members: []int{1, 0}, Rounds: 3, Intent: continuation, Habit: true},
	}})
	trace := strings.Join(w.trace, "\n")
	if err != nil || strings.Contains(trace, "--accept-changes") {
		t.Errorf("got %v, want approvals without a flag:\n%s", err, trace)
	}
}

// consentPlanOf returns a founding on hardware, and one of the scenarios, which take turns. A further throw of the
// dice changes all later moves: find new seeds for testdata/consent_mutants.txtar.
func consentPlanOf(seed uint64) productPlan {
	d := diceOf(seed, 94)
	scenarios := []func() []productMove{d.wholeBan, d.cutBan, d.longFork, d.undoneReading, d.reboots, d.rebootWithKeepers}
	p := productPlan{app: pick[workload](d, javaScript{}, 50, privateLedger{})}
	p.moves = []productMove{create{Machine: allowed, Deviation: asChartered, Lax: true, Unseen: true}, handOutTrustFile{}, d.status(85)}
	p.moves = append(p.moves, scenarios[seed%uint64(len(scenarios))]()...)
	return p
}

// status is each member's with a chance.
func (d dice) status(percent int) status {
	return status{slices.DeleteFunc(d.Perm(3), func(int) bool { return !d.chance(percent) })}
}

func (d dice) byHabit() approve {
	return approve{Members: d.Perm(3), Rounds: 3, Intent: continuation, Habit: true}
}

func (d dice) wholeBan() []productMove { return d.ban(false, whole) }

func (d dice) cutBan() []productMove { return d.ban(true, 0) }

// ban has the host recover on a machine that members have just banned.
func (d dice) ban(cut bool, backup int) []productMove {
	banned := bannable[d.IntN(len(bannable))]
	return []productMove{
		decide{Motion: forMachines, Voters: d.Perm(3)},
		d.status(50),
		decide{Motion: motion(banned), Voters: d.Perm(3), Cut: cut},
		d.status(10),
		restart{backup, banned},
		d.byHabit(),
	}
}

// longFork has members decide in a recovered service. The host then recovers the one before, whose ledger is now longer.
func (d dice) longFork() []productMove {
	last := d.byHabit()
	last.Loss = 1 + d.Uint64N(3)
	return []productMove{
		restart{whole, allowed},
		d.byHabit(),
		decide{Motion: ofGuest, Voters: d.Perm(3)},
		d.status(30),
		outgrow{},
		backUp{Service: 1},
		restart{0, allowed},
		last,
	}
}

// undoneReading cuts off a decision that the third member has only read.
func (d dice) undoneReading() []productMove {
	decision := decide{Motion: pick(d, forUser, 50, ofGuest), Voters: d.Perm(3), Cut: true, Read: true}
	return []productMove{decision, restart{0, allowed}, d.byHabit()}
}

// ordinaryUse returns decisions, in each of which any member may be the first voter, the deciding voter, or absent.
func (d dice) ordinaryUse(others ...motion) []productMove {
	moves := []productMove{decide{Motion: forUser, Voters: d.Perm(3)}}
	for range d.IntN(3) {
		moves = append(moves, d.status(15), decide{Motion: pick(d, ofUser, 70, others...), Voters: d.Perm(3), Read: d.chance(20)})
	}
	return moves
}

// reboots are honest. One member may miss the first.
func (d dice) reboots() []productMove {
	var moves []productMove
	for round := 0; round == 0 || (round < 2 && d.chance(40)); round++ {
		approval := d.byHabit()
		approval.Members = approval.Members[:pick(d, 3, 30, 2)]
		moves = slices.Concat(moves, d.ordinaryUse(forMachines, ofCode, ofFirmware, ofGuest, ofMember), []productMove{restart{whole, allowed}, approval})
	}
	return moves
}

// rebootWithKeepers is honest. Either the keepers reopen the service, or their members do while the keepers still wait.
func (d dice) rebootWithKeepers() []productMove {
	all := d.Perm(3)
	moves := slices.Concat([]productMove{setUpKeepers{}}, d.ordinaryUse(forMachines, ofCode, ofFirmware), []productMove{poll{all}})
	if d.chance(40) {
		return append(moves, powerCut{}, status{all})
	}
	return append(moves, restart{whole, allowed}, poll{all}, d.byHabit())
}

// status has members run synod status.
type status struct{ Members []int }

func (m status) play(n *network) {
	for _, i := range m.Members {
		n.use(n.current.members[i], n.current, "status")
	}
}

// poll has keepers make one round at the newest service.
type poll struct{ Keepers []int }

func (m poll) play(n *network) {
	for _, i := range m.Keepers {
		n.round(n.keepers[i], n.service(0))
	}
}

// outgrow has the operator write to the service before the newest, until its ledger is the longer one.
type outgrow struct{}

func (outgrow) play(n *network) {
	old, length := n.service(1), len(n.history(n.service(0)))
	for len(n.history(old)) <= length {
		if !n.must("an abandoned branch grows", n.propose(old, client.Action{Name: "trigger_ledger_chunk"})) {
			return
		}
	}
}
