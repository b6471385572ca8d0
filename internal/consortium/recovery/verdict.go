package recovery

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"synod/internal/base/sha256hex"
	"synod/internal/consortium/majority"
	"synod/internal/store/founding"
)

// Kind names a refusal, a doubt or a notice.
type Kind string

// The refusals. No consent answers them.
const (
	OtherService Kind = "other_service" // no recovery leads from the known key to the new one
	NeedsPolicy  Kind = "needs_policy"  // hardware is involved, and the member's policy names no code
	Evidence     Kind = "evidence"      // a node is outside that policy, or is virtual after hardware
	Banned       Kind = "banned"        // members have decided against a node's code or machine
	Readmits     Kind = "readmits"      // the recovered join policy undoes such a decision
	Unvouched    Kind = "unvouched"     // a node is virtual, and nothing says whose it is
)

// The doubts. Among virtual nodes, some are notices; see notice.go.
const (
	Loss         Kind = "loss"          // the ledger lacks committed transactions
	Fork         Kind = "fork"          // the history lacks a later key of the service
	Tables       Kind = "tables"        // digests differ from the anchor's
	JoinPolicy   Kind = "join_policy"   // so does that of the join policy, to which a recovery adds its own code
	Machine      Kind = "machine"       // the member's baseline does not allow a node's code or machine
	UndecidedBan Kind = "undecided_ban" // the member has voted for a ban that no Ban expresses
	OwnVote      Kind = "vote"          // a Vote has not passed in this ledger
	UnseenResult Kind = "unseen_result" // the digests do not tell whether it has
	Returns      Kind = "returns"       // a member, a user or a role is back, whose removal the member has seen
	Copy         Kind = "copy"          // see CopyMark
	SilentKeeper Kind = "silent_keeper" // the member's keeper has not said what it has signed
	NoState      Kind = "no_state"      // there is no anchor to compare with
	NoStatement  Kind = "no_statement"  // the node shows no founding statement, like one of CCF
	Snapshot     Kind = "snapshot"      // the ledger does not record the snapshot that the node has loaded
	VirtualNodes Kind = "virtual_nodes" // the node would give its keys to virtual nodes
)

// Finding is a refusal, a doubt or a notice.
type Finding struct {
	Kind Kind   `json:"kind"`
	Text string `json:"text"`
	// Details has the digests and IDs that Text puts into words, for auditors.
	Details string `json:"details,omitempty"`
	// Lost is the number of transactions that a Loss or a Fork costs, besides those that the member has not seen.
	Lost uint64 `json:"lost,omitempty"`
	// Bans has the names of those that a member would have to lift to end a refusal, or a doubt of the kind Returns.
	Bans []string `json:"bans,omitempty"`
}

func (f *Finding) isSame(other Finding) bool {
	return f.Kind == other.Kind && f.Text == other.Text && f.Details == other.Details && f.Lost == other.Lost
}

// Error returns the text.
func (f *Finding) Error() string { return f.Text }

// id names a doubt within one recovery.
func (f *Finding) id() string {
	return sha256hex.Sum([]byte(string(f.Kind) + "\x00" + cmp.Or(f.Details, f.Text)))
}

// isSettledOnce is false for a loss and a copy, which need their answers in each step.
func (f *Finding) isSettledOnce() bool { return f.Lost == 0 && f.Kind != Copy }

// Settles returns the value of Known.Accepted for a member who has accepted some doubts.
func Settles(doubts []Finding) []string {
	var ids []string
	for _, d := range doubts {
		if d.isSettledOnce() {
			ids = append(ids, d.id())
		}
	}
	return ids
}

func finding(kind Kind, format string, a ...any) *Finding {
	return &Finding{Kind: kind, Text: fmt.Sprintf(format, a...)}
}

// Proof is what shows that a new key is that of a recovery, and not of whoever responds at the service's address.
type Proof string

// The proofs.
const (
	ProofEvidence Proof = "evidence" // hardware attests code that the member's policy allows
	ProofNamed    Proof = "named"    // see Known.Named and Known.Signed
	ProofHost     Proof = "host"     // a known host has vouched for each virtual node
	ProofOwn      Proof = "own"      // the member has signed the succession elsewhere
)

// Verdict is the result of a review. Without a Proof, all of it is hearsay.
type Verdict struct {
	// Recovery is the newest founding statement, with the anchor that it was compared with. It is nil for OtherService.
	Recovery *founding.Checked `json:"recovery"`
	Proof    Proof             `json:"proof,omitempty"`
	Refusal  *Finding          `json:"refusal,omitempty"`
	Doubts   []Finding         `json:"doubts,omitempty"`
	// Notices tell a person what has happened. They stop nobody, and are no warnings.
	Notices []Finding `json:"notices,omitempty"`
	// Lost is the largest loss among the doubts. ID names the recovery with that number, all other doubts, and the notices.
	Lost uint64 `json:"lost,omitempty"`
	ID   string `json:"id"`
	// Settles is what a member who consents to ID need not be asked again in a later step; see Known.Accepted.
	Settles []string `json:"settles,omitempty"`
	// Readmits is a refusal that ends once the recovering service has passed the actions in Repeat. It may be nil.
	Readmits *Finding          `json:"readmits,omitempty"`
	Repeat   []majority.Action `json:"-"`
	// Again is for a member who has accepted the doubts of the kind Returns.
	Again Again `json:"again,omitzero"`
	// Changed has the groups of tables that differ from those that the member knows.
	Changed []TableGroup `json:"changed,omitempty"`
	// SeenAt is when the member saw the lost service last, if its state says so.
	SeenAt time.Time `json:"seen_at,omitzero"`
	// Dropped has the keys that the member knows, and the history lacks.
	Dropped []string `json:"-"`

	withoutLoss string    // see idWith
	approved    *Baseline // see Approval
	offer       *Offer
	lineage     []string
}

// Find returns the first doubt of one of the kinds, or nil.
func (v *Verdict) Find(kinds ...Kind) *Finding {
	i := slices.IndexFunc(v.Doubts, func(d Finding) bool { return slices.Contains(kinds, d.Kind) })
	if i < 0 {
		return nil
	}
	return &v.Doubts[i]
}

// identify leaves out the texts of losses, which differ between the members of one command.
func (v *Verdict) identify() {
	parts := []string{v.Recovery.ServiceKey, v.Recovery.Digest}
	for _, d := range v.Doubts {
		if d.isSettledOnce() {
			parts = append(parts, string(d.Kind), cmp.Or(d.Details, d.Text))
		}
	}
	v.Settles = Settles(v.Doubts)
	v.withoutLoss = strings.Join(parts, "\x00")
	v.ID = v.idWith(v.Lost)
}

// idWith returns the ID that this verdict would have with another loss.
func (v *Verdict) idWith(lost uint64) string {
	if lost == 0 {
		return sha256hex.Sum([]byte(v.withoutLoss))
	}
	return sha256hex.Sum(fmt.Append(nil, v.withoutLoss, "\x00lost\x00", lost))
}
