package trust

import (
	"slices"

	"synod/internal/base/hint"
	"synod/internal/base/textfile"
	"synod/internal/crypto/trusted"
	"synod/internal/trust/evidence"
	"synod/internal/trust/succession"
)

// known is what a caller knows before it asks a node.
type known struct {
	// policy is nil, or has no service keys: a succession leads away from them.
	policy *evidence.Policy
	listed trusted.List // the policy's service keys
	// trusted has the pin, or else the policy's service keys. The service must have one of them, unless
	// members have signed a succession. It is empty if the policy names only code.
	trusted    trusted.List
	consortium *succession.Consortium // nil unless the policy is a trust file

	// The rest is from the state. Nobody has signed that, so it is only ever a reason to refuse.
	remembered *trusted.Identity // nil without a state
	previous   []string          // fingerprints of the keys that the client has left
	hardware   bool
	repinned   bool            // the pin is none of these keys
	members    string          // see Trusted.Members
	seen       succession.Seen // its content, or zero
}

func readKnown(in *Input) (*known, *Error) {
	k := &known{}
	if in.Policy != nil {
		p, err := evidence.ParsePolicy(in.Policy)
		if err != nil {
			return nil, refuse(StagePolicy, ReasonMalformed, "the policy: %s", withHint(err.Error(), hint.Of(err)))
		}
		for _, v := range p.Service {
			id, err := trusted.ParseFingerprint(v.Value)
			if err != nil {
				return nil, refuse(StagePolicy, ReasonMalformed, "the policy: service_keys: %v", err)
			}
			k.listed = append(k.listed, id)
		}
		k.consortium = p.Consortium
		p.Service, p.Consortium = nil, nil
		k.policy, k.trusted = p, k.listed
	}
	var pin *trusted.Identity
	if in.Pinned != "" {
		cert, err := textfile.Certificate([]byte(in.Pinned))
		if err != nil {
			return nil, refuse(StagePolicy, ReasonMalformed, "the pinned certificate: %v", err)
		}
		pin = new(trusted.FromCertificate(cert))
		k.trusted = trusted.List{*pin}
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
func (k *known) remember(s *State, pin *trusted.Identity) *Error {
	if s.Version != StateVersion {
		return refuse(StageIdentity, ReasonState, "the state has version %d, and this client reads version %d", s.Version, StateVersion)
	}
	certificate, members := CutMembers(s.ServiceCertificate)
	cert, err := textfile.Certificate([]byte(certificate))
	if err != nil {
		return refuse(StageIdentity, ReasonState, "the state is damaged: %v", err)
	}
	k.members = members
	k.seen, err = decodeMembers(members)
	if err != nil {
		return refuse(StageIdentity, ReasonState, "the state's block %s is damaged: %v. Restore the state from a copy", membersBlock, err)
	}
	k.repinned = pin != nil && pin.Fingerprint() != trusted.Fingerprint(cert) && !slices.Contains(s.Previous, pin.Fingerprint())
	k.remembered = new(trusted.FromCertificate(cert))
	k.previous, k.hardware = s.Previous, s.Hardware
	return nil
}

func withHint(text, advice string) string {
	if advice == "" {
		return text
	}
	return text + " (" + advice + ")"
}
