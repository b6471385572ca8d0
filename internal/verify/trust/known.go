package trust

import (
	"crypto/x509"
	"slices"

	"synod/internal/base/hint"
	"synod/internal/base/textfile"
	"synod/internal/crypto/identity"
	"synod/internal/crypto/trusted"
	"synod/internal/verify/evidence"
)

// known is what a caller knows before it asks a node. Keys are fingerprints.
type known struct {
	// policy is nil, or has no service keys: a recovery leads away from them, as it does from a pin.
	policy *evidence.Policy
	listed []string // the policy's service keys
	// trusted has the pin, or else the policy's service keys. The service must have one of them, or prove
	// a recovery from one. It is empty if the policy names only code.
	trusted []string

	// The rest is from the state. Nobody has signed that, so it is only ever a reason to refuse.
	remembered string // "" without a state
	previous   []string
	hardware   bool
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
		k.policy, k.trusted = p, k.listed
	}
	pin := ""
	if in.Pinned != "" {
		cert, err := parseCertificate(in.Pinned)
		if err != nil {
			return nil, refuse(StagePolicy, ReasonMalformed, "the pinned certificate: %v", err)
		}
		pin = trusted.Fingerprint(cert)
		k.trusted = []string{pin}
	}
	if len(k.trusted) == 0 && !k.policy.NamesCode() {
		return nil, refuse(StagePolicy, ReasonMissing, "nothing says which service to trust: pass its certificate, or a policy that names its code or its key")
	}
	if in.State == nil {
		return k, nil
	}
	return k, k.remember(in.State, pin)
}

// remember reads the state, so that no client goes back to a key that it has left.
func (k *known) remember(s *State, pin string) *Error {
	if s.Version != StateVersion {
		return refuse(StageIdentity, ReasonState, "the state has version %d, and this client reads version %d", s.Version, StateVersion)
	}
	cert, err := parseCertificate(s.ServiceCertificate)
	if err != nil {
		return refuse(StageIdentity, ReasonState, "the state is damaged: %v", err)
	}
	key := trusted.Fingerprint(cert)
	if pin != "" && pin != key && !slices.Contains(s.Previous, pin) {
		return refuse(StageIdentity, ReasonOtherService, "the state is of the service %s, but the pinned certificate is of %s: keep one state for each service. After a recovery, move the state on with synod monitor accept --state", key, pin)
	}
	k.remembered, k.previous, k.hardware = key, s.Previous, s.Hardware
	return nil
}

func parseCertificate(text string) (*x509.Certificate, error) {
	blocks, err := textfile.PEM([]byte(text))
	if err != nil {
		return nil, err
	}
	return identity.ParseCertPEM(blocks)
}

func withHint(text, advice string) string {
	if advice == "" {
		return text
	}
	return text + " (" + advice + ")"
}
