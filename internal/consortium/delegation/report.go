package delegation

import (
	"crypto/ecdsa"
	"encoding/json"
	"fmt"
	"time"

	"synod"
	"synod/internal/base/printable"
	"synod/internal/crypto/cose"
	"synod/internal/crypto/identity"
	"synod/internal/store/founding"
)

// version is that of reports and of hosts' statements.
const version = 1

// State is what a keeper does.
type State string

// A keeper reports the first three states. Summarize finds the others.
const (
	Ready      State = "ready"      // it has just proven the service's history and quorum, and would act
	Recovering State = "recovering" // it takes part in a recovery, or waits for its time to do so
	Blocked    State = "blocked"    // it will not act without its person

	None   State = "none"   // the member has no keeper
	Silent State = "silent" // the primary has no recent report
	Behind State = "behind" // it does not hold the last change of the rules yet
)

// Remedy says what the member of a blocked keeper has to do.
type Remedy string

// The remedies.
const (
	RemedyAccept  Remedy = "accept"  // look at the alerts, and accept them
	RemedyApprove Remedy = "approve" // take the keeper's part in this recovery
	RemedySign    Remedy = "sign"    // decide between two services
	RemedySetup   Remedy = "setup"   // set the keeper up again
	RemedyDisk    Remedy = "disk"    // repair the keeper's directory
	RemedyHelper  Remedy = "helper"  // repair the key helper
)

// Report is what a keeper says about itself after each poll. Everybody can read it.
type Report struct {
	Version int   `json:"version"`
	State   State `json:"state"`
	// Reason says why it is blocked, or what it waits for. It must not name files or addresses of the keeper's machine.
	Reason string `json:"reason,omitempty"`
	// Remedy is set if it is blocked.
	Remedy Remedy `json:"remedy,omitempty"`
	// Holds is the newest transaction that the keeper demands of a recovery, and Tables the digests that it demands.
	Holds  synod.TxID       `json:"holds,omitzero"`
	Tables founding.Digests `json:"tables"`
	// Votes has a digest of each proposal for which it has saved its member's yes: those that are open, or have passed lately.
	Votes []string `json:"votes,omitempty"`
	// Signed is the last succession that it has signed, if any.
	Signed Succession `json:"signed,omitzero"`
	// IntervalSeconds is the time until its next report.
	IntervalSeconds uint32 `json:"interval_seconds"`
}

// VotesMax keeps a report within the size that nodes take.
const VotesMax = 48

// Succession names a recovered service's key, and the root with which a keeper has signed for it.
type Succession struct {
	ServiceKey string     `json:"service_key"`
	Root       synod.TxID `json:"root"`
}

// Encode returns the payload for client.Member.SubmitKeeperReport.
func (r Report) Encode() ([]byte, error) {
	r.Version = version
	r.Reason = shortened(r.Reason)
	r.Votes = r.Votes[:min(len(r.Votes), VotesMax)]
	return json.Marshal(r)
}

func shortened(reason string) string { return fmt.Sprintf("%.400s", reason) }

// A keeper is alive until it has missed this many reports. The margin is for slow polls and for clocks that differ.
const (
	missedMax = 3
	margin    = 15 * time.Second
)

// isRecent reports whether a report from a time shows that its keeper is alive.
func (r *Report) isRecent(at, now time.Time) bool {
	return now.Sub(at).Abs() <= missedMax*r.interval()+margin
}

func (r *Report) interval() time.Duration {
	return min(time.Duration(r.IntervalSeconds)*time.Second, 24*time.Hour)
}

// verifyReport returns a report with its time, or nil unless this keeper of this member has signed it for this service.
func verifyReport(message []byte, member *ecdsa.PublicKey, keeper, service string) (*Report, time.Time) {
	m, err := cose.Parse(message)
	if err != nil {
		return nil, time.Time{}
	}
	h, err := m.Gov()
	if err != nil || h.MsgType != cose.MsgKeeperReport || h.Service != service || h.CreatedAt > createdAtMax {
		return nil, time.Time{}
	}
	d, err := m.VerifyMemberOrKeeper(member)
	if err != nil || d == nil || identity.ServiceKID(d.Keeper()) != keeper {
		return nil, time.Time{}
	}
	r := &Report{}
	err = json.Unmarshal(m.Payload, r)
	if err != nil || r.Version != version {
		return nil, time.Time{}
	}
	r.Reason = printable.OneLine(shortened(r.Reason))
	return r, time.Unix(int64(h.CreatedAt), 0).UTC()
}

// createdAtMax is in the year 2286. JSON cannot encode much later times, so one report could break a summary.
const createdAtMax = 9_999_999_999
