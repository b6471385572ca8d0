package succession

import (
	"crypto/ecdsa"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"synod"
	"synod/internal/base/textfile"
	"synod/internal/crypto/cose"
	"synod/internal/crypto/identity"
	"synod/internal/crypto/trusted"
	"synod/internal/govwire"
	"synod/internal/store/tables"
	"synod/receipt"
)

// Version is the version of a Statement's format.
const Version = 1

// Path is the route at which a node serves the signed statements.
const Path = govwire.PathSuccessions

// Kind says what a Statement is about.
type Kind string

// The kinds of statements.
const (
	KindSuccession Kind = "succession" // the service's key replaces an earlier one
	KindMembers    Kind = "members"    // these are the service's members
	KindChange     Kind = "change"     // a proposal adds and removes these members; verifiers of 0.4.0 ignore it
	KindFirmware   Kind = "firmware"   // the service's code may run on this firmware; verifiers of 0.5.0 ignore it
)

// Statement is what one member signs, as the payload of a governance message of the type cose.MsgSuccession.
// Each member names the root that it has checked itself, so members need not agree on the bytes.
type Statement struct {
	Version int  `json:"version"`
	Kind    Kind `json:"kind"`
	// Signer is the member's public key (SubjectPublicKeyInfo).
	Signer []byte `json:"signer"`
	// Service is a certificate with the service's present key, DER.
	Service []byte `json:"service"`
	// Root is signed by that key. In a succession, it is from after the opening.
	Root *receipt.SignedRoot `json:"root"`

	// OldKey is the fingerprint of the key that a succession replaces.
	OldKey string `json:"old_key,omitempty"`
	// LastKept is the last transaction that the recovery which made the present key has kept.
	LastKept synod.TxID `json:"last_kept,omitzero"`

	// Members is the new set, as Keys returns it.
	Members []string `json:"members,omitempty"`
	// Proposal is the ID of the proposal that makes this set or allows this firmware, if the member signs as part of its vote.
	Proposal string `json:"proposal,omitempty"`

	// Firmware is in the form of IsFirmware.
	Firmware string `json:"firmware,omitempty"`

	// Only a change has the rest. Added and Removed say how Members differs from the set that the signer has verified.
	Added   []string `json:"added,omitempty"`
	Removed []string `json:"removed,omitempty"`
	// Awaited has those of Members who are not active yet.
	Awaited []string `json:"awaited,omitempty"`
	// Open has the other open proposals whose changes members have signed.
	Open []string `json:"open,omitempty"`
}

// GivenUp is the LastKept of a succession whose OldKey the new history lacks, as when members restore a backup from before
// a recovery. It is before every floor, so no verifier follows that succession. But whoever trusts OldKey learns from it
// that members have chosen the loss.
var GivenUp = synod.TxID{View: 2, SeqNo: 1}

// Encode returns the payload to sign.
func (s Statement) Encode() ([]byte, error) {
	s.Version = Version
	err := s.validate()
	if err != nil {
		return nil, err
	}
	return json.Marshal(s)
}

func (s *Statement) validate() error {
	switch {
	case s.Version != Version:
		return fmt.Errorf("the statement has version %d, and this release reads version %d", s.Version, Version)
	case s.Root == nil:
		return errors.New("the statement has no root")
	case s.Kind != KindChange && len(s.Added)+len(s.Removed)+len(s.Awaited)+len(s.Open) > 0:
		return errors.New("only a change has added, removed, awaited or open")
	case (s.Kind == KindFirmware) != (s.Firmware != ""):
		return errors.New("a statement of the kind firmware needs firmware, and no other has it")
	case s.Kind == KindFirmware:
		if !IsFirmware(s.Firmware) || len(s.Members) > 0 {
			return fmt.Errorf("a statement about firmware needs %d or %d hex digits in lower case, and has no members", TDXFirmwareDigits, AzureFirmwareDigits)
		}
		return nil
	case s.Kind == KindSuccession:
		if !isFingerprint(s.OldKey) || s.LastKept.IsZero() || s.Root.TxID.SeqNo <= s.LastKept.SeqNo {
			return errors.New("a succession needs old_key, last_kept, and a root from after last_kept")
		}
		return nil
	case s.Kind != KindMembers && s.Kind != KindChange:
		return fmt.Errorf("the statement has the unknown kind %.20q", s.Kind)
	case len(s.Members) == 0 || len(s.Members) > MembersMax:
		return fmt.Errorf("the statement has %d members, want 1 to %d", len(s.Members), MembersMax)
	}
	for _, keys := range [][]string{s.Members, s.Added, s.Removed, s.Awaited} {
		for i, key := range keys {
			if !isFingerprint(key) || (i > 0 && key <= keys[i-1]) {
				return errors.New("the statement's members must be fingerprints in lower case, sorted, and each once")
			}
		}
	}
	if s.Kind == KindChange && (s.Proposal == "" || !slices.Equal(s.Apply(s.Members), s.Members)) {
		return errors.New("a change needs a proposal, and its members must have the added keys, and lack the removed ones")
	}
	return nil
}

