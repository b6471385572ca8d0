package entrycmd

import (
	"encoding/pem"
	"errors"

	"synod/internal/base/hint"
	"synod/internal/ledgerapp/wire"
	"synod/receipt"
)

// verifier checks records. It is safe for concurrent use.
type verifier struct {
	trusted [][]byte // the service's certificates: each recovery adds one
	cache   receipt.Cache
}

func newVerifier(certs []byte) *verifier {
	v := &verifier{}
	for block, rest := pem.Decode(certs); block != nil; block, rest = pem.Decode(rest) {
		v.trusted = append(v.trusted, pem.EncodeToMemory(block))
	}
	return v
}

// verify returns the entry that a record proves.
func (v *verifier) verify(r wire.Record) (e wire.Entry, err error) {
	if r.Receipt == nil {
		return e, hint.Add(errors.New("it has no receipt"), "export with --receipts, or save the whole response to a request for a receipt, once its state is Ready")
	}
	err = receipt.ErrTrust
	for _, cert := range v.trusted {
		if e, err = r.Verify(receipt.Options{ServiceCert: cert, Cache: &v.cache}); !errors.Is(err, receipt.ErrWrongService) {
			break
		}
	}
	if errors.Is(err, receipt.ErrWrongService) {
		return e, hint.Add(err, "check --service-cert. A receipt that was saved before a recovery needs the certificate of that time; the file may have several")
	}
	return e, err
}
