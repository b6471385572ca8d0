package entries

import (
	"errors"
	"fmt"

	"synod/internal/base/hint"
	"synod/internal/crypto/trusted"
	"synod/internal/ledgerapp/wire"
	"synod/internal/ledgerapp/wire/manifest"
	"synod/internal/verify/report"
	"synod/receipt"
)

// verifier checks records. It is safe for concurrent use.
type verifier struct {
	services trusted.List
	cache    receipt.Cache
}

// Proven is an entry with the key that vouches for it.
type Proven struct {
	wire.Entry
	Signer report.Signer
	Hidden bool // the receipt has only a digest, and Entry only its transaction ID
}

// verify is report.VerifyRecord with advice for the user.
func (v *verifier) verify(r wire.Record) (Proven, error) {
	if r.Receipt == nil {
		return Proven{}, hint.Add(errors.New("it has no receipt"), "export with --complete or --receipts, or save the whole response to a request for a receipt, once its state is Ready")
	}
	e, signer, err := report.VerifyRecord(r, v.services, &v.cache)
	return Proven{Entry: e, Signer: signer}, adviseOnKey(err)
}

// verifySaved is verify for a record in a file, which may hide its entry. A node's response must not.
func (v *verifier) verifySaved(r wire.Record) (Proven, error) {
	if !r.IsHidden() {
		return v.verify(r)
	}
	id, signer, err := report.VerifyHidden(r, v.services, &v.cache)
	return Proven{Entry: wire.Entry{TransactionID: id.String()}, Signer: signer, Hidden: true}, adviseOnKey(err)
}

// verifyManifest checks the receipt of a manifest.
func (v *verifier) verifyManifest(l manifest.Line) (report.Signer, error) {
	_, signer, err := report.VerifyWith(l.Proof(), v.services, &v.cache, l.Manifest.Verify)
	if errors.Is(err, receipt.ErrClaimsMismatch) {
		return signer, fmt.Errorf("the manifest was changed: %w", err)
	}
	return signer, adviseOnKey(err)
}

func adviseOnKey(err error) error {
	if !errors.Is(err, receipt.ErrWrongService) {
		return err
	}
	return hint.Add(err, "check --service-cert. A receipt that was saved before a recovery needs the certificate of that time; the file may have several")
}
