package audit

import (
	"synod/internal/trust/succession"
)

// followTrustFile returns the options with the record's key in the place of a trust file's, if members have signed it.
func (r *Report) followTrustFile(rec *Record, o Options) Options {
	policy := o.Evidence.Policy
	if policy == nil || policy.Consortium == nil {
		return o
	}
	err := signedKey(policy.Consortium, rec.Successions, r.Fingerprint)
	if err != nil {
		r.fail("the service's key does not follow from the trust file: %v", err)
		return o
	}
	switch o.Identified.Fingerprint() {
	case r.Fingerprint:
	case "":
		r.note("the history was not compared with transaction %s, which the trust file records. synod identity audit --policy does that at a node", policy.Consortium.Floor.TxID)
	default:
		r.fail("the address has led to two services, %s and %s: use the address of one node", o.Identified.Fingerprint(), r.Fingerprint)
		return o
	}
	o.Evidence.Policy = policy.ForKey(r.Fingerprint, rec.Successions)
	// A trust file without code claims as little about it as a certificate does.
	o.Evidence.AllowVirtual = o.Evidence.AllowVirtual || !policy.NamesCode()
	return o
}

func signedKey(consortium *succession.Consortium, messages [][]byte, fingerprint string) error {
	chain, err := consortium.Follow(messages)
	if err != nil {
		return err
	}
	_, err = chain.Key(fingerprint)
	return err
}
