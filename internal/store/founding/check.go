package founding

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"synod"
	"synod/internal/base/sha256hex"
	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/tdx"
	"synod/internal/store/secrets"
	"synod/internal/store/sharekey"
	"synod/internal/store/tables"
)

// Expected is what a member knows about a recovery. Nothing in it may come from the recovering
// node or its operator, except Service.
type Expected struct {
	// Verifier has the member's policy.
	Verifier attest.Verifier
	// Constitutions are the digests that the member accepts; none: all.
	Constitutions []string
	// Service is the key of the service that the member talks to.
	Service string
	// Previous are the keys that the lost service may have had.
	Previous []string
}

// Checked is the statement of a recovery that is as a member expects it.
type Checked struct {
	Statement
	Digest   string `json:"digest"`
	Hardware bool   `json:"hardware"` // without it, the statement proves nothing
	// Seen is the member's anchor, if that is of the lost service. One of another key can refuse a
	// ledger, but vouches for none: the host may have made that service.
	Seen *Anchor `json:"seen,omitempty"`
	// Claims are those of the statement's evidence.
	Claims attest.Claims `json:"-"`
}

// EvidenceRefused begins the errors of Check that are about the evidence.
const EvidenceRefused = "the evidence of the founding statement is refused: "

// Check checks the statement of a recovery. row is nil if the node has shown none.
func Check(row *tables.Founding, want Expected) (*Checked, error) {
	if want.Verifier.Policy == nil {
		return nil, errors.New("the policy names no code")
	}
	if row == nil {
		return nil, errors.New("the node shows no founding statement: start the recovery again, with a node of this release")
	}
	if !row.Evidence.OfNode() {
		return nil, fmt.Errorf(EvidenceRefused+"%w: no node makes %.40q", attest.ErrUnsupported, row.Evidence.Format)
	}
	// Intel's collateral must be current. A member has its own clock, and its policy may have no minimum.
	e := row.Evidence
	claims, err := want.Verifier.Verify(e.ForVerifier(), ReportData(row.Statement))
	if errors.Is(err, tdx.ErrExpired) {
		err = fmt.Errorf("%w: the operator must start the recovery again", err)
	}
	if err != nil {
		return nil, fmt.Errorf(EvidenceRefused+"%w", err)
	}
	s, err := Parse(row.Statement)
	if err != nil {
		return nil, err
	}
	hardware := e.OnHardware()
	switch {
	case s.Previous == nil:
		return nil, errors.New("the founding statement is that of a new service, not of a recovery")
	case s.ServiceKey != want.Service:
		return nil, fmt.Errorf("the founding statement is that of the service with key %.64q, but the service's certificate has key %s", s.ServiceKey, want.Service)
	case !slices.Contains(want.Previous, s.Previous.ServiceKey):
		return nil, fmt.Errorf("the ledger is signed with key %.64q, which is not that of your copy of the previous identity (%s)",
			s.Previous.ServiceKey, strings.Join(want.Previous, ", "))
	case hardware && !s.TwinsOnly:
		return nil, errors.New("the founding statement lets nodes with other code join before the ledger is proven")
	case claims.SNP != nil && !onlyOn(s.TwinChips, want.Verifier.Policy.SNP.Chips): // twins of a node on TDX have no chips of AMD
		return nil, ErrOtherChips
	case len(want.Constitutions) > 0 && !slices.Contains(want.Constitutions, s.Tables.Constitution):
		return nil, fmt.Errorf("the ledger has the constitution %.64q, which the policy does not allow", s.Tables.Constitution)
	}
	return &Checked{Statement: *s, Digest: Digest(row.Statement), Hardware: hardware, Claims: claims}, nil
}

// ErrOtherChips refuses a recovery whose own node may be on an allowed chip.
var ErrOtherChips = errors.New("the ledger's join policy allows chips that your policy does not list, and nodes on them could read your share: " +
	"compare the chips in both")

// onlyOn reports whether chips allows no other chips than listed does. An empty list allows all.
func onlyOn(chips, listed []string) bool {
	return len(listed) == 0 || len(chips) > 0 && !slices.ContainsFunc(chips, func(chip string) bool { return !slices.Contains(listed, chip) })
}

// Seal encrypts a member's share for the statement's share key.
func (c *Checked) Seal(member synod.MemberID, share secrets.Share) ([]byte, error) {
	if c.Kind != Recovery { // its tables decide who gets the share key, and a former node can have sealed its own
		return nil, fmt.Errorf("the founding statement is that of a %.16s, not of a recovery: a resume takes no shares", c.Kind)
	}
	if share.OnHardware() && !c.Hardware {
		return nil, errors.New("the share is of a service on hardware, but the recovering node is virtual, and proves nothing: recover on confidential hardware")
	}
	plain := share.Bytes()
	defer clear(plain)
	return sharekey.Seal(c.ShareKey, member, plain)
}

// Anchor returns what a member knows about the recovered service before it is open.
func (c *Checked) Anchor() *Anchor {
	last := c.Previous.Last
	a := &Anchor{
		Version: AnchorVersion, ServiceKey: c.ServiceKey, Statement: c.Digest, Since: last.SeqNo + 1,
		Committed: last, Hardware: c.Hardware, Tables: c.Tables, Views: LastViews(c.Previous.ViewStarts, last.SeqNo),
	}
	if len(c.Previous.Links) > 0 { // on hardware, a recovery also drops all open proposals
		a.Link = sha256hex.Sum(c.Previous.Links[0])
		a.Root = c.Previous.Root
	}
	return a
}
