package charter

import (
	"bytes"
	"cmp"
	"encoding/pem"
	"fmt"
	"maps"
	"slices"
	"strings"

	"synod"
	"synod/internal/base/sha256hex"
	"synod/internal/crypto/anykey"
	"synod/internal/crypto/identity"
	"synod/internal/govwire"
	"synod/internal/store/tables"
)

// unreadableKey is the fingerprint of a text that is not exactly one public key.
const unreadableKey = "unreadable"

// KeyFingerprint returns the SHA-256 of an encryption key's DER, or NoKey.
func KeyFingerprint(text string) string {
	if text == "" || text == NoKey {
		return NoKey
	}
	// With a second block, a node could encrypt the share for another key than the one that is compared.
	if strings.Count(text, "-----BEGIN") != 1 || strings.Contains(text, "PRIVATE KEY") {
		return unreadableKey
	}
	standard, err := anykey.Public([]byte(text))
	block, rest := pem.Decode(standard)
	if err != nil || block == nil || len(bytes.TrimSpace(rest)) > 0 {
		return unreadableKey
	}
	return sha256hex.Sum(block.Bytes)
}

// idOf returns the ID of the member with a certificate, or "" if the text is none.
func idOf(certificate string) synod.MemberID {
	cert, err := identity.ParseCertPEM([]byte(certificate))
	if err != nil {
		return ""
	}
	return identity.MemberIDOf(cert.Raw)
}

// ID returns the member's ID, or "" if its certificate is invalid.
func (m Member) ID() synod.MemberID { return idOf(m.Certificate) }

// MemberID returns the member's ID, or "" if it has none.
func (o Own) MemberID() synod.MemberID { return cmp.Or(o.ID, idOf(o.Certificate)) }

// Has reports whether one of the member's encryption keys has a fingerprint.
func (o Own) Has(fingerprint string) bool {
	for _, key := range o.EncryptionKeys {
		if KeyFingerprint(key) == fingerprint {
			return true
		}
	}
	return false
}

// Role returns the member's recovery role, or its default.
func (m Member) Role() tables.RecoveryRole { return roleOf(m.RecoveryRole, m.EncryptionKey != "") }

func presentRole(m govwire.Member) tables.RecoveryRole { return roleOf(m.Role, m.EncryptionKey != "") }

func roleOf(stated tables.RecoveryRole, hasKey bool) tables.RecoveryRole {
	if hasKey {
		return cmp.Or(stated, tables.RecoveryParticipant)
	}
	return cmp.Or(stated, tables.RecoveryNonParticipant)
}

func label(name string, id synod.MemberID) string {
	if name == "" {
		return "member " + string(id)
	}
	return fmt.Sprintf("%s (%.12s)", name, string(id))
}

// member returns the service's member with an ID, or nil.
func (s *state) member(id synod.MemberID) *govwire.Member {
	i := slices.IndexFunc(s.members.Value, func(m govwire.Member) bool { return m.ID == id })
	if i < 0 {
		return nil
	}
	return &s.members.Value[i]
}

// others returns the service's members who are not founders.
func (c *check) others() []govwire.Member {
	founders := map[synod.MemberID]bool{}
	for _, m := range c.charter.Members {
		founders[m.ID()] = true
	}
	return slices.DeleteFunc(slices.Clone(c.state.members.Value), func(m govwire.Member) bool { return founders[m.ID] })
}

// compareOwnKeys checks that the members' shares go to their own keys. A charter from a co-founder
// does not replace this, because it can have the same wrong key as the service.
func (c *check) compareOwnKeys() error {
	for _, own := range c.in.Members {
		id := own.MemberID()
		if id == "" {
			return fmt.Errorf("the certificate of the member %q is not an X.509 certificate in PEM", own.Name)
		}
		who := label(own.Name, id)
		present := c.state.member(id)
		if present == nil && c.charter != nil && c.charter.Names(id) {
			c.differs(StageOwn, FieldMembers, "the service does not know you, %s", who)
			continue
		}
		if present == nil {
			// The host could add the member between this check and the acknowledgement.
			return fmt.Errorf("%s %w", who, ErrNoMember)
		}
		has := KeyFingerprint(present.EncryptionKey)
		if len(own.EncryptionKeys) == 0 && has != NoKey {
			c.warn("the service encrypts the recovery share of %s for the key %s, and no key of yours was found to compare it with. "+
				"If you do not hold this key, somebody else gets your share", who, has)
		}
		for _, source := range slices.Sorted(maps.Keys(own.EncryptionKeys)) {
			want := KeyFingerprint(own.EncryptionKeys[source])
			if want == unreadableKey {
				return fmt.Errorf("%s: want one public key in PEM", source)
			}
			if has == NoKey && want != NoKey && !own.WantsShare {
				c.warn("%s gets no recovery share: the service does not have the encryption key in %s", who, source)
				break
			}
			if has != want {
				c.differs(StageOwn, FieldEncryptionKey, "for %s, the service has %s, but %s has %s", who, has, source, want)
				break
			}
		}
	}
	return nil
}

// compareMembers compares the present members with the charter.
func (c *check) compareMembers() {
	for _, want := range c.charter.Members {
		id := want.ID()
		c.result.Founders = append(c.result.Founders, id)
		who := label(want.Name, id)
		has := c.state.member(id)
		if has == nil {
			c.differs(StagePresent, FieldMembers, "%s is in the charter, but is not a member", who)
			continue
		}
		c.compare(FieldMembers, "the certificate of "+who, string(idOf(has.Certificate)), string(id))
		c.compare(FieldEncryptionKey, "the key of "+who, KeyFingerprint(has.EncryptionKey), KeyFingerprint(want.EncryptionKey))
		c.compare(FieldRecoveryRole, "the role of "+who, string(presentRole(*has)), string(want.Role()))
		c.compare(FieldMemberData, "the data of "+who, canonical(has.Data), canonical(want.Data))
	}
	operator := c.charter.Operator
	for _, m := range c.others() {
		if operator == nil || !tables.IsOperator(m.Data) {
			c.differs(StagePresent, FieldMembers, "member %s is not in the charter (recovery role %s, encryption key %s, data %s)",
				string(m.ID), presentRole(m), KeyFingerprint(m.EncryptionKey), short(canonical(m.Data)))
			continue
		}
		c.compare(FieldOperator, "the operator member's data", canonical(m.Data), canonical(operator.Data))
		if m.EncryptionKey != "" && !operator.Share {
			c.differs(StagePresent, FieldOperator, "the operator member has an encryption key and the role %s, but the charter grants it no recovery share", presentRole(m))
		} else {
			c.compare(FieldOperator, "the operator member's recovery role", string(presentRole(m)), string(roleOf("", operator.Share)))
		}
		operator = nil // the charter allows only one
	}
	if operator != nil {
		c.differs(StagePresent, FieldOperator, "the charter has an operator member, but the service has none")
	}
}
