package govcmd

import (
	"bytes"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"synod/internal/base/sha256hex"
	"synod/internal/cli/command"
	"synod/internal/crypto/identity"
	"synod/internal/member/propdiff"
	"synod/internal/store/tables"
)

// describePEM names a certificate or a public key. It returns "" for a text that has anything else, which voters must see.
func describePEM(text string) string {
	block, _ := pem.Decode([]byte(text))
	if block == nil || len(block.Headers) > 0 || strings.TrimSpace(string(pem.EncodeToMemory(block))) != strings.TrimSpace(text) {
		return ""
	}
	id := command.ShortID(sha256hex.Sum(block.Bytes))
	switch block.Type {
	case "PUBLIC KEY":
		return "public key " + id
	case "CERTIFICATE":
		cert, err := identity.ParseCertPEM([]byte(text))
		if err == nil {
			return fmt.Sprintf("certificate %s, of %.60s", id, propdiff.Visible(cert.Subject.String()))
		}
	}
	return ""
}

var jsonString = regexp.MustCompile(`"(?:[^"\\]|\\.)*"`)

// withoutPEM applies describePEM to each string of a JSON text.
func withoutPEM(value []byte) []byte {
	return jsonString.ReplaceAllFunc(value, func(quoted []byte) []byte {
		var text string
		_ = json.Unmarshal(quoted, &text) // what is no string stays as it is
		described := describePEM(text)
		if described == "" {
			return quoted
		}
		encoded, _ := json.Marshal(described) // a string always has a JSON form
		return encoded
	})
}

// rowsWithoutPEM returns the changes as a voter reads them.
func rowsWithoutPEM(changes []propdiff.Change) []propdiff.Change {
	describe := func(value []byte) []byte {
		described := describePEM(string(value))
		if described != "" {
			return []byte(described)
		}
		if !json.Valid(value) {
			return value
		}
		return withoutPEM(value)
	}
	changes = slices.Clone(changes)
	for i, c := range changes {
		if c.Table != tables.Modules && !c.StatesSource() && bytes.Contains(slices.Concat(c.Old, c.New), []byte("-----BEGIN ")) {
			changes[i].Old, changes[i].New = describe(c.Old), describe(c.New)
		}
	}
	return changes
}
