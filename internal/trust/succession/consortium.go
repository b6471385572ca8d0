package succession

import (
	"errors"
	"fmt"
	"slices"

	"synod/internal/crypto/identity"
	"synod/internal/crypto/trusted"
	"synod/internal/govwire"
	"synod/internal/govwire/displayname"
	"synod/internal/store/tables"
	"synod/receipt"
)

// MembersMax is the size of the largest set of members. Its statement fits into one message.
const MembersMax = 500

// Consortium is the part of a trust file that says who speaks for a service.
type Consortium struct {
	// ServiceCertificate carries the key that the service had when the file was written, PEM.
	ServiceCertificate string   `json:"service_certificate"`
	Members            []Member `json:"members"`
	// Threshold is how many members speak for all. It is more than half of them.
	Threshold int `json:"threshold"`
	// Floor is a root that this key has signed. Every accepted history extends it.
	Floor *receipt.SignedRoot `json:"floor"`
	// OpenProposals has the IDs of the proposals that were open at the floor. Members sign a change of members
	// when they vote, so for these proposals a signature from before the floor counts too.
	// It also has the open activations; see Awaited.
	OpenProposals []string `json:"open_proposals,omitempty"`
	// Shareholders is a digest of who held recovery shares. It only serves to say that the file is outdated.
	Shareholders string `json:"shareholders,omitempty"`
}

// Member is a member that is no operator.
type Member struct {
	// Key is the SHA-256 of the member's public signing key (SubjectPublicKeyInfo), in hex.
	Key string `json:"key"`
	// Keeper is the same for the key of the member's keeper at the floor, if it had one.
	Keeper  string `json:"keeper,omitempty"`
	Comment string `json:"comment,omitempty"`
	// Inactive is set if a service lists the member as not active yet. No file has it.
	Inactive bool `json:"-"`
}

// Majority returns the smallest number that is more than half of n.
func Majority(n int) int { return n/2 + 1 }

// Service returns the identity that the file names.
func (c *Consortium) Service() (trusted.Identity, error) {
	text := []byte(c.ServiceCertificate)
	id, err := services.Get(text, func() (trusted.Identity, error) { return trusted.Parse(text) })
	if err != nil {
		return id, fmt.Errorf("service_certificate: %w", err)
	}
	return id, nil
}

// Validate refuses a consortium that cannot be used, and brings its keys into the form in which they are compared.
func (c *Consortium) Validate() error {
	service, err := c.Service()
	if err != nil {
		return err
	}
	if len(c.Members) == 0 || len(c.Members) > MembersMax {
		return fmt.Errorf("members has %d entries, want 1 to %d", len(c.Members), MembersMax)
	}
	for i := range c.Members {
		key, err := trusted.ParseFingerprint(c.Members[i].Key)
		if err != nil {
			return fmt.Errorf("members[%d].key: %w", i, err)
		}
		c.Members[i].Key = key.Fingerprint()
		if c.Members[i].Keeper == "" {
			continue
		}
		key, err = trusted.ParseFingerprint(c.Members[i].Keeper)
		if err != nil {
			return fmt.Errorf("members[%d].keeper: %w", i, err)
		}
		c.Members[i].Keeper = key.Fingerprint()
	}
	if len(Keys(c.Members)) != len(c.Members) {
		return errors.New("members has a key twice: list each key once")
	}
	least := Majority(len(c.Members))
	if c.Threshold < least || c.Threshold > len(c.Members) {
		return fmt.Errorf("threshold is %d, want %d to %d: it must be more than half of the members", c.Threshold, least, len(c.Members))
	}
	if c.Floor == nil {
		return errors.New(`the field "floor" is missing`)
	}
	input := fmt.Appendf(nil, "%d %s%s %s%s", len(c.ServiceCertificate), c.ServiceCertificate, c.Floor.TxID, c.Floor.Root[:], c.Floor.Signature)
	_, err = floors.Get(input, func() (struct{}, error) {
		return struct{}{}, c.Floor.Verify(receipt.Options{ServiceCert: service.PEM()})
	})
	if err != nil {
		return fmt.Errorf(`the field "floor" is not a root that the key of service_certificate has signed: %w`, err)
	}
	return nil
}

// Needed returns how many of a set of n members must sign. A threshold above the majority also holds
// for later sets, as far as they have that many members.
func (c *Consortium) Needed(n int) int {
	if c.Threshold > Majority(len(c.Members)) {
		return max(Majority(n), min(c.Threshold, n))
	}
	return Majority(n)
}

// Keys returns the members' keys as a statement lists them: sorted, and each once.
func Keys(members []Member) []string {
	keys := make([]string, len(members))
	for i, m := range members {
		keys[i] = m.Key
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}

// ParseMembers reads the response of /gov/service/members, which is only the service's word.
func ParseMembers(response []byte) ([]Member, error) {
	listed, err := govwire.ParseMembers(response)
	if err != nil {
		return nil, fmt.Errorf("the list of members: %w", err)
	}
	return MembersOf(listed)
}

// MembersOf returns those of a service's members who count in a trust file.
//
// Operators are left out. Members who are not active yet are included, because an activation is no vote, and
// nobody would sign it. Two members with one key are one party, and count once.
func MembersOf(listed []govwire.Member) ([]Member, error) {
	var members []Member
	index := map[string]int{}
	for n, m := range listed {
		if tables.IsOperator(m.Data) {
			continue
		}
		cert, err := identity.ParseCertPEM([]byte(m.Certificate))
		if err != nil {
			return nil, fmt.Errorf("the certificate of member %d in the list: %w", n+1, err)
		}
		key := trusted.Fingerprint(cert)
		i, known := index[key]
		if !known {
			comment := fmt.Sprintf("%.64s, member %s", displayname.OfJSON(m.Data, m.Certificate), string(identity.MemberIDOf(cert.Raw)))
			i = len(members)
			index[key] = i
			members = append(members, Member{Key: key, Keeper: m.KeeperKey(), Comment: comment, Inactive: true})
		}
		members[i].Inactive = members[i].Inactive && m.Status == tables.MemberAccepted
	}
	return members, nil
}
