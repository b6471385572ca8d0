package recovery

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"synod"
	"synod/internal/store/founding"
	"synod/internal/store/secrets"
)

// Consent is a member's answer to doubts. A keeper has the zero value, so each doubt stops it.
type Consent struct {
	// Loss is the number of transactions that the ledger may lack.
	Loss uint64 `json:"loss"`
	// Verdict is the ID of the verdict that the member has read.
	Verdict string `json:"verdict"`
	// Copy says that the original goes on, and ReplaceOriginal that a copy is to succeed it.
	Copy            bool `json:"-"`
	ReplaceOriginal bool `json:"replace_original"`
}

// answer is a set of things that a member can say.
type answer int

const (
	readsVerdict answer = 1 << iota // Consent.Verdict names this verdict
	acceptsLoss                     // there is a loss, and Consent.Loss covers it
	makesCopy                       // Consent.Copy
	copiesRules                     // so is it, and the copy has the tables that the member knows or has accepted
	replaces                        // Consent.ReplaceOriginal
)

// answers has one row for each kind of doubt. A doubt stops every caller until one of its answers is given.
var answers = map[Kind]answer{
	Loss:         acceptsLoss | copiesRules, // the original keeps what a copy lacks
	Fork:         acceptsLoss,
	Copy:         makesCopy | replaces,
	Tables:       readsVerdict,
	Machine:      readsVerdict,
	UndecidedBan: readsVerdict,
	SilentKeeper: readsVerdict | makesCopy, // nobody signs for a copy
	JoinPolicy:   readsVerdict,
	OwnVote:      readsVerdict,
	UnseenResult: readsVerdict,
	Returns:      readsVerdict,
	NoState:      readsVerdict,
	NoStatement:  readsVerdict,
	Snapshot:     readsVerdict,
	VirtualNodes: readsVerdict,
}

// hasRead also takes the ID for the number in the consent. The members of one command may have seen different parts of a loss.
func (c Consent) hasRead(v *Verdict) bool {
	return c.Verdict == v.ID || (c.Loss > v.Lost && c.Verdict == v.idWith(c.Loss))
}

func (c Consent) answersTo(v *Verdict) answer {
	var given answer
	for a, isGiven := range map[answer]bool{
		readsVerdict: c.hasRead(v),
		acceptsLoss:  v.Lost > 0 && v.Lost <= c.Loss,
		makesCopy:    c.Copy,
		copiesRules:  c.Copy && v.Recovery.Seen != nil && (v.Find(Tables) == nil || c.hasRead(v)),
		replaces:     c.ReplaceOriginal,
	} {
		if isGiven {
			given |= a
		}
	}
	return given
}

// unanswered returns the doubts that stop a member.
func (v *Verdict) unanswered(c Consent) []Finding {
	given := c.answersTo(v)
	return slices.DeleteFunc(slices.Clone(v.Doubts), func(d Finding) bool { return answers[d.Kind]&given != 0 })
}

// DoubtError has doubts that need a member's consent.
type DoubtError struct {
	// Doubts has all that Needs would accept.
	Doubts []Finding
	// Notices has the verdict's. Otherwise a member would see them only after it has consented.
	Notices []Finding
	// Needs is the least that the member has to add to its consent.
	Needs  Consent
	SeenAt time.Time // see Verdict
}

// Error lists the doubts and the notices.
func (e *DoubtError) Error() string {
	var texts []string
	for _, d := range slices.Concat(e.Doubts, e.Notices) {
		texts = append(texts, d.Text)
	}
	// The first loss counts only up to its own transaction, but the member must accept the largest.
	first := slices.IndexFunc(e.Doubts, func(d Finding) bool { return d.Kind == Loss })
	if first >= 0 && e.Doubts[first].Lost < e.Needs.Loss {
		texts = append(texts, fmt.Sprintf("in all, %d or more transactions would be lost", e.Needs.Loss))
	}
	if !e.SeenAt.IsZero() {
		texts = append(texts, "you last saw the service at "+e.SeenAt.UTC().Format(time.DateTime)+" UTC")
	}
	return strings.Join(texts, "; ")
}

// CheckDoubts returns a *DoubtError unless a consent is enough. It ignores a refusal.
func (v *Verdict) CheckDoubts(c Consent) error {
	stops := v.unanswered(c)
	if len(stops) == 0 {
		return nil
	}
	e := &DoubtError{Doubts: stops, Notices: v.Notices, SeenAt: v.SeenAt}
	e.Needs.ReplaceOriginal = slices.ContainsFunc(stops, func(d Finding) bool { return d.Kind == Copy })
	c.ReplaceOriginal = true
	isEnough := func(loss uint64, verdict string) bool {
		more := c
		more.Loss, more.Verdict = loss, verdict
		return len(v.unanswered(more)) == 0
	}
	switch {
	case isEnough(c.Loss, c.Verdict):
	case isEnough(c.Loss, v.ID):
		e.Needs.Verdict = v.ID
	case isEnough(v.Lost, c.Verdict):
		e.Needs.Loss = v.Lost
	default:
		e.Needs.Loss, e.Needs.Verdict = v.Lost, v.ID
	}
	return e
}

// Approval lets a member vote for a recovery, and send it a share.
type Approval struct {
	recovery *founding.Checked
	// Accepted is to be added to Known.Accepted in the member's later steps.
	Accepted []string
	// Baseline is that of the new key. It is nil for virtual nodes without removals.
	Baseline *Baseline

	offer         *Offer
	lineage       []string
	isUnsuspended bool
}

// Accept returns a *Finding for a refusal, and a *DoubtError if the consent is not enough.
func (v *Verdict) Accept(c Consent) (*Approval, error) {
	if v.Refusal != nil {
		return nil, v.Refusal
	}
	err := v.CheckDoubts(c)
	if err != nil {
		return nil, err
	}
	// These come last, because callers wait for a host's statement, and for the vote that repeats a ban.
	if v.Proof == "" {
		return nil, ErrUnvouched
	}
	if v.Readmits != nil {
		return nil, v.Readmits
	}
	approval := &Approval{recovery: v.Recovery, Baseline: v.approved, offer: v.offer, lineage: v.lineage, isUnsuspended: len(v.Again.Users) > 0}
	if c.hasRead(v) {
		approval.Accepted = v.Settles
	}
	return approval, nil
}

// ErrUnvouched is the refusal of a recovery without a Proof.
var ErrUnvouched = finding(Unvouched, "the recovering node is virtual, and no host that you trust has signed its new key")

// Previous returns the key of the ledger that the approved recovery has read.
func (a *Approval) Previous() string { return a.recovery.Previous.ServiceKey }

// Seal encrypts a member's share for the approved recovery.
func (a *Approval) Seal(member synod.MemberID, share secrets.Share) ([]byte, error) {
	if a.offer.IsOpen && a.recovery.Hardware { // the review has then not read the join policy
		return nil, errors.New("the node says that the service is open, so it needs no share")
	}
	if a.isUnsuspended {
		return nil, ErrNotSuspended
	}
	err := a.offer.CheckShare(share, a.lineage)
	if err != nil {
		return nil, err
	}
	return a.recovery.Seal(member, share)
}
