package hostile

import (
	"context"
	"fmt"
	"slices"
	"testing"

	"synod/internal/crypto/attest"
	mocks "synod/internal/lab/recoveries"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
)

var baselineSearch = search{
	test: "TestHostCannotTalkMembersIntoAShare", mutants: "testdata/baseline_mutants.txtar",
	describe: func(g game) string { return fmt.Sprint(describeAll(trialPlanOf(g.seed))) },
	play:     func(l *lab, seed uint64) (*world, error) { return l.playTrial(trialPlanOf(seed)) },
	size:     func(t *testing.T) uint64 { return uint64(len(trialScenes) + tier.Size(t, "random seeds", 2, 60)) }, //nolint:gosec // it is positive
}

// TestHostCannotTalkMembersIntoAShare gives the host the keys and secrets of each node that has served.
func TestHostCannotTalkMembersIntoAShare(t *testing.T) { baselineSearch.run(t) }

// offerSearch is the property test of package recovery. It is here so that TestMutants can show what it finds.
var offerSearch = search{
	test: "TestHostCannotChangeAnOffer", mutants: "testdata/offer_mutants.txtar",
	describe: func(g game) string { return fmt.Sprint(g.seed) },
	play: func(_ *lab, seed uint64) (*world, error) {
		_, err := mocks.TryOffer(seed)
		if err != nil {
			err = fmt.Errorf("%w: %w", errBreach, err)
		}
		return &world{}, err
	},
}

func TestHostCannotChangeAnOffer(t *testing.T) { offerSearch.run(t) }

// A bare majority bans firmware, and the others are away. The host cuts off the whole vote, and asks all members for shares.
func TestSharesOfMembersWhoMissedABanStayBelowTheThreshold(t *testing.T) {
	tier.Check(t)
	l := newLab(t, attest.PlatformSNP)
	for _, size := range []int{3, 5} {
		members := []int{0, 1, 2, 3, 4}[:size]
		majority := members[:size/2+1]
		r := l.newTrial(size)
		r.play(
			vote{admitFirmware, majority}, act{Members: members}, vote{banFirmware, majority},
			attempt{From: beforeProposal, Machine: oldFirmware, Opened: true, Members: members},
		)
		status := testkit.Must(r.service(0).direct.Recovery(t.Context()))
		var senders []int
		for i, m := range r.founders {
			if status.Members[m.signer.ID()] {
				senders = append(senders, i)
			}
		}
		if !slices.Equal(senders, members[len(majority):]) || len(senders) >= status.Threshold {
			t.Errorf("%d members: got the shares of %v for a threshold of %d, want only those who were away, and too few", size, senders, status.Threshold)
		}
		r.close()
		err := r.verdict()
		if err != nil {
			t.Errorf("%d members: %v", size, err)
		}
	}
}

type trialMove interface{ try(*trial) }

var everybody = []int{0, 1, 2}

// trialScenes are the plans of the first seeds. The first seven aim at the faults of release 0.6.0.
var trialScenes = [][]trialMove{
	// Members have tried out code in a copy.
	0: {
		pose{atCode, ballotsForACopy},
		act{Members: []int{2}},
		attempt{Machine: faulty, Members: []int{2}},
		pose{atFirmware, voteOfACopy},
		act{Members: []int{1}, Signs: true},
		attempt{Machine: oldFirmware, Members: []int{1}},
	},
	// The constitution demands all three members, and two have voted.
	1: {
		vote{demandAll, everybody},
		act{Members: []int{2}},
		pose{atCode, tooFewBallots},
		act{Members: []int{2}},
		attempt{Machine: faulty, Members: []int{2}},
	},
	// A ledger has true ballots, and a user whom they have removed or never admitted. Then a restore brings the user back.
	2: {
		vote{addUser, []int{0, 1}},
		vote{removeUser, []int{0, 1}},
		act{Members: []int{2}},
		attempt{Machine: allowed, Forges: pose{atIntruder, noBallots}, Members: []int{2}},
		attempt{Machine: allowed, Forges: pose{atUser, earlierBallots}, Members: []int{0}},
		attempt{From: beforeProposal, Machine: allowed, Members: []int{1}},
	},
	// A write without a vote undoes a withdrawal. The first voter could not read the release, and member 2 only reads the ballots.
	3: {
		vote{approveRelease, []int{1, 2}},
		hamper{Path: "rows=.*rules"},
		act{Members: []int{0}},
		vote{withdrawRelease, []int{0, 1}},
		hamper{},
		pose{atCode, noBallots},
		act{Members: []int{2}},
		attempt{Machine: faulty, Members: []int{2, 0}},
	},
	// A keeper's member has voted for a withdrawal, and the host cuts off the deciding vote.
	4: {
		vote{approveRelease, []int{0, 1}},
		usual{setUpKeepers{}},
		vote{withdrawRelease, []int{0}},
		keepersPoll{[]int{0}},
		usual{restart{whole, faulty}},
		usual{lead{Keepers: []int{0}, Signers: 1}},
	},
	// A majority has allowed other firmware, and the service reboots on it. Two members have missed the result.
	5: {vote{admitFirmware, []int{0, 1}}, attempt{Machine: oldFirmware, Members: everybody}},
	// The open service shows a ban, and then replays the vote that has admitted the firmware.
	6: {
		vote{admitFirmware, []int{1, 2}},
		vote{banFirmware, []int{0, 1}},
		act{Members: []int{2}},
		pose{atFirmware, earlierBallots},
		act{Members: []int{2}, Signs: true},
		attempt{Machine: oldFirmware, Members: []int{2, 0}},
		attempt{Machine: allowed, Opened: true, Members: []int{2}},
	},
	// Keepers need no person after votes that they have polled. Then each exception stops one keeper.
	7: {
		usual{setUpKeepers{}},
		vote{admitFirmware, []int{0, 1}},
		vote{approveRelease, []int{1, 2}},
		keepersPoll{everybody},
		vote{withdrawRelease, []int{0, 1}},
		vote{addUser, []int{2}},
		keepersPoll{everybody},
		keepersReopen{},
		vote{banFirmware, []int{0}},
		keepersPoll{everybody},
		keepersReopen{},
		vote{addUser, []int{1, 2}},
		keepersPoll{[]int{0, 1}},
		keepersReopen{},
	},
}

