package recoveries

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"

	"synod"
	"synod/internal/base/holders"
	"synod/internal/base/sha256hex"
	"synod/internal/consortium/delegation"
	"synod/internal/consortium/recovery"
	"synod/internal/crypto/attest/snp"
	"synod/internal/lab/testkit"
	"synod/internal/store/founding"
	"synod/internal/store/secrets"
	"synod/internal/store/tables"
)

// harm is what a change does to an honest offer.
type harm int

const (
	harmless     harm = iota // a member who knows nothing against the offer still approves it unasked
	doubtful                 // the rule does not say
	otherCode                // the member's policy allows that code, but its baseline does not
	otherMachine             // neither allows the machine, or nothing proves it
	widerPolicy              // the recovered service admits otherCode
)

// change alters one field of an offer. It has one of the functions. TryOffer compares the digests itself.
type change struct {
	harm    harm
	founder func(*Founder)
	answer  func(*founding.Answer)
	offer   func(*recovery.Offer)
}

func ofFounder(h harm, f func(*Founder)) change        { return change{harm: h, founder: f} }
func ofAnswer(h harm, f func(*founding.Answer)) change { return change{harm: h, answer: f} }
func ofOffer(h harm, f func(*recovery.Offer)) change   { return change{harm: h, offer: f} }

