package charter

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"synod"
	"synod/internal/base/reboot"
	"synod/internal/base/textfile"
	"synod/internal/crypto/anykey"
	"synod/internal/crypto/identity"
	"synod/internal/store/tables"
	"synod/internal/trust/evidence"
)

// Format is the value of Charter.Format.
const Format = "synod charter 1"

// Charter says what is founded. All that it does not name must be empty or the default.
type Charter struct {
	Format   string    `json:"format"`
	Name     string    `json:"name,omitempty"` // for people; it is not compared
	Members  []Member  `json:"members"`
	Operator *Operator `json:"operator,omitempty"` // only in a managed network
	// Threshold is the number of shares that a recovery needs.
	Threshold uint64 `json:"recovery_threshold"`
	// Constitution is the SHA-256 of the whole text. In a managed network, OwnConstitution is that
	// of the part which the founders wrote, unless they use the shipped one.
	Constitution    string `json:"constitution"`
	OwnConstitution string `json:"own_constitution,omitempty"`
	// Application and LedgerSetup are what the constitution installs by itself.
	Application *Application `json:"application,omitempty"`
	LedgerSetup []Action     `json:"ledger_setup,omitempty"`
	// Code is a policy file with only the allowed code. Without it, code is not compared.
	Code json.RawMessage `json:"code,omitempty"`
	// AllowVirtualNodes accepts a service on hardware whose members can give its key to a virtual node.
	AllowVirtualNodes bool            `json:"allow_virtual_nodes,omitempty"`
	AfterReboot       string          `json:"after_reboot"` // keepers, sealed-resume or people
	Limits            Limits          `json:"limits,omitzero"`
	ServiceData       json.RawMessage `json:"service_data,omitempty"`
}

// Member is a founder. Its fields are spelled as in the first node's configuration, because the
// founding statement has a digest of these bytes.
type Member struct {
	Name          string              `json:"name,omitempty"` // for people; it is not compared
	Certificate   string              `json:"certificate"`
	EncryptionKey string              `json:"encryption_key,omitempty"`
	Data          json.RawMessage     `json:"data,omitempty"`
	RecoveryRole  tables.RecoveryRole `json:"recovery_role,omitempty"`
}

// Operator is the one member that a managed service adds. The server chooses its keys.
type Operator struct {
	Data  json.RawMessage `json:"data"`
	Share bool            `json:"recovery_share"`
}

// Application is the first application of a managed network.
type Application struct {
	Name   string `json:"name"`
	Digest string `json:"digest"` // as in a policy file
}

// Limits is the rest of the service's configuration. Zero is the default.
type Limits struct {
	NodeCertificateDays    uint64 `json:"maximum_node_certificate_validity_days,omitempty"`
	ServiceCertificateDays uint64 `json:"maximum_service_certificate_validity_days,omitempty"`
	RecentProposals        uint64 `json:"recent_cose_proposals_window_size,omitempty"`
}

func (l Limits) withDefaults() Limits {
	return Limits{
		NodeCertificateDays:    cmp.Or(l.NodeCertificateDays, tables.DefaultNodeCertDays),
		ServiceCertificateDays: cmp.Or(l.ServiceCertificateDays, tables.DefaultServiceCertDays),
		RecentProposals:        cmp.Or(l.RecentProposals, tables.DefaultRecentProposalsWindow),
	}
}

// Parse reads a charter's file.
func Parse(file []byte) (*Charter, error) {
	text, err := textfile.Decode(file)
	if err != nil {
		return nil, err
	}
	var kind struct {
		Format string `json:"format"`
	}
	if err := textfile.UnmarshalUnique(text, &kind); err != nil {
		return nil, fmt.Errorf("not a charter: %w", err)
	}
	if kind.Format != Format {
		return nil, fmt.Errorf("the file has the format %.60q, want %q: pass a charter, or use the release that wrote it", kind.Format, Format)
	}
	c := &Charter{}
	if err := textfile.UnmarshalStrict(text, c); err != nil { // a misspelled name would leave something unchecked
		return nil, err
	}
	return c, c.validate()
}

