//go:build js && wasm

package main

import (
	"errors"
	"fmt"

	"synod/internal/base/hint"
	"synod/internal/consortium/signing"
	"synod/internal/crypto/trusted"
	"synod/internal/trust/evidence"
	"synod/internal/trust/succession"
	"synod/internal/verify/audit"
	"synod/internal/verify/ledgercheck"
)

func parseTrustFile(text []byte) (*evidence.Policy, error) {
	policy, err := evidence.ParsePolicy(text)
	if err != nil {
		return nil, fmt.Errorf("the trust file: %w", err)
	}
	if policy.Consortium == nil {
		return nil, hint.Add(errors.New("this is a policy file without members, and no trust file"), "ask a member for a trust file")
	}
	return policy, nil
}

// offlineTrust has --service-cert, --policy and --successions of the commands that verify files.
type offlineTrust struct {
	ServiceCert *string `json:"serviceCert"` // an empty text is an error
	TrustFile   []byte  `json:"trustFile"`
	Successions []byte  `json:"successions"`

	// Earlier has the files that the browser has renewed into TrustFile, each with the successions of that time.
	Earlier []offlineTrust `json:"earlier"`
}

// parse returns a result without a Consortium if there is no trust file.
func (o *offlineTrust) parse() (t ledgercheck.TrustFile, err error) {
	if o.ServiceCert != nil {
		t.Pins, err = trusted.ParseList([]byte(*o.ServiceCert))
		if err != nil {
			return t, fmt.Errorf("the service certificate: %w", err)
		}
	}
	if o.TrustFile == nil && o.Successions != nil {
		return t, errors.New("successions need a trust file: choose that too")
	}
	if o.TrustFile == nil {
		return t, nil
	}
	policy, err := parseTrustFile(o.TrustFile)
	if err != nil {
		return t, err
	}
	t.Consortium = policy.Consortium
	if o.Successions != nil {
		t.Successions, err = succession.ParseList(o.Successions)
	}
	return t, err
}

// keys returns those that verify a receipt. The list is never empty.
func (o *offlineTrust) keys() (trusted.List, error) {
	t, err := o.parse()
	switch {
	case err != nil:
		return nil, err
	case t.Consortium != nil:
		var renewed []ledgercheck.TrustFile
		for _, earlier := range o.Earlier {
			file, err := earlier.parse()
			if err == nil && file.Consortium != nil { // one that cannot be read only proves no key
				renewed = append(renewed, file)
			}
		}
		service, err := t.ServiceAfter(renewed)
		return trusted.List{service}, err
	case len(t.Pins) == 0:
		return nil, errors.New("neither a trust file nor a certificate says which service to trust")
	}
	return t.Pins, nil
}

func (o *offlineTrust) checker() (ledgercheck.Checker, error) {
	t, err := o.parse()
	switch {
	case err != nil:
		return nil, err
	case t.Consortium != nil:
		return t.Verify, nil
	case o.ServiceCert == nil:
		return ledgercheck.Inspect, nil
	}
	return ledgercheck.Trusting(t.Pins), nil
}

// fileWithCode is the browser's trust file, and perhaps a policy file that the user has chosen.
type fileWithCode struct {
	judgement
	TrustFile []byte `json:"trustFile"`
}

// policy returns the key and the members of the trust file, with the other constraints of the policy file.
func (in *fileWithCode) policy() (*evidence.Policy, error) {
	file, err := parseTrustFile(in.TrustFile)
	if err != nil {
		return nil, err
	}
	o, err := in.options()
	if err != nil || o.Policy == nil {
		return file, err
	}
	if !o.Policy.NamesCode() {
		return nil, hint.Add(errors.New("the policy file lists no allowed code"), "write one with synod attest policy")
	}
	o.Policy.Service, o.Policy.Consortium = file.Service, file.Consortium
	return o.Policy, nil
}

func addCode(_ *round, in fileWithCode) ([]byte, error) {
	policy, err := in.policy()
	if err != nil {
		return nil, err
	}
	return policy.Encode()
}

type fileWithRecord struct {
	TrustFile []byte `json:"trustFile"`
	Record    []byte `json:"record"` // of an audit; anybody may carry it, since the file's key signs the endorsements
}

// addEarlierKeys lets a file from after a recovery verify saved receipts from before it.
func addEarlierKeys(_ *round, in fileWithRecord) ([]byte, error) {
	policy, err := parseTrustFile(in.TrustFile)
	if err != nil {
		return nil, err
	}
	record, err := audit.ParseRecord(in.Record)
	if err != nil {
		return nil, err
	}
	service, err := policy.Consortium.Service()
	if err != nil {
		return nil, err
	}
	service, err = record.WithEarlier(service)
	if err != nil {
		return nil, err
	}
	policy.Consortium.ServiceCertificate = string(service.HistoryPEM())
	return policy.Encode()
}

type newFileInput struct {
	Service string `json:"service"` // the pinned certificate
	Base    []byte `json:"base"`    // the trust file so far, if any
	// Afresh takes the service's word for its members and its history, which the user then reviews.
	Afresh bool `json:"afresh"`
}

type newFile struct {
	File       []byte                 `json:"file"`
	Consortium *succession.Consortium `json:"consortium"`
}

func makeTrustFile(r *round, in newFileInput) (_ *newFile, err error) {
	var base *evidence.Policy
	if in.Base != nil {
		base, err = parseTrustFile(in.Base)
		if err != nil {
			return nil, err
		}
		if in.Afresh {
			base.Service, base.Consortium = nil, nil
		}
	}
	made, err := signing.TrustFile(&r.Gatherer, in.Service, base)
	if err != nil {
		return nil, err
	}
	text, err := made.Policy.Encode()
	return &newFile{text, made.Policy.Consortium}, err
}
