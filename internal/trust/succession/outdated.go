package succession

import (
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
	"strings"

	"synod/internal/base/sha256hex"
	"synod/internal/crypto/identity"
	"synod/internal/crypto/trusted"
	"synod/internal/govwire"
)

// Shareholders returns the value for Consortium.Shareholders, from the responses at PathMembers and govwire.PathInfo.
//
// It covers the recovery threshold, and the signing key, role and encryption key of each holder, operators
// included. A member counts before it is active: the vote has granted its share, and a file that was written
// at the founding must not be outdated by the other founders' activation.
func Shareholders(members, info []byte) (string, error) {
	var service govwire.Info
	err := json.Unmarshal(info, &service)
	if err != nil {
		return "", fmt.Errorf("the service's configuration: %w", err)
	}
	if service.Configuration == nil {
		return "", errors.New("the service shows no recovery threshold")
	}
	lines, err := holderLines(members)
	if err != nil {
		return "", err
	}
	return sha256hex.Sum(fmt.Appendf(nil, "%d\n%s", service.Configuration.Threshold, strings.Join(lines, ""))), nil
}

// holderLines returns one line for each member with a share, sorted.
func holderLines(members []byte) ([]string, error) {
	listed, err := govwire.ParseMembers(members)
	if err != nil {
		return nil, fmt.Errorf("the list of members: %w", err)
	}
	var lines []string
	for i, m := range listed {
		if m.EncryptionKey == "" {
			continue
		}
		cert, err := identity.ParseCertPEM([]byte(m.Certificate))
		if err != nil {
			return nil, fmt.Errorf("the certificate of member %d in the list: %w", i+1, err)
		}
		key, _ := pem.Decode([]byte(m.EncryptionKey))
		if key == nil {
			return nil, fmt.Errorf("the encryption key of member %d in the list is not PEM", i+1)
		}
		lines = append(lines, fmt.Sprintf("%s %s %s\n", trusted.Fingerprint(cert), m.Role, sha256hex.Sum(key.Bytes)))
	}
	slices.Sort(lines)
	return lines, nil
}

// Outdated returns a warning for the user if the service's members, keepers or shareholders are no longer the file's,
// and otherwise "". It takes the responses at PathMembers and govwire.PathInfo. They are only the service's word, so
// the result must never decide whether the service is trusted.
func (c *Consortium) Outdated(members, info []byte) (string, error) {
	const remedy = "write a new one, or ask a member for it (synod trust write)"
	present, err := ParseMembers(members)
	if err != nil {
		return "", err
	}
	if !slices.Equal(Keys(present), Keys(c.Members)) {
		return "the trust file is older than the last change of members, and a majority of the members in it can still approve a recovery: " + remedy, nil
	}
	if len(Without(c.Awaited(), InactiveKeys(present))) > 0 {
		return "the trust file is from before a member has joined, and a majority of the others can still approve a recovery: " + remedy, nil
	}
	keepers, err := c.outdatedKeepers(members, present)
	if err != nil {
		return "", err
	}
	if keepers != "" {
		return keepers + ": " + remedy, nil
	}
	if c.Shareholders == "" {
		return "", nil
	}
	holders, err := Shareholders(members, info)
	if err != nil || holders == c.Shareholders {
		return "", err
	}
	return "the trust file is older than the last change of recovery shares, so it allows a ledger that the earlier shares open: " + remedy, nil
}