func isFingerprint(text string) bool {
	id, err := trusted.ParseFingerprint(text)
	return err == nil && id.Fingerprint() == text
}

// Signed is a statement in its message. Nothing of it is true until Verify has accepted it.
type Signed struct {
	Statement
	SignerKey string           // the fingerprint of Signer
	Identity  trusted.Identity // of Service
	CreatedAt time.Time        // by the signer's clock
	// Delegation names the keeper that has signed for Signer, or is nil.
	Delegation *cose.Delegation
	keeperKey  string // the fingerprint of that keeper
	subject    string

	verifySigner, verifyRoot func() error // each remembers its result
}

func parse(message []byte) (*Signed, error) {
	if len(message) > tables.SuccessionSizeMax {
		return nil, fmt.Errorf("the message has %d bytes, more than %d", len(message), tables.SuccessionSizeMax)
	}
	m, err := cose.Parse(message)
	if err != nil {
		return nil, err
	}
	header, err := m.Gov()
	if err != nil {
		return nil, err
	}
	// A member also signs proposals, whose text somebody else may have written.
	if header.MsgType != cose.MsgSuccession {
		return nil, fmt.Errorf("the message has the type %.20q, want %s", header.MsgType, cose.MsgSuccession)
	}
	s := &Signed{}
	err = textfile.UnmarshalStrict(m.Payload, &s.Statement)
	if err != nil {
		return nil, fmt.Errorf("the statement: %w", err)
	}
	err = s.validate()
	if err != nil {
		return nil, err
	}
	service, err := x509.ParseCertificate(s.Service)
	if err != nil {
		return nil, fmt.Errorf("the statement's service: %w", err)
	}
	key, err := x509.ParsePKIXPublicKey(s.Signer)
	if err != nil {
		return nil, fmt.Errorf("the statement's signer: %w", err)
	}
	signer, ok := key.(*ecdsa.PublicKey)
	if !ok {
		return nil, errors.New("the statement's signer has no ECDSA key")
	}
	if header.Delegation != "" {
		s.Delegation, err = cose.ParseDelegation([]byte(header.Delegation))
		if err != nil {
			return nil, err
		}
		if s.Kind != KindSuccession || s.Delegation.Keeper() == nil {
			return nil, errors.New("a keeper may sign only successions, and needs a delegation that names it")
		}
		s.keeperKey = identity.ServiceKID(s.Delegation.Keeper())
	}
	s.CreatedAt = time.Unix(int64(header.CreatedAt), 0) //nolint:gosec // only compared, and an overflow is long ago
	s.SignerKey = identity.ServiceKID(signer)
	s.Identity = trusted.FromCertificate(service)
	s.subject = s.findSubject()
	s.verifySigner = sync.OnceValue(func() error {
		_, err := m.VerifyMemberOrKeeper(signer)
		return err
	})
	s.verifyRoot = sync.OnceValue(func() error { return s.Root.Verify(receipt.Options{ServiceCert: s.Identity.PEM()}) })
	return s, nil
}

// Verify checks the signatures of the signer and of the service. It does not know whether the signer is a member.
func (s *Signed) Verify() error {
	err := s.verifySigner()
	if err != nil {
		return fmt.Errorf("the member's signature: %w", err)
	}
	return s.verifyRoot()
}

// Subject is equal for statements that say the same, and so count together.
func (s *Signed) Subject() string { return s.subject }

func (s *Signed) findSubject() string {
	if s.Kind == KindSuccession {
		return fmt.Sprintf("%s %s %s %s", s.Kind, s.Identity.Fingerprint(), s.OldKey, s.LastKept)
	}
	if s.Kind == KindChange {
		// A ballot outlasts other changes of members, and recoveries. See Chain.setsFor.
		return fmt.Sprintf("%s %q", s.Kind, s.Proposal)
	}
	// With the proposal, the votes of two attempts that have each failed do not add up.
	if s.Kind == KindFirmware {
		return fmt.Sprintf("%s %q %s", s.Kind, s.Proposal, s.Firmware)
	}
	return fmt.Sprintf("%s %s %q %s", s.Kind, s.Identity.Fingerprint(), s.Proposal, s.Members)
}

// messagesMax bounds the work for a list. It is enough for 100 members and 500 recoveries.
const messagesMax = 50_000

func parseList(response []byte) ([][]byte, error) {
	text, err := textfile.Decode(response)
	if err != nil {
		return nil, fmt.Errorf("the list of successions: %w", err)
	}
	var list struct {
		Value *[][]byte `json:"value"`
	}
	err = textfile.Unmarshal(text, &list)
	switch {
	case err != nil:
		return nil, fmt.Errorf("the list of successions: %w", err)
	case list.Value == nil:
		return nil, errors.New("not a list of successions: it has no field value")
	case len(*list.Value) > messagesMax:
		return nil, fmt.Errorf("the list of successions has %d messages, more than %d", len(*list.Value), messagesMax)
	}
	return *list.Value, nil
}
