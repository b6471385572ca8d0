package approval

import (
	"crypto/sha256"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"time"

	"synod/receipt"
)

// SizeMax is the limit for an approval's file, in bytes.
const SizeMax = 1 << 20

// Statement is what the organisations have approved.
type Statement struct {
	Type          string    `json:"type"`
	ID            string    `json:"id"`
	System        string    `json:"system"`
	Change        string    `json:"change"`
	NotBefore     time.Time `json:"not_before"`
	NotAfter      time.Time `json:"not_after"`
	Organisations []string  `json:"organisations"`

	// Trusted is the fingerprint of the certificate that matched: the SHA-256 of its public key.
	Trusted string `json:"-"`
}

// Refusal is the error for an approval that does not allow the change.
type Refusal struct {
	Reason  string // malformed, untrusted, system, change, early, expired or used
	Message string
}

func (r *Refusal) Error() string { return fmt.Sprintf("refused (%s): %s", r.Reason, r.Message) }

func refuse(reason, format string, args ...any) error {
	return &Refusal{reason, fmt.Sprintf(format, args...)}
}

// Service has the certificates that the verifier trusts. A service has a new one after each recovery.
type Service struct{ certs []*x509.Certificate }

// Len returns the number of certificates.
func (s Service) Len() int { return len(s.certs) }

// Trust reads a PEM file with one or more certificates of the service.
func Trust(file []byte) (Service, error) {
	var s Service
	for block, rest := pem.Decode(asUTF8(file)); block != nil; block, rest = pem.Decode(rest) {
		if block.Type != "CERTIFICATE" {
			continue
		}
		cert, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return Service{}, fmt.Errorf("the service's certificate is damaged: %w", err)
		}
		s.certs = append(s.certs, cert)
	}
	if len(s.certs) == 0 {
		return Service{}, errors.New("the service's certificate is not in PEM format")
	}
	return s, nil
}

// Verify checks that the approval in file allows this change to this system at this time.
// The error is a *Refusal.
func (s Service) Verify(file []byte, system, change string, now time.Time) (*Statement, error) {
	statement, err := s.Open(file)
	if err != nil {
		return nil, err
	}
	if err := statement.Allows(system, change, now); err != nil {
		return nil, err
	}
	return statement, nil
}

var validID = regexp.MustCompile(`^[0-9a-f]{32}$`)

// Open returns the statement that the approval in file proves. It is the first half of Verify,
// and Statement.Allows is the second.
func (s Service) Open(file []byte) (*Statement, error) {
	if len(file) > SizeMax {
		return nil, refuse("malformed", "the file has more than %d bytes", SizeMax)
	}
	// A map reads names as the other languages do: a struct would ignore their case.
	var parts map[string]any
	err := json.Unmarshal(asUTF8(file), &parts)
	text, hasText := parts["statement"].(string)
	proof, hasProof := parts["receipt"].(map[string]any)
	if err != nil || !hasText || !hasProof {
		return nil, refuse("malformed", "the file is not JSON with a statement and a receipt")
	}
	trusted, err := s.prove(text, proof)
	switch {
	case errors.Is(err, receipt.ErrWrongService):
		return nil, refuse("untrusted", "%v. After a recovery, get the new certificate from the members and download the approval again", err)
	case err != nil:
		return nil, refuse("untrusted", "%v", err)
	}
	statement := Statement{Trusted: trusted}
	if json.Unmarshal([]byte(text), &statement) != nil || statement.Type != "four-eyes/approval/1" ||
		!validID.MatchString(statement.ID) || statement.NotBefore.IsZero() || statement.NotAfter.IsZero() {
		return nil, refuse("malformed", "the statement is not of the type four-eyes/approval/1")
	}
	return &statement, nil
}

// prove returns the fingerprint of the certificate with which the receipt proves the statement.
func (s Service) prove(statement string, proof map[string]any) (string, error) {
	text, err := json.Marshal(proof)
	if err != nil {
		return "", err
	}
	r, err := receipt.Parse(text)
	if err != nil {
		return "", errors.New("the receipt is damaged") // the cause can quote the file
	}
	claims := sha256.Sum256([]byte(statement))
	err = receipt.ErrWrongService
	for _, cert := range s.certs {
		certPEM := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert.Raw})
		_, err = r.Verify(receipt.Options{ServiceCert: certPEM, Claims: &claims})
		if err == nil {
			return fmt.Sprintf("%x", sha256.Sum256(cert.RawSubjectPublicKeyInfo)), nil
		}
		if !errors.Is(err, receipt.ErrWrongService) {
			break
		}
	}
	return "", err
}

// Allows checks that the statement is for this system and this change, and that now is in its window.
func (s *Statement) Allows(system, change string, now time.Time) error {
	switch {
	case s.System != system:
		return refuse("system", "the approval is for the system %q, not %q", s.System, system)
	case s.Change != change:
		return refuse("change", "the approval is for the change %q, not %q", s.Change, change)
	case now.Before(s.NotBefore):
		return refuse("early", "the window starts at %s", s.NotBefore.Format(time.RFC3339))
	case !now.Before(s.NotAfter):
		return refuse("expired", "the window ended at %s. Ask for a new approval", s.NotAfter.Format(time.RFC3339))
	}
	return nil
}

// Use records the approval in a directory, and refuses one that is already there. Of several
// processes that try at the same time, one succeeds. The directory must exist: a mistyped name
// must not look like a system that has used nothing.
func (s *Statement) Use(directory string) error {
	f, err := os.OpenFile(filepath.Join(directory, s.ID), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644) //nolint:gosec // the caller names the directory, and the record is no secret
	if errors.Is(err, fs.ErrExist) {
		return refuse("used", "the approval %s was used before. Ask for a new one", s.ID)
	}
	if err != nil {
		return fmt.Errorf("record the approval: %w", err)
	}
	return errors.Join(f.Sync(), f.Close())
}
