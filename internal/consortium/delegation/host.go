package delegation

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/x509"
	"encoding/json"
	"slices"

	"synod/internal/base/textfile"
	"synod/internal/crypto/cose"
	"synod/internal/crypto/identity"
)

const kindHost = "host"

// hostStatement says that its signer has started a recovery itself, to replace the lost service. Virtual nodes
// prove nothing, so without it, whoever can answer at the service's address would get the keepers' shares.
type hostStatement struct {
	Version int    `json:"version"`
	Kind    string `json:"kind"`
	Signer  []byte `json:"signer"`      // SubjectPublicKeyInfo
	Service string `json:"service_key"` // the fingerprint of the recovering service's key
	// Lost is that of the service which it replaces. A host signs for all its tenants with one key, and a
	// tenant who controls its own nodes must not be able to use the statement against another.
	Lost string `json:"old_key"`
	// Backup says that the node has read a backup, which may lack commits that the host's own ledger has.
	Backup bool `json:"backup,omitempty"`
}

// Vouch returns a host's statement, as the payload for client.Member.SubmitSuccession. The host must have the
// candidate's fingerprint from its own node's files, not from the network.
func Vouch(host *x509.Certificate, lost, candidate string) ([]byte, error) {
	return json.Marshal(hostStatement{Version: version, Kind: kindHost, Signer: host.RawSubjectPublicKeyInfo, Service: candidate, Lost: lost})
}

// VouchForBackup is Vouch for a node that has read a backup instead of the host's own ledger.
func VouchForBackup(host *x509.Certificate, lost, candidate string) ([]byte, error) {
	return json.Marshal(hostStatement{Version: version, Kind: kindHost, Signer: host.RawSubjectPublicKeyInfo, Service: candidate, Lost: lost, Backup: true})
}

// WithoutBackups returns the messages but for the statements of VouchForBackup about a candidate. It drops only those
// messages, so one host cannot take the statement of another away.
func WithoutBackups(messages [][]byte, candidate string) [][]byte {
	return slices.DeleteFunc(slices.Clone(messages), func(message []byte) bool {
		_, s := statementIn(message, candidate)
		return s != nil && s.Backup
	})
}

// Vouched reports whether one of the hosts has vouched for a candidate as the successor of a lost service. All are
// named by the fingerprints of their keys, and messages is from succession.ParseList. The caller must know the
// lost key itself, or from another recovery for which a host has vouched.
func Vouched(messages [][]byte, hosts []string, lost, candidate string) bool {
	return slices.ContainsFunc(messages, func(message []byte) bool { return vouches(message, hosts, &lost, candidate) })
}

// VouchedAfterAny is Vouched for any lost service. It shows whose node a candidate is, but not that it may get a share.
func VouchedAfterAny(messages [][]byte, hosts []string, candidate string) bool {
	return slices.ContainsFunc(messages, func(message []byte) bool { return vouches(message, hosts, nil, candidate) })
}

func vouches(message []byte, hosts []string, lost *string, candidate string) bool {
	m, s := statementIn(message, candidate)
	if s == nil || (lost != nil && s.Lost != *lost) {
		return false
	}
	key, err := x509.ParsePKIXPublicKey(s.Signer)
	signer, ok := key.(*ecdsa.PublicKey)
	if err != nil || !ok || !slices.Contains(hosts, identity.ServiceKID(signer)) {
		return false
	}
	return m.Verify(signer, nil) == nil
}

// statementIn returns nil unless a message has a host's statement about a candidate. It verifies no signature.
func statementIn(message []byte, candidate string) (*cose.Message, *hostStatement) {
	if !bytes.Contains(message, []byte(candidate)) {
		return nil, nil // the list grows with each recovery, so the others are not even parsed
	}
	m, err := cose.Parse(message)
	if err != nil {
		return nil, nil
	}
	header, err := m.Gov()
	if err != nil || header.MsgType != cose.MsgSuccession {
		return nil, nil
	}
	var s hostStatement
	err = textfile.UnmarshalStrict(m.Payload, &s)
	if err != nil || s.Version != version || s.Kind != kindHost || s.Service != candidate {
		return nil, nil
	}
	return m, &s
}
