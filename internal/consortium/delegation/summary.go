package delegation

import (
	"cmp"
	"crypto/ecdsa"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"synod"
	"synod/internal/base/printable"
	"synod/internal/crypto/identity"
	"synod/internal/crypto/trusted"
	"synod/internal/govwire"
	"synod/internal/govwire/displayname"
	"synod/internal/store/founding"
	"synod/internal/store/tables"
	"synod/internal/trust/succession"
)

// Input has a service's responses.
type Input struct {
	Service string // the fingerprint of the service's key
	// The responses at govwire.PathKeepers, PathMembers and PathInfo. Keepers is nil for a node without that route.
	Keepers, Members, Info []byte
	// Tables has the digests of the anchor at /node/founding, or is nil while the service is not open.
	Tables *founding.Digests
	Now    time.Time
}

// Keeper describes the keeper of one member.
type Keeper struct {
	Member     synod.MemberID `json:"member"`
	Name       string         `json:"name"`
	Key        string         `json:"key,omitempty"`
	State      State          `json:"state"`
	Reason     string         `json:"reason,omitempty"`
	Reported   time.Time      `json:"reported,omitzero"`
	Holds      synod.TxID     `json:"holds,omitzero"`
	Signed     Succession     `json:"-"`
	Remedy     Remedy         `json:"-"`
	Votes      []string       `json:"-"`
	NextReport time.Time      `json:"-"`
}

// Summary says whether keepers would bring a service back. Its counts are for people, and decide no trust.
type Summary struct {
	// Keepers has an entry for each member that is no operator.
	Keepers []Keeper `json:"keepers"`
	// Ready counts the keepers that would act, and Needed is a majority of the members. A succession needs
	// that many, and so does the vote under the shipped constitutions.
	Ready  int `json:"ready"`
	Needed int `json:"needed"`
	// Shares counts the shares of these keepers. SharesNeeded is 0 if only operators hold shares.
	Shares       int  `json:"shares"`
	SharesNeeded int  `json:"shares_needed"`
	Enough       bool `json:"enough"`
}

// Summarize verifies the keepers' reports, and counts those that are alive and current.
func Summarize(in Input) (*Summary, error) {
	members, reports, threshold, err := in.decode()
	if err != nil {
		return nil, fmt.Errorf("the service's members and keepers: %w", err)
	}
	s := &Summary{Keepers: []Keeper{}}
	parties, ready := map[string]bool{}, map[string]bool{} // two members with one key count once
	for _, m := range members {
		if tables.IsOperator(m.Data) {
			continue
		}
		k, party, err := in.describe(m, reports[m.ID])
		if err != nil {
			return nil, err
		}
		s.Keepers = append(s.Keepers, k)
		if !m.Admitted { // until it is active, it counts neither for a vote nor for a trust file
			parties[party] = true
		}
		shares := sharesOf(m.Role, threshold)
		if shares > 0 {
			s.SharesNeeded = threshold
		}
		if k.acts() {
			ready[party] = true
			s.Shares += shares
		}
	}
	s.Ready = len(ready)
	s.Needed = succession.Majority(len(parties))
	s.Enough = s.Ready >= s.Needed && s.Shares >= s.SharesNeeded
	return s, nil
}

func (in Input) decode() (members []govwire.Member, reports map[synod.MemberID][]byte, threshold int, err error) {
	var list govwire.List[govwire.Member]
	var info govwire.Info
	var keepers govwire.List[govwire.KeeperMessages]
	err = errors.Join(json.Unmarshal(in.Members, &list), json.Unmarshal(in.Info, &info))
	if err == nil && in.Keepers != nil {
		err = json.Unmarshal(in.Keepers, &keepers)
	}
	reports = map[synod.MemberID][]byte{}
	for _, k := range keepers.Value {
		reports[k.Member] = k.Report
	}
	return list.Value, reports, info.Threshold(), err
}

// describe also returns the fingerprint of the member's key.
func (in Input) describe(m govwire.Member, message []byte) (Keeper, string, error) {
	cert, err := identity.ParseCertPEM([]byte(m.Certificate))
	if err != nil {
		return Keeper{}, "", fmt.Errorf("the certificate of member %.64q: %w", string(m.ID), err)
	}
	k := Keeper{Member: identity.MemberIDOf(cert.Raw), Key: m.KeeperKey(), State: None}
	name := cmp.Or(displayname.OfJSON(m.Data, m.Certificate), string(k.Member))
	k.Name = printable.OneLine(fmt.Sprintf("%.64s", name))
	key, canSign := cert.PublicKey.(*ecdsa.PublicKey)
	if k.Key == "" || !canSign {
		return k, trusted.Fingerprint(cert), nil
	}
	report, at := verifyReport(message, key, k.Key, in.Service)
	if report != nil {
		k.Reported = at
		k.Holds = report.Holds
		k.Signed = report.Signed
		k.Remedy = report.Remedy
		k.Votes = report.Votes
		k.NextReport = at.Add(report.interval())
	}
	k.State, k.Reason = in.stateOf(m, report, at)
	return k, trusted.Fingerprint(cert), nil
}

func (in Input) stateOf(m govwire.Member, r *Report, at time.Time) (State, string) {
	switch {
	case m.Status != tables.MemberActive:
		return Blocked, "the member is not active"
	case r == nil || !r.isRecent(at, in.Now):
		return Silent, ""
	case r.State != Ready && r.State != Recovering:
		return Blocked, r.Reason
	case in.Tables != nil && (r.State == Recovering || r.Tables != *in.Tables):
		return Behind, r.Reason
	}
	return r.State, r.Reason
}

func (k Keeper) acts() bool { return k.State == Ready || k.State == Recovering }

// sharesOf counts an owner's share as all that are needed, because it is the whole key.
func sharesOf(role tables.RecoveryRole, threshold int) int {
	switch role {
	case tables.RecoveryOwner:
		return threshold
	case tables.RecoveryParticipant:
		return 1
	default:
		return 0
	}
}

// Problem says why a member's keeper would not act, or returns "".
func (k Keeper) Problem() string {
	switch k.State {
	case None:
		return k.Name + " has no keeper"
	case Silent:
		return "the keeper of " + k.Name + " does not report"
	case Behind:
		return "the keeper of " + k.Name + " does not hold the last change yet"
	case Blocked:
		return "the keeper of " + k.Name + " needs its member: " + k.Reason
	default:
		return ""
	}
}

// problemsMax keeps the sentence of a large consortium readable.
const problemsMax = 5

// String says in one line how many keepers are ready, and which are not.
func (s *Summary) String() string {
	text := fmt.Sprintf("keepers running and up to date: %d of %d, and a recovery needs %d", s.Ready, len(s.Keepers), s.Needed)
	if s.Shares < s.SharesNeeded && s.Ready >= s.Needed {
		text += fmt.Sprintf("; they hold only %d of the %d shares that a recovery needs", s.Shares, s.SharesNeeded)
	}
	var problems []string
	for _, k := range s.Keepers {
		if !k.acts() {
			problems = append(problems, k.Problem())
		}
	}
	if len(problems) > problemsMax {
		problems = append(problems[:problemsMax], fmt.Sprintf("and %d more", len(problems)-problemsMax))
	}
	return strings.Join(append([]string{text}, problems...), "; ")
}
