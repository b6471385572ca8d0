package keeper

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"time"

	"synod/internal/base/printable"
	"synod/internal/base/textfile"
	"synod/internal/consortium/delegation"
	"synod/internal/member/monitor"
	"synod/internal/member/seats"
	"synod/internal/store/tables"
	"synod/internal/store/wholefile"
)

// offers is what the hosts of the seats have offered in one outage. It is on disk, because a host may lose its
// power again, and the keeper too.
type offers struct {
	// Proven is the time of the last complete poll, and so names the outage.
	Proven time.Time `json:"proven"`
	// Seen has the longest ledger of each seat, and Passed the longest that has passed the check.
	Seen   map[string]seats.Ledger `json:"seen"`
	Passed map[string]seats.Ledger `json:"passed"`

	state *monitor.State
}

// offer is a candidate, with the seat whose host has vouched for it, or "".
type offer struct {
	approved
	seat   string
	ledger seats.Ledger
}

func (o Options) readOffers(state *monitor.State) (*offers, error) {
	saved := &offers{state: state}
	text, err := textfile.Read(o.path(offersFile))
	if err == nil {
		err = textfile.UnmarshalUnique(text, saved)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%s: %w", o.path(offersFile), err)
	}
	if !saved.Proven.Equal(state.Proven) || saved.Seen == nil || saved.Passed == nil {
		saved.Proven, saved.Seen, saved.Passed = state.Proven, map[string]seats.Ledger{}, map[string]seats.Ledger{}
	}
	return saved, nil
}

