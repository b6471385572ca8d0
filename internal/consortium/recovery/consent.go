package recovery

import (
	"slices"
	"strings"
	"time"

	"synod"
	"synod/internal/store/founding"
	"synod/internal/store/secrets"
)

// Consent is a member's answer to doubts. A keeper has the zero value, so each doubt stops it.
type Consent struct {
	// Loss is the number of transactions that the ledger may lack. An older ledger has other tables, so it accepts those too.
	Loss uint64 `json:"loss"`
	// Verdict is the ID of the verdict that the member has read. It answers each doubt but a loss and a copy.
	Verdict string `json:"verdict"`
	// Copy says that the original goes on, and ReplaceOriginal that a copy is to succeed it.
	Copy            bool `json:"-"`
	ReplaceOriginal bool `json:"replace_original"`

	// Command is set on the command line, where scripts rely on it that some doubts are only warnings.
	Command Command `json:"-"`
	// TookPart says that the member has voted for this recovery, or has sent its share, and so has read a verdict.
	TookPart bool `json:"-"`
}

// Command is a kind of command that reviews a recovery.
type Command int

// The commands.
const (
	CommandApprove Command = iota + 1 // synod recovery approve
	CommandStep                       // synod recovery open, share get and share submit
	CommandSign                       // a signature of the succession
)

func (c Consent) answers(v *Verdict, d Finding) bool {
	hasRead := c.Verdict == v.ID
	switch d.Kind {
	case Loss:
		// The original keeps what a copy lacks. The danger is in rules that come back, and the digests show those.
		harmless := c.Copy && v.Recovery.Seen != nil && (v.Find(Tables) == nil || hasRead || c.TookPart)
		return harmless || d.Lost <= c.Loss
	case Fork:
		return d.Lost <= c.Loss
	case Copy:
		return c.Copy || c.ReplaceOriginal
	case Tables:
		return hasRead || c.TookPart || (v.Lost > 0 && v.Lost <= c.Loss)
	case SilentKeeper:
		// The keeper may have fallen silent since the member's vote.
		return hasRead || c.Copy || (c.TookPart && c.Command != CommandSign)
	case Machine:
		// The members may have banned it since this one's vote.
		return hasRead || (c.TookPart && c.Command == CommandSign)
	default:
		return hasRead || c.TookPart
	}
}

// onlyWarns reports whether a command goes on despite a doubt that the member has not answered.
func (c Consent) onlyWarns(v *Verdict, d Finding) bool {
	if c.Command == 0 {
		return false
	}
	switch d.Kind {
	case Loss, Fork, Machine:
		return false
	case NoState:
		return true
	case Tables, Copy:
		return c.Command == CommandStep
	case JoinPolicy, UnseenResult:
		return c.Command != CommandApprove || !v.Recovery.Hardware
	default:
		return !v.Recovery.Hardware // the host of virtual nodes can read and forge all anyway
	}
}

// Unanswered returns the doubts that stop a member, and those of which it only has to be warned.
func (v *Verdict) Unanswered(c Consent) (stops, warnings []Finding) {
	for _, d := range v.Doubts {
		switch {
		case c.answers(v, d):
		case c.onlyWarns(v, d):
			warnings = append(warnings, d)
		default:
			stops = append(stops, d)
		}
	}
	return stops, warnings
}

// DoubtError has doubts that need a member's consent.
type DoubtError struct {
	// Doubts has all that Needs would accept.
	Doubts []Finding
	// Notices has the verdict's, for a command. It would otherwise show them only once the member has consented.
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
	if !e.SeenAt.IsZero() {
		texts = append(texts, "your state of the service is of "+e.SeenAt.UTC().Format(time.DateTime)+" UTC")
	}
	return strings.Join(texts, "; ")
}

// CheckDoubts returns a *DoubtError unless a consent is enough. It ignores a refusal.
func (v *Verdict) CheckDoubts(c Consent) error {
	stops, warnings := v.Unanswered(c)
	if len(stops) == 0 {
		return nil
	}
	e := &DoubtError{Doubts: slices.Concat(stops, warnings), SeenAt: v.SeenAt}
	if c.Command != 0 {
		e.Notices = v.Notices
	}
	e.Needs.ReplaceOriginal = slices.ContainsFunc(stops, func(d Finding) bool { return d.Kind == Copy })
	c.ReplaceOriginal = true
	isEnough := func(loss uint64, verdict string) bool {
		more := c
		more.Loss, more.Verdict = loss, verdict
		left, _ := v.Unanswered(more)
		return len(left) == 0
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
type Approval struct{ recovery *founding.Checked }

// Accept returns a *Finding for a refusal, and a *DoubtError if the consent is not enough.
func (v *Verdict) Accept(c Consent) (*Approval, error) {
	if v.Refusal != nil {
		return nil, v.Refusal
	}
	err := v.CheckDoubts(c)
	if err != nil {
		return nil, err
	}
	// This comes last, because callers wait for a host's statement.
	if v.Proof == "" {
		return nil, ErrUnvouched
	}
	return &Approval{v.Recovery}, nil
}

// ErrUnvouched is the refusal of a recovery without a Proof.
var ErrUnvouched = finding(Unvouched, "the recovering node is virtual, and no host that you know vouches for its key")

// Previous returns the key of the ledger that the approved recovery has read.
func (a *Approval) Previous() string { return a.recovery.Previous.ServiceKey }

// Seal encrypts a member's share for the approved recovery.
func (a *Approval) Seal(member synod.MemberID, share secrets.Share) ([]byte, error) {
	return a.recovery.Seal(member, share)
}