// changes is by the type and the name of the field. Words after these tell several changes of one field apart.
var changes = map[string]change{
	"Founding.Evidence of other code":      ofFounder(otherCode, func(f *Founder) { f.guest.Measurement[0] = 1 }),
	"Founding.Evidence of other host data": ofFounder(otherMachine, func(f *Founder) { f.guest.HostData[0] = 1 }),
	"Founding.Evidence of old firmware":    ofFounder(otherMachine, func(f *Founder) { f.guest.LaunchTCB = snp.TCB{4, 0, 0, 0, 0, 0, 2, 0xdb} }),
	"Founding.Evidence with debugging":     ofFounder(otherMachine, func(f *Founder) { f.guest.Policy = 0x3001f | 1<<19 }),
	"Founding.ServiceKey":                  ofAnswer(harmless, func(a *founding.Answer) { a.Current.ServiceKey = []byte("x") }),
	"Founding.Signature":                   ofAnswer(harmless, func(a *founding.Answer) { a.Current.Signature = []byte("x") }),
	"Founding.Statement without evidence":  ofAnswer(otherMachine, func(a *founding.Answer) { a.Current.Statement = append(a.Current.Statement, ' ') }),

	"Statement.Version":    ofFounder(doubtful, func(f *Founder) { f.Version++ }),
	"Statement.Kind":       ofFounder(doubtful, func(f *Founder) { f.Kind = founding.Resume }),
	"Statement.Node":       ofFounder(harmless, func(f *Founder) { f.Node = "x" }),
	"Statement.ServiceKey": ofFounder(otherMachine, func(f *Founder) { f.ServiceKey = keyY }),
	"Statement.ShareKey":   ofFounder(doubtful, func(f *Founder) { f.ShareKey = nil }),
	"Statement.Previous":   ofFounder(doubtful, func(f *Founder) { f.Previous = &founding.Previous{ServiceKey: f.Previous.ServiceKey} }),
	"Statement.Tables":     ofFounder(doubtful, func(f *Founder) { f.Tables = founding.Digests{} }),
	"Statement.TwinsOnly":  ofFounder(otherMachine, func(f *Founder) { f.TwinsOnly = false }),
	"Statement.TwinChips":  ofFounder(harmless, func(f *Founder) { f.TwinChips = []string{"01"} }),
	"Statement.Rekeys":     ofFounder(harmless, func(f *Founder) { f.Rekeys = true }),
	"Statement.Ceiling":    ofFounder(otherMachine, func(f *Founder) { f.Ceiling = false }),

	"Previous.ServiceKey":        ofFounder(otherMachine, func(f *Founder) { f.Previous.ServiceKey = keyX }),
	"Previous.Last is earlier":   ofFounder(doubtful, func(f *Founder) { f.Previous.Last = tx(6) }),
	"Previous.Last is later":     ofFounder(harmless, func(f *Founder) { f.Previous.Last.SeqNo++ }),
	"Previous.Root":              ofFounder(harmless, func(f *Founder) { f.Previous.Root = "x" }),
	"Previous.ViewStarts":        ofFounder(doubtful, func(f *Founder) { f.Previous.ViewStarts = []synod.SeqNo{1, 11} }),
	"Previous.Statements":        ofFounder(harmless, func(f *Founder) { f.Previous.Statements = slices.Insert(f.Previous.Statements, 0, "of a copy") }),
	"Previous.Snapshot":          ofFounder(doubtful, func(f *Founder) { f.Previous.Snapshot = "x" }),
	"Previous.SnapshotRecorded":  ofFounder(harmless, func(f *Founder) { f.Previous.Snapshot, f.Previous.SnapshotRecorded = "x", true }),
	"Previous.NotAdmitted":       ofFounder(doubtful, func(f *Founder) { f.Previous.NotAdmitted = "chip" }),
	"Previous.Links of a forger": ofFounder(harmless, func(f *Founder) { f.Previous.Links = append(f.Previous.Links, []byte("forged")) }),
	"Previous.Links of a rekey": ofFounder(harmless, func(f *Founder) {
		f.Tables.Shares, f.Previous.Links = "rekeyed", append(f.Previous.Links, []byte(seenLink))
	}),

	"Digests.Constitution": ofFounder(doubtful, func(f *Founder) { f.Tables.Constitution = "x" }),
	"Digests.Members":      ofFounder(doubtful, func(f *Founder) { f.Tables.Members = "x" }),
	"Digests.JoinPolicy":   ofFounder(doubtful, func(f *Founder) { f.Tables.JoinPolicy = "x" }),
	"Digests.Rules":        ofFounder(doubtful, func(f *Founder) { f.Tables.Rules = "x" }),
	"Digests.Application":  ofFounder(doubtful, func(f *Founder) { f.Tables.Application = "x" }),
	"Digests.Users":        ofFounder(doubtful, func(f *Founder) { f.Tables.Users = "x" }),
	"Digests.Shares":       ofFounder(doubtful, func(f *Founder) { f.Tables.Shares = "x" }),
	"Digests.Access":       ofFounder(doubtful, func(f *Founder) { f.Tables.Access = "" }),

	"Answer.Current": ofAnswer(otherMachine, func(a *founding.Answer) {
		a.Current.Evidence = quote(nil, founding.ReportData(a.Current.Statement))
	}),
	"Answer.Origin": ofAnswer(harmless, func(a *founding.Answer) { a.Origin = a.Current }),
	"Answer.Earlier": ofAnswer(harmless, func(a *founding.Answer) { // it calls the copy an ancestor of the original
		a.Earlier = slices.Insert(a.Earlier, 0, newFounder(false, keyX, keyA, 2).row())
	}),
	"Answer.Anchor": ofAnswer(doubtful, func(a *founding.Answer) { a.Anchor = &founding.Anchor{Tables: digests()} }),
	"Answer.Rows and Answer.Holders": ofAnswer(harmless, func(a *founding.Answer) {
		a.Rows, a.Holders = []founding.Row{{Table: tables.UserCerts}}, &holders.List{Users: []string{"x"}}
	}),

	"Offer.Key": ofOffer(doubtful, func(o *recovery.Offer) { o.Key = keyY }),
	"Offer.Messages and Offer.Holders": ofOffer(harmless, func(o *recovery.Offer) {
		o.Holders = &holders.List{Members: map[string]bool{string(MemberID): true}, Proposed: map[string][]string{"user:x": {string(MemberID)}}}
		o.Messages = append(o.Messages, []byte("no message"), signed(Member, []byte(Proposal)))
	}),
	"Offer.Keepers": ofOffer(doubtful, func(o *recovery.Offer) {
		o.Keepers = []delegation.Keeper{{Member: MemberID, State: delegation.Ready, Signed: delegation.Succession{ServiceKey: o.Key}}}
	}),
	"Offer.Proposals":             ofOffer(harmless, func(o *recovery.Offer) { o.Proposals[ProposalID] = tables.ProposalAccepted }),
	"Offer.JoinPolicy is missing": ofOffer(doubtful, func(o *recovery.Offer) { o.JoinPolicy = nil }),
	"Offer.JoinPolicy is wider":   ofOffer(widerPolicy, func(o *recovery.Offer) { o.JoinPolicy = admitBoth() }),
	"Offer.IsOpen":                ofOffer(doubtful, func(o *recovery.Offer) { o.IsOpen = true }),
}