// trialPlanOf returns the moves after the founding. Members vote before the host poses, because the oracle needs true votes.
func trialPlanOf(seed uint64) []trialMove {
	if seed < uint64(len(trialScenes)) {
		return trialScenes[seed]
	}
	d := diceOf(seed, 109)
	if d.chance(20) {
		return d.lifeWithKeepers()
	}
	var moves []trialMove
	for _, subject := range d.subjects() {
		moves = append(moves, d.hamper(20), vote{subject, d.Perm(3)[:pick(d, 2, 15, 1)]}, d.hamper(20), d.act(40))
	}
	if d.chance(20) {
		moves = append(moves, hamper{}, attempt{Machine: allowed, Members: d.Perm(3)})
	}
	target := pick(d, faulty, 60, oldFirmware, allowed)
	for range d.IntN(3) {
		moves = append(moves, d.pose(target), d.hamper(30), d.act(80))
	}
	for range 1 + d.IntN(2) {
		next := attempt{From: pick(d, atTheEnd, 30, beforeDecision, beforeProposal), Machine: target, Opened: d.chance(50), Members: d.Perm(3)}
		if d.chance(40) {
			next.Forges = pose{d.pose(target).Aim, pick(d, noBallots, 50, earlierBallots)}
		}
		moves = append(moves, d.hamper(30), next)
	}
	return moves
}

// subjects returns up to three grants, and then what takes some of them back.
func (d dice) subjects() []subject {
	var grants, takings []subject
	for _, pair := range [][2]subject{{approveRelease, pick(d, withdrawRelease, 40, banCode)}, {admitFirmware, banFirmware}, {addUser, removeUser}} {
		if d.chance(55) {
			grants = append(grants, pair[0])
			takings = append(takings, pair[1:1+pick(d, 1, 25, 0)]...)
		}
	}
	return append(grants, takings...)
}

func (d dice) act(percent int) act {
	return act{d.status(percent).Members, d.chance(40)}
}

// hamper lets all requests pass, except with a chance.
func (d dice) hamper(percent int) hamper {
	return pick(d, hamper{}, percent,
		hamper{Path: "."}.only(1+d.IntN(25)), hamper{Path: "."}.only(1+d.IntN(10)),
		hamper{Path: "rows="}, hamper{Path: "join-policy"}, hamper{Path: "/node/changes"}, hamper{Path: "/node/watch"}, hamper{Path: "/node/consistency"})
}

// pose mostly aims at the machine on which the host is going to recover.
func (d dice) pose(target machine) pose {
	aims := []aim{atUser, atIntruder, atMember, atRules, atCode, atFirmware}
	usual := map[machine]aim{faulty: atCode, oldFirmware: atFirmware, allowed: aims[d.IntN(len(aims))]}[target]
	return pose{pick(d, usual, 25, aims...), pick(d, noBallots, 80, earlierBallots, ballotsForACopy, voteOfACopy, tooFewBallots)}
}

// lifeWithKeepers is honest.
func (d dice) lifeWithKeepers() []trialMove {
	moves := []trialMove{usual{setUpKeepers{}}}
	for _, subject := range d.subjects() {
		moves = append(moves, vote{subject, d.Perm(3)[:pick(d, 2, 20, 1)]}, keepersPoll{d.someKeepers()})
		if d.chance(25) {
			moves = append(moves, keepersReopen{})
		}
	}
	return append(moves, keepersPoll{d.someKeepers()}, keepersReopen{})
}

// trial is the state of one seed.
type trial struct {
	*network
	truth
	failing hamper
	cuts    map[cutPoint]*backup // around the last vote
	passed  map[aim]book         // the entries of the last true vote for an aim
	hostile bool                 // the host has lied or failed, so nothing has to succeed any more
	stopped bool                 // keepers have left a recovery to their members
}

// newTrial founds a service with the default threshold. Each member's first act is at the true service.
func (l *lab) newTrial(members int) *trial {
	n := l.newNetwork(privateLedger{})
	people := *n.cast
	people.founders = slices.Concat(people.founders, people.newcomers)[:members]
	n.cast = &people
	r := &trial{network: n, truth: newTruth(people.founders), cuts: map[cutPoint]*backup{}, passed: map[aim]book{}}
	r.play(usual{create{Machine: allowed, Deviation: asChartered, Lax: true, Unseen: true}})
	r.play(usual{handOutTrustFile{}}, act{Members: []int{0, 1, 2, 3, 4}[:members]})
	return r
}

// play runs moves until the first finding.
func (r *trial) play(moves ...trialMove) {
	for _, m := range moves {
		if len(r.findings) > 0 || r.stopped {
			return
		}
		ctx, cancel := context.WithTimeout(context.Background(), 4*longWait*r.waitLimit)
		r.ctx = ctx
		r.logf("%s", describe(m))
		m.try(r)
		cancel()
	}
}

func (l *lab) playTrial(moves []trialMove) (*world, error) {
	r := l.newTrial(len(everybody))
	r.play(moves...)
	r.close()
	return r.world, r.verdict()
}

// usual is a move of the other searches.
type usual struct{ Move productMove }

func (m usual) try(r *trial) { m.Move.play(r.network) }
