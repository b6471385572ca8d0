package trusted

import (
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
	"strings"

	"synod/internal/base/textfile"
)

// List has the identities that a user has listed in one file, in the file's order. A verifier accepts
// any of them, and its result names the one that matched. An empty list matches no key.
type List []Identity

// ParseList reads a user's file with one or more certificates. Of several with the same key, the last counts.
// It verifies the endorsements that follow a certificate; see Identity.HistoryPEM.
func ParseList(text []byte) (List, error) {
	sections, err := readSections(text)
	if err != nil {
		return nil, err
	}
	var list List
	position := map[string]int{}
	for _, s := range sections {
		id, err := FromCertificate(s.certificate).WithEarlier(s.endorsements, s.earlier)
		if err != nil {
			return nil, err
		}
		if at, seen := position[id.fingerprint]; seen {
			if id.earlier == nil {
				id.earlier = list[at].earlier // a renewed certificate was appended to a history
			}
			list[at] = id
			continue
		}
		position[id.fingerprint] = len(list)
		list = append(list, id)
	}
	if len(list) == 0 {
		return nil, errors.New("not a PEM certificate")
	}
	return list, nil
}

// section is a certificate in a file, with the unchecked blocks that follow it.
type section struct {
	certificate  *x509.Certificate
	endorsements [][]byte
	earlier      []*x509.Certificate
}

func readSections(text []byte) ([]*section, error) {
	blocks, err := textfile.PEM(text)
	if err != nil {
		return nil, err
	}
	var sections []*section
	current := &section{} // blocks before the first certificate belong to no key
	for block, rest := pem.Decode(blocks); block != nil; block, rest = pem.Decode(rest) {
		switch block.Type {
		case "CERTIFICATE":
			cert, err := x509.ParseCertificate(block.Bytes)
			if err != nil {
				return nil, fmt.Errorf("certificate: %w", err)
			}
			current = &section{certificate: cert}
			sections = append(sections, current)
		case blockEarlier:
			cert, err := x509.ParseCertificate(block.Bytes)
			if err != nil {
				return nil, fmt.Errorf("certificate of an earlier identity: %w", err)
			}
			current.earlier = append(current.earlier, cert)
		case blockEndorsement:
			current.endorsements = append(current.endorsements, block.Bytes)
		}
	}
	return sections, nil
}

// Parse reads a text that must have exactly one key. Use it where a person compares one fingerprint:
// a second certificate behind the first would be trusted without being seen.
func Parse(text []byte) (Identity, error) {
	list, err := ParseList(text)
	if err != nil {
		return Identity{}, err
	}
	if len(list) > 1 {
		return Identity{}, fmt.Errorf("want the certificate of one service, but found %d keys: %.300s", len(list), list)
	}
	return list[0], nil
}

// FirstFingerprint returns the fingerprint of the first certificate in a file.
func FirstFingerprint(file string) (string, error) {
	text, err := textfile.ReadPEM(file)
	if err != nil {
		return "", err
	}
	list, err := ParseList(text)
	if err != nil {
		return "", fmt.Errorf("%s: %w", file, err)
	}
	return list[0].fingerprint, nil
}

// Match is Identity.Match for any identity of the list.
func (l List) Match(cert *x509.Certificate) (Identity, bool) {
	for _, id := range l {
		if matched, ok := id.Match(cert); ok {
			return matched, true
		}
	}
	return Identity{}, false
}

// HasKey reports whether the list has the key with a fingerprint, as a founding statement names it.
// Unlike Match, it never takes the digest of a whole certificate for a key.
func (l List) HasKey(fingerprint string) bool {
	return fingerprint != "" && slices.ContainsFunc(l, func(id Identity) bool { return id.fingerprint == fingerprint })
}

// String returns the fingerprints, for messages.
func (l List) String() string {
	names := make([]string, len(l))
	for i, id := range l {
		names[i] = id.fingerprint
	}
	return strings.Join(names, ", ")
}