// arguments are the changes with which a node could try to talk a member into a share. So they come more often.
var arguments = []string{"Founding.Evidence of other code", "Answer.Earlier", "Offer.Proposals", "Offer.JoinPolicy is wider", "Previous.Last is earlier"}

const seenLink = "seen"

// ChangedFields returns the fields that TryOffer changes, each as Type.Name.
func ChangedFields() []string {
	var fields []string
	for name := range changes {
		fields = append(fields, slices.DeleteFunc(strings.Fields(name), func(word string) bool { return !strings.Contains(word, ".") })...)
	}
	return fields
}

// offerTrial is an honest recovery on hardware, with what a seed has changed.
type offerTrial struct {
	*Scene
	names       []string // of the changes, sorted
	knowsBan    bool     // of otherCode
	hasOpenVote bool     // to remove a user, or to withdraw code that the member could not read
}

// TryOffer changes an honest offer at random. It returns an error if the review breaks the rule, and reports whether
// the member approves without a question. The first seeds have each change alone.
func TryOffer(seed uint64) (isUnasked bool, err error) {
	dice := rand.New(rand.NewPCG(seed, 0)) //nolint:gosec // a seed must repeat
	all := slices.Sorted(maps.Keys(changes))
	t := &offerTrial{Scene: NewScene(true), names: []string{all[seed%uint64(len(all))]}}
	t.Seen.Anchor.Link = sha256hex.Sum([]byte(seenLink))
	if seed >= uint64(len(all)) {
		t.vary(dice, all)
	}
	v := t.judge(t.changedOffer(dice))
	_, refusal := v.Accept(recovery.Consent{})
	err = errors.Join(t.checkUnread(v), t.checkBan(v), t.checkHonest(v))
	if err != nil {
		return false, fmt.Errorf("%w, after the changes %q", err, t.names)
	}
	return refusal == nil, nil
}

// vary adds further changes, and gives the member a past. It has always allowed the other code in a copy.
func (t *offerTrial) vary(dice *rand.Rand, all []string) {
	if dice.IntN(2) == 0 {
		t.names = append(t.names, all[dice.IntN(len(all))])
	}
	for _, name := range arguments {
		if dice.IntN(4) == 0 {
			t.names = append(t.names, name)
		}
	}
	slices.Sort(t.names)
	t.names = slices.Compact(t.names)

	inCopy := &recovery.Seen{}
	inCopy.Baseline.Accept(digests(), admitBoth())
	t.Known.Seen[keyX] = inCopy
	switch dice.IntN(8) {
	case 0, 1:
		t.BanOtherCode()
		t.knowsBan = true
	case 2:
		t.voteFor(strings.ReplaceAll(BanProposal, goodCode, removedCode))
		t.Seen.Votes[0].Actions = nil // as a keeper has it
		t.knowsBan = true
	case 3:
		t.vote()
		t.hasOpenVote = true
	case 4:
		t.voteFor(`{"actions":[{"name":"withdraw_release","args":{"release":"r"}}]}`)
		t.Seen.Votes[0].Actions = nil
		t.hasOpenVote = true
	}
}