func (o Options) forgetOffers() error {
	err := wholefile.Remove(o.path(offersFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

var errOffers = &refusal{"the keeper cannot read its list of the hosts' ledgers, " + offersFile, delegation.RemedyDisk}

// noteOffers adds the offers of this round to those on disk. It returns nil for a service without seats.
func (k *Keeper) noteOffers(state *monitor.State, passed []approved) (*offers, error) {
	if len(state.Seats()) == 0 {
		return nil, nil
	}
	all, err := k.options.readOffers(state)
	if err != nil {
		return nil, errors.Join(errOffers, err)
	}
	changed := false
	var present []offer
	for _, n := range k.nodes {
		present = append(present, all.offerOf(approved{node: n}))
	}
	// The service has been open again without the keeper, so each host may have more than it has offered before.
	isLater := func(l seats.Ledger) bool { return l.Key == seats.LaterKey }
	reopened := slices.ContainsFunc(present, func(o offer) bool { return o.seat != "" && isLater(o.ledger) })
	if reopened && !slices.ContainsFunc(slices.Collect(maps.Values(all.Seen)), isLater) {
		clear(all.Seen)
	}
	for _, o := range present {
		changed = o.lengthen(all.Seen) || changed
	}
	for _, c := range passed {
		changed = all.offerOf(c).lengthen(all.Passed) || changed
	}
	if !changed {
		return all, nil
	}
	return all, wholefile.WriteJSON(k.options.path(offersFile), all)
}

func (all *offers) offerOf(c approved) offer {
	ledger, ok := c.history.Ledger(all.state.Baseline.Anchor.ServiceKey, all.state.Verified.Previous)
	if !ok {
		return offer{approved: c}
	}
	asOwn := delegation.WithoutBackups(c.messages, c.key) // a backup does not show what its host has committed
	return offer{c, c.history.VouchedBy(asOwn, all.state.Seats()), ledger}
}

// lengthen enters an offer if it is its seat's longest, and reports whether it was.
func (o offer) lengthen(longest map[string]seats.Ledger) bool {
	before, ok := longest[o.seat]
	if o.seat == "" || (ok && before.Compare(o.ledger) >= 0) {
		return false
	}
	longest[o.seat] = o.ledger
	return true
}

// awaited returns the seats that may have a commit which a ledger lacks, or nil if it has all commits.
//
// Each commit is on the disks of most voters, so any half of them has it. Since the last poll, the other trusted nodes
// may have become voters, and then those of all seats, so these count too. A longer ledger that fails the check counts
// like no offer: it may be true, with a change of the rules that the keeper has missed. So its host gains nothing that
// it would not gain by silence.
func (all *offers) awaited(ledger seats.Ledger) []string {
	every, voting := all.state.Seats(), all.state.VotingSeats()
	trusted := slices.DeleteFunc(slices.Clone(every), func(s seats.Seat) bool { return s.NodeStatus != tables.NodeTrusted })
	ofEvery, others := ledger.Covers(every, all.Seen)
	ofTrusted, otherTrusted := ledger.Covers(trusted, all.Seen)
	_, otherVoting := ledger.Covers(voting, all.Seen)
	// While one of three hosts replaces its node, each commit is on both other disks.
	isPair := len(trusted) == 2 && len(voting) == len(all.state.Baseline.Voters)
	ofTrusted = ofTrusted || (isPair && len(otherTrusted) == 1)
	switch {
	case !ofEvery:
		return others
	case len(trusted) == 0: // the commits are on nodes without a seat
		return []string{"none had a trusted node"}
	case !ofTrusted:
		return otherTrusted
	case 2*len(otherVoting) > len(voting):
		return otherVoting
	}
	return nil
}

// choose returns the candidates that may get a step now, the best first. If there is none, it notes why.
func (all *offers) choose(out *Outcome, candidates []approved) ([]approved, error) {
	var able []offer
	for _, c := range candidates {
		o := all.offerOf(c)
		if o.seat != "" || o.isVotedOpen() { // the constitution opens no recovery whose node has no seat
			able = append(able, o)
		}
	}
	if len(able) == 0 {
		return nil, hold(out, "the keeper waits for the host of a seat to sign the new key of a recovery")
	}
	slices.SortStableFunc(able, all.preference)
	best := able[0]
	out.Address = best.client.URL()
	if best.isVotedOpen() {
		return all.asLongAs(best, able), nil
	}
	for _, seat := range slices.Sorted(maps.Keys(all.Passed)) {
		if all.Passed[seat].Compare(best.ledger) > 0 {
			return nil, hold(out, fmt.Sprintf("the keeper waits for the seat %s to offer its ledger again, which was longer and ended at %s", seat, all.Passed[seat].Last))
		}
	}
	awaited := all.awaited(best.ledger)
	if awaited != nil {
		return nil, hold(out, all.describe(awaited))
	}
	return all.asLongAs(best, able), nil
}

// asLongAs returns the candidates that can stand in if a step for the best one fails. A host could otherwise
// stop each recovery with a node that passes the check, and takes no vote.
func (all *offers) asLongAs(best offer, able []offer) []approved {
	var equal []approved
	for _, o := range able {
		if o.ledger == best.ledger && (o.isVotedOpen() || all.awaited(o.ledger) == nil) {
			equal = append(equal, o.approved)
		}
	}
	return equal
}

func (o offer) isVotedOpen() bool {
	return o.status == tables.ServiceWaitingForRecoveryShares || o.status == tables.ServiceOpen
}

// preference puts the longest ledger first, unless another is voted open and has all commits. The host of the last
// primary often has more, which was never committed. If it boots late, it must not split the keepers' signatures.
func (all *offers) preference(a, b offer) int {
	progress := func(o offer) int {
		return slices.Index([]tables.ServiceStatus{tables.ServiceWaitingForRecoveryShares, tables.ServiceOpen}, o.status)
	}
	settled := func(o offer) int {
		if all.awaited(o.ledger) != nil {
			return -1
		}
		return progress(o)
	}
	return cmp.Or(cmp.Compare(settled(b), settled(a)), b.ledger.Compare(a.ledger), cmp.Compare(progress(b), progress(a)), cmp.Compare(a.key, b.key))
}

// explain returns the failures of a round in which no candidate has passed. A host that lags, or has missed a
// recovery, is no reason to call the member while others may still offer more. Nor is a node for which its host has
// not vouched yet. all may be nil.
func (all *offers) explain(out *Outcome, failures error) error {
	if all == nil || (len(all.Seen) == 0 && failures == nil) {
		return failures
	}
	var silent []string
	for _, s := range all.state.Seats() {
		_, seen := all.Seen[s.Name]
		_, passed := all.Passed[s.Name]
		if !seen || passed {
			silent = append(silent, s.Name)
		}
	}
	if len(silent) == 0 || isOverdue(out) {
		return failures
	}
	if failures != nil {
		out.Poll.Warnings = append(out.Poll.Warnings, failures.Error())
	}
	return hold(out, "no offered ledger passes the keeper's check, so the keeper waits for the ledgers of the seats "+strings.Join(silent, ", "))
}

func (all *offers) describe(awaited []string) string {
	for i, seat := range awaited {
		_, seen := all.Seen[seat]
		if seen {
			awaited[i] += " (whose longer ledger fails the keeper's check)"
		}
	}
	return "the keeper waits for the ledgers of more seats: " + strings.Join(awaited, ", ")
}

// hold notes what the keeper waits for. Hosts may be gone for good, so an overdue outage calls the member.
func hold(out *Outcome, reason string) error {
	if isOverdue(out) {
		return refuse(delegation.RemedyApprove, "%s", reason)
	}
	out.Reason = printable.OneLine(reason)
	return nil
}

// isOverdue reports whether the monitor has raised the alert about an outage, which is the only one that does not block.
func isOverdue(out *Outcome) bool { return len(out.Poll.Alerts) > len(out.Poll.Blocking()) }
