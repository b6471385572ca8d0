package trust

import (
	"crypto/x509"
	"encoding/pem"
	"slices"

	"synod/internal/base/hint"
	"synod/internal/base/sha256hex"
	"synod/internal/base/textfile"
	"synod/internal/crypto/identity"
	"synod/internal/verify/evidence"
)

// known is what a caller knows before it asks a node. Keys are fingerprints.
type known struct {
	// policy is nil, or has no service keys: a recovery leads away from them, as it does from a pin.
	policy *evidence.Policy
	listed []string // the policy's service keys
	// keys has those of which the service must have one, or have had one. Without any, the first is trusted.
	keys     []string
	previous []string
	hardware bool
}

func readKnown(in *Input) (*known, *Error) {
	k := &known{}
	if in.Policy != nil {
		p, err := evidence.ParsePolicy(in.Policy)
		if err != nil {
			return nil, refuse(StagePolicy, ReasonMalformed, "the policy: %s", withHint(err.Error(), hint.Of(err)))
		}
		for _, v := range p.Service {
			k.listed = append(k.listed, v.Value)
		}
		p.Service = nil
		k.policy, k.keys = p, k.listed
	}
	pin := ""
	if in.Pinned != "" {
		cert, err := parseCertificate(in.Pinned)
		if err != nil {
			return nil, refuse(StagePolicy, ReasonMalformed, "the pinned certificate: %v", err)
		}
		pin = fingerprint(cert)
		k.keys = []string{pin}
	}
	if len(k.keys) == 0 && !k.policy.NamesCode() {
		return nil, refuse(StagePolicy, ReasonMissing, "nothing says which service to trust: pass its certificate, or a policy that names its code or its key")
	}
	if in.State == nil {
		return k, nil
	}
	return k, k.remember(in.State, pin)
}

// remember puts the state's key in the place of all older knowledge, so that no client goes back to a key that it has left.
func (k *known) remember(s *State, pin string) *Error {
	if s.Version != StateVersion {
		return refuse(StageIdentity, ReasonState, "the state has version %d, and this client reads version %d", s.Version, StateVersion)
	}
	cert, err := parseCertificate(s.ServiceCertificate)
	if err != nil {
		return refuse(StageIdentity, ReasonState, "the state is damaged: %v", err)
	}
	key := fingerprint(cert)
	if pin != "" && pin != key && !slices.Contains(s.Previous, pin) {
		return refuse(StageIdentity, ReasonOtherService, "the state is of the service %s, but the pinned certificate is of %s: keep one state for each service", key, pin)
	}
	k.keys, k.previous, k.hardware = []string{key}, s.Previous, s.Hardware
	return nil
}

func parseCertificate(text string) (*x509.Certificate, error) {
	blocks, err := textfile.PEM([]byte(text))
	if err != nil {
		return nil, err
	}
	return identity.ParseCertPEM(blocks)
}

// encode returns one certificate alone. Callers make roots of all that they get.
func encode(cert *x509.Certificate) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert.Raw}))
}

func fingerprint(cert *x509.Certificate) string { return sha256hex.Sum(cert.RawSubjectPublicKeyInfo) }

func withHint(text, advice string) string {
	if advice == "" {
		return text
	}
	return text + " (" + advice + ")"
}