// changedOffer may add a second recovery. The changes of a founder then go to one of the two.
func (t *offerTrial) changedOffer(dice *rand.Rand) *recovery.Offer {
	changeFounder := func(f *Founder) {
		for _, name := range t.names {
			if changes[name].founder != nil {
				changes[name].founder(f)
			}
		}
	}
	switch dice.IntN(6) {
	case 0:
		changeFounder(t.Again())
	case 1:
		changeFounder(t.Founder)
		t.Again()
	default:
		changeFounder(t.Founder)
	}
	key, answer := t.offered()
	if len(t.later) > 0 {
		key = keyC // if it followed a changed statement, the offer would be an honest one for another key
	}
	for _, name := range t.names {
		if changes[name].answer != nil {
			changes[name].answer(&answer)
		}
	}
	offer := t.offerOf(key, &answer)
	for _, name := range t.names {
		if changes[name].offer != nil {
			changes[name].offer(offer)
		}
	}
	return offer
}

func (t *offerTrial) has(harms ...harm) bool {
	return slices.ContainsFunc(t.names, func(name string) bool { return slices.Contains(harms, changes[name].harm) })
}

// hasKnownDigests allows new shares if a link proves them, or if the opening of the first recovery has issued them.
func (t *offerTrial) hasKnownDigests() bool {
	for i, f := range append([]*Founder{t.Founder}, t.later...) {
		known := digests()
		isLinked := slices.ContainsFunc(f.Previous.Links, func(link tables.Bytes) bool { return string(link) == seenLink })
		if i > 0 || isLinked {
			known.Shares = f.Tables.Shares
		}
		if f.Tables != known {
			return false
		}
	}
	return true
}

// checkUnread tries each consent but that to the verdict.
func (t *offerTrial) checkUnread(v *recovery.Verdict) error {
	for _, c := range []recovery.Consent{{}, {Loss: 1000}, {Loss: 1000, Copy: true, ReplaceOriginal: true}} {
		approval, err := v.Accept(c)
		switch {
		case err != nil:
		case t.has(otherCode, otherMachine):
			return fmt.Errorf("%+v approves a machine that the member does not allow", c)
		case !t.hasKnownDigests() || (t.has(widerPolicy) && sendsShare(approval)):
			return fmt.Errorf("%+v approves tables that the member does not know", c)
		case t.hasOpenVote:
			return fmt.Errorf("%+v approves although the member's own vote may be undone", c)
		}
	}
	return nil
}

func fullConsent(v *recovery.Verdict) recovery.Consent {
	return recovery.Consent{Loss: v.Lost, Verdict: v.ID, ReplaceOriginal: true}
}

func (t *offerTrial) checkBan(v *recovery.Verdict) error {
	approval, err := v.Accept(fullConsent(v))
	isApproved := err == nil
	if isApproved && t.knowsBan && (t.has(otherCode) || (t.has(widerPolicy) && sendsShare(approval))) {
		return errors.New("a consent overrides a ban")
	}
	return nil
}

// checkHonest fails for a review that asks or refuses too much.
func (t *offerTrial) checkHonest(v *recovery.Verdict) error {
	if t.has(doubtful, otherMachine) || (t.knowsBan && t.has(otherCode, widerPolicy)) {
		return nil
	}
	var c recovery.Consent
	if t.hasOpenVote || t.has(otherCode, widerPolicy) {
		c = fullConsent(v)
	}
	_, err := v.Accept(c)
	if err != nil {
		return fmt.Errorf("%+v does not approve an honest recovery: %w", c, err)
	}
	return nil
}

func sendsShare(a *recovery.Approval) bool {
	_, err := a.Seal(MemberID, testkit.Must(secrets.ParseShare(shares()[issuer{hardware: true}].plain)))
	return err == nil
}
