package signing

import (
	"errors"
	"fmt"

	"synod/internal/consortium/majority"
)

// ErrNeed says that responses are missing. The Gatherer's Need has their paths.
var ErrNeed = errors.New("responses of the node are missing")

// Reason says why nothing is signed, so that a command or a page can name its own remedy.
type Reason string

// The reasons.
const (
	ReasonAgain       Reason = "again"        // the state is not committed yet: begin again, with no responses
	ReasonNotOpen     Reason = "not_open"     // the recovery is not finished
	ReasonUnsupported Reason = "unsupported"  // the node is of CCF
	ReasonNotMember   Reason = "not_member"   // the signer is an operator, or no member
	ReasonNoRecord    Reason = "no_record"    // nothing of the member's own says who the members are
	ReasonNoPrevious  Reason = "no_previous"  // nothing of the member's own says which service was lost
	ReasonNeedsPolicy Reason = "needs_policy" // a service on hardware needs a policy that names its code
	ReasonRecovery    Reason = "recovery"     // the recovery fails its check
	ReasonBanned      Reason = "banned"       // members have banned the recovering node's machine or code
	ReasonReadmits    Reason = "readmits"     // the recovered join policy undoes a ban
	ReasonLoss        Reason = "loss"         // the history lacks what the member has seen or signed
	ReasonChanged     Reason = "changed"      // the review has other doubts, such as changed tables
	ReasonNoProof     Reason = "no_proof"     // the node lacks the ledger files that would prove its history
	ReasonCopy        Reason = "copy"         // the service is a copy beside the original
	ReasonUnread      Reason = "unread"       // only the service says what a proposal does
	ReasonUnproven    Reason = "unproven"     // too few members have signed the service's key or members
)

// Error is a refusal to sign.
type Error struct {
	Reason  Reason `json:"reason"`
	Message string `json:"message"`
	// Lost is the value of Recovery.AcceptLoss that accepts a ReasonLoss.
	Lost uint64 `json:"lost,omitempty"`
	// Changes is the value of Recovery.AcceptChanges that accepts a ReasonChanged. A ReasonLoss may need it too.
	Changes string `json:"changes,omitempty"`
	// SilentKeeper says that a doubt ends as soon as the member's keeper reports.
	SilentKeeper bool `json:"-"`
	// Machine says that a doubt is about the machine or the code that would get the share.
	Machine bool `json:"machine,omitempty"`
	// Bans is recovery.Finding.Bans, and Repeat has the actions that end a ReasonReadmits.
	Bans   []string          `json:"bans,omitempty"`
	Repeat []majority.Action `json:"-"`
}

// Error returns the message.
func (e *Error) Error() string { return e.Message }

// ReasonOf returns the reason of a refusal, and "" for any other error.
func ReasonOf(err error) Reason {
	refusal, ok := errors.AsType[*Error](err)
	if !ok {
		return ""
	}
	return refusal.Reason
}

func refuse(reason Reason, format string, a ...any) error {
	return &Error{Reason: reason, Message: fmt.Sprintf(format, a...)}
}
