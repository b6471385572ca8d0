package statement

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"fmt"

	"synod"
	"synod/internal/crypto/attest/snp"
	"synod/internal/crypto/cose"
	"synod/receipt"
)

const (
	// SizeMax is the maximum size of a transparent statement, in bytes. It must fit into a request
	// to join.
	SizeMax = 24 << 10
	// proofsMax is the maximum number of receipts in a transparent statement, and of proofs in each.
	proofsMax = 8
)

// Labels of headers (RFC 9052, RFC 9597, RFC 9942) and of CWT claims (RFC 8392).
const (
	labelContentType = int64(3)
	labelClaims      = int64(15)
	labelReceipts    = int64(394)
	labelStructure   = int64(395)
	labelProofs      = int64(396) // where CCF looks for the receipts

	claimIssuer   = int64(1)
	claimSubject  = int64(2)
	claimIssuedAt = int64(6)
	claimVersion  = "svn"
)

// Service is the service that must have issued the receipts.
type Service struct {
	Certificate []byte // the current one, PEM
	// Endorsements connect the current identity with the one that signed an entry.
	Endorsements func(synod.SeqNo) ([][]byte, error)
}

// Statement is a verified transparent statement. As JSON, it is the input of a node join policy.
type Statement struct {
	HostData [32]byte `json:"-"`
	Header   object   `json:"phdr"`
	Receipts []object `json:"receipts"`
}

type object = map[string]any

// Verify checks that the issuer has signed a statement, and that all its receipts are the
// service's and are about it.
func Verify(raw []byte, service Service) (*Statement, error) {
	if len(raw) > SizeMax {
		return nil, fmt.Errorf("it has %d bytes; the maximum is %d", len(raw), SizeMax)
	}
	m, err := cose.Parse(raw)
	if err != nil {
		return nil, err
	}
	s := &Statement{}
	if len(m.Payload) != len(s.HostData) {
		return nil, fmt.Errorf("its payload has %d bytes: sign the %d bytes of the host data", len(m.Payload), len(s.HostData))
	}
	s.HostData = [32]byte(m.Payload)
	var receipts []any
	for _, label := range []int64{labelReceipts, labelProofs} {
		value, present := m.Unprotected[label]
		list, isList := value.([]any)
		if present && !isList {
			return nil, fmt.Errorf("its unprotected header %d is not a list of receipts", label)
		}
		receipts = append(receipts, list...)
	}
	if len(receipts) == 0 || len(receipts) > proofsMax {
		return nil, fmt.Errorf("it has %d receipts, want 1 to %d in the unprotected header %d", len(receipts), proofsMax, labelReceipts)
	}
	digest := sha256.Sum256(m.WithoutUnprotected())
	for i, item := range receipts {
		encoded, _ := item.([]byte)
		r, err := verifyReceipt(encoded, digest, service)
		if err != nil {
			return nil, fmt.Errorf("receipt %d: %w", i+1, err)
		}
		s.Receipts = append(s.Receipts, r)
	}
	if s.Header, err = verifyIssuer(m); err != nil {
		return nil, err
	}
	return s, nil
}

// verifyIssuer checks the signature, and returns the protected header.
func verifyIssuer(m *cose.Message) (object, error) {
	given, _ := m.Header[labelClaims].(map[any]any)
	issuer, hasIssuer := given[claimIssuer].(string)
	subject, hasSubject := given[claimSubject].(string)
	if !hasIssuer || !hasSubject {
		return nil, errors.New("its CWT claims lack the issuer (1) or the subject (2) as text")
	}
	claims := object{"iss": issuer, "sub": subject}
	for name, label := range map[string]any{"iat": claimIssuedAt, "svn": claimVersion} {
		switch n := given[label].(type) {
		case nil:
		case int64:
			claims[name] = n
		case cose.Date:
			claims[name] = int64(n)
		default:
			return nil, fmt.Errorf("its CWT claim %s is not an integer", name)
		}
	}
	certs, err := snp.VerifyIssued(m, issuer)
	if err != nil {
		return nil, fmt.Errorf("its issuer has not signed it: %w", err)
	}
	var chain []string
	for i, c := range certs {
		if at, ok := claims["iat"].(int64); ok && (at < c.NotBefore.Unix() || at > c.NotAfter.Unix()) {
			return nil, fmt.Errorf("certificate %d of x5chain was not valid at the time of the CWT claim iat, %d", i+1, at)
		}
		chain = append(chain, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Raw})))
	}
	header := object{"alg": m.Alg, "x5chain": chain, "cwt": claims}
	switch t := m.Header[labelContentType]; t.(type) {
	case string, int64:
		header["cty"] = t
	}
	return header, nil
}

// verifyReceipt checks that the service has recorded digest as the claims of a transaction.
func verifyReceipt(encoded []byte, digest [32]byte, service Service) (object, error) {
	m, err := cose.Parse(encoded)
	if err != nil {
		return nil, err
	}
	r, err := receipt.ParseCOSE(encoded)
	if err != nil {
		return nil, err
	}
	if len(r.Proofs) > proofsMax {
		return nil, fmt.Errorf("it has %d proofs; the maximum is %d", len(r.Proofs), proofsMax)
	}
	endorsements, err := service.Endorsements(r.SignatureTxID.SeqNo)
	if err != nil {
		return nil, fmt.Errorf("find the service's identity at %s: %w", r.SignatureTxID, err)
	}
	if _, err := r.Verify(receipt.Options{ServiceCert: service.Certificate, Endorsements: endorsements, Claims: &digest}); err != nil {
		return nil, err
	}
	var leaves []object
	for _, p := range r.Proofs {
		leaves = append(leaves, object{
			"claims_digest": hex.EncodeToString(p.ClaimsDigest[:]), "commit_evidence": p.CommitEvidence,
			"write_set_digest": hex.EncodeToString(p.WriteSetDigest[:]),
		})
	}
	return object{
		"alg": m.Alg, "vds": m.Header[labelStructure], "kid": r.KID, "leaves": leaves,
		"cwt": object{"iss": r.Issuer, "sub": r.Subject, "iat": r.IssuedAt.Unix()},
		"ccf": object{"txid": r.SignatureTxID.String()},
	}, nil
}
