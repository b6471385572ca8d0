package wire

import (
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"fmt"
	"net/url"
	"regexp"
	"strings"
	"time"

	"synod/internal/base/holders"
)

// The built-in roles. Each may do all that the one before it may.
const (
	Reader        = "Reader"
	Contributor   = "Contributor"
	Administrator = "Administrator"
)

// The public maps with the users' roles. Of a user's two rows, the later one holds.
const (
	GrantedMap  = holders.Granted  // by members: {"roles": […]}
	AssignedMap = holders.Assigned // by administrators: […]
)

// These are no parameters, because earlier releases refuse unknown ones.
const (
	// KeyHeader tells a ledger, which knows only fingerprints, the key of a user: its SHA-256 in hex. A DELETE then
	// ends that key. The response to a GET has the header if the ledger knows the key.
	KeyHeader = "x-synod-user-key"
	// RemovedHeader says that a DELETE has ended a key, and how many users it has taken off the list.
	RemovedHeader = "x-synod-removed-users"
)

// BuiltInRole returns the usual spelling of a built-in role, whose case does not matter.
func BuiltInRole(name string) (string, bool) {
	for _, role := range []string{Reader, Contributor, Administrator} {
		if strings.EqualFold(name, role) {
			return role, true
		}
	}
	return name, false
}

// Fingerprint returns the user ID of a DER certificate: its SHA-256, as OpenSSL prints it.
func Fingerprint(der []byte) string {
	const digits = "0123456789ABCDEF"
	text := make([]byte, 0, 3*sha256.Size)
	for _, b := range sha256.Sum256(der) {
		text = append(text, ':', digits[b>>4], digits[b&15])
	}
	return string(text[1:])
}

var (
	fingerprint = regexp.MustCompile(`^(?i:[0-9a-f]{64}|[0-9a-f]{2}(:[0-9a-f]{2}){31})$`)
	keyID       = regexp.MustCompile(`^[0-9a-f]{64}$`)
	uuid        = regexp.MustCompile(`^(?i:[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12})$`)
)

// IsFingerprint reports whether an ID is that of a certificate, in any spelling.
func IsFingerprint(id string) bool { return fingerprint.MatchString(id) }

// IsKeyID reports whether a text is a value for KeyHeader.
func IsKeyID(text string) bool { return keyID.MatchString(text) }

// SpellUserID returns the one spelling of an ID, as constitutions/ledger does. Otherwise the removal of a user could miss it.
func SpellUserID(id string) string {
	switch {
	case IsFingerprint(id):
		sum, _ := hex.DecodeString(strings.ReplaceAll(id, ":", "")) // it is hex
		return strings.ReplaceAll(fmt.Sprintf("% X", sum), " ", ":")
	case uuid.MatchString(id):
		return strings.ToLower(id)
	}
	return id
}

// User is a user of a ledger. /app/users has AssignedRole, and /app/ledgerUsers has AssignedRoles.
type User struct {
	AssignedRole  string   `json:"assignedRole,omitempty"`
	AssignedRoles []string `json:"assignedRoles,omitempty"`
	UserID        string   `json:"userId,omitempty"`
	// NotAfter is the end of the user's certificate or token. Only a list with expiry=true has it, if it is known.
	NotAfter time.Time `json:"notAfter,omitzero"`
	// Suspended says that members are voting on the removal of roles that a recovery has brought back. Only that list has it.
	Suspended bool `json:"suspended,omitempty"`
}

// DatesOf returns the query with which an administrator tells a ledger the dates of a user's certificate. cert may be nil.
func DatesOf(cert *x509.Certificate) url.Values {
	if cert == nil {
		return url.Values{}
	}
	return url.Values{"notBefore": {cert.NotBefore.UTC().Format(time.RFC3339)}, "notAfter": {cert.NotAfter.UTC().Format(time.RFC3339)}}
}

// Users is a part of the list of users.
type Users struct {
	LedgerUsers []User `json:"ledgerUsers"`
	NextLink    string `json:"nextLink,omitempty"`
}