// Encode returns the charter's file. It fills in Format and AfterReboot.
func (c *Charter) Encode() ([]byte, error) {
	c.Format = Format
	c.AfterReboot = cmp.Or(c.AfterReboot, reboot.People.Words().Name)
	if err := c.validate(); err != nil {
		return nil, err
	}
	var out bytes.Buffer
	enc := json.NewEncoder(&out)
	enc.SetEscapeHTML(false) // members' data has to keep its spelling
	enc.SetIndent("", "  ")
	err := enc.Encode(c)
	return out.Bytes(), err
}

// SetCode takes the allowed code from a policy, which may be nil. The rest of a policy describes
// a service that exists already.
func (c *Charter) SetCode(p *evidence.Policy) (err error) {
	if p == nil {
		return nil
	}
	if !p.NamesCode() {
		return errNoCode
	}
	code := evidence.Policy{
		SNP: p.SNP, TDX: p.TDX, AzureCVM: p.AzureCVM, Virtual: p.Virtual, NodeJoinPolicy: p.NodeJoinPolicy,
		SNPEarlier: p.SNPEarlier, TDXEarlier: p.TDXEarlier, AzureCVMEarlier: p.AzureCVMEarlier,
	}
	c.Code, err = code.Encode()
	return err
}

var errNoCode = errors.New("the policy lists no allowed code: write a policy with synod attest policy or synod image measure")

// Reboot returns the choice in AfterReboot, or "" if it is invalid.
func (c *Charter) Reboot() reboot.Choice {
	choice, _ := reboot.Parse(c.AfterReboot)
	return choice
}

// Names reports whether a member is one of the founders.
func (c *Charter) Names(id synod.MemberID) bool {
	return slices.ContainsFunc(c.Members, func(m Member) bool { return m.ID() == id })
}

func (c *Charter) validate() error {
	seen := map[synod.MemberID]bool{}
	for i := range c.Members {
		m := &c.Members[i]
		m.spellAsStored()
		id := m.ID()
		switch {
		case id == "":
			return fmt.Errorf("members[%d].certificate: want an X.509 certificate in PEM", i)
		case seen[id]:
			return fmt.Errorf("members[%d].certificate: an earlier member has the same one", i)
		case KeyFingerprint(m.EncryptionKey) == unreadableKey:
			return fmt.Errorf("members[%d].encryption_key: want one public key in PEM", i)
		case !slices.Contains([]tables.RecoveryRole{tables.RecoveryNonParticipant, tables.RecoveryParticipant, tables.RecoveryOwner}, m.Role()):
			return fmt.Errorf("members[%d].recovery_role is %.40q, want NonParticipant, Participant or Owner", i, m.RecoveryRole)
		}
		seen[id] = true
	}
	if digest, err := hex.DecodeString(c.Constitution); err != nil || len(digest) != sha256.Size {
		return fmt.Errorf("constitution is %.80q, want the SHA-256 of its text in hex", c.Constitution)
	}
	if c.Reboot() == "" {
		return fmt.Errorf("after_reboot is %.40q, want keepers, sealed-resume or people", c.AfterReboot)
	}
	if c.Code == nil {
		return nil
	}
	policy, err := evidence.ParsePolicy(c.Code)
	if err != nil {
		return fmt.Errorf("code: %w", err)
	}
	if !policy.NamesCode() {
		return fmt.Errorf("code: %w", errNoCode)
	}
	if c.wantsSealing() && !allowsCodeThatSeals(*policy) {
		return errCannotSeal
	}
	return nil
}

// canonical returns a JSON value with its keys in order, as the management API stores it. No value is null.
func canonical(text json.RawMessage) string {
	dec := json.NewDecoder(bytes.NewReader(text))
	dec.UseNumber()
	var value any
	if len(text) > 0 && dec.Decode(&value) != nil {
		return string(text)
	}
	ordered, err := json.Marshal(value)
	if err != nil {
		return string(text)
	}
	return string(ordered)
}

// spellAsStored writes the certificate and the key as a node stores them. The founding statement has a digest of
// these bytes, so a missing line end in a manifest would look like another member. Unreadable text stays as it is.
func (m *Member) spellAsStored() {
	leaf, err := anykey.Leaf([]byte(m.Certificate))
	if err == nil {
		m.Certificate = identity.CertPEM(leaf.Raw)
	}
	key, err := anykey.Public([]byte(m.EncryptionKey))
	if err == nil {
		m.EncryptionKey = string(key)
	}
}
