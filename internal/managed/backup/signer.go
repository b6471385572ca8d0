package backup

import (
	"context"
	"encoding/json"
	"path/filepath"

	"synod/internal/base/progress"
	"synod/internal/crypto/cose"
	"synod/internal/store/check"
	"synod/internal/store/ledger"
	"synod/internal/store/tables"
)

// LastSigner returns the ID of the service key that the last signature in a ledger directory names. It
// returns "" if there is none, as in the ledgers of early versions of CCF. It verifies nothing.
func LastSigner(ctx context.Context, dir string) (key string) {
	meter := progress.Begin(ctx, "finding the service", 0)
	signed := false
	for _, n := range newestFirst(dir) {
		eachEntry(filepath.Join(dir, n.String()), n.Start, meter, func(e *ledger.Entry) {
			if e.IsSignature() {
				key, signed = signerOf(e), true
			}
		})
		if signed {
			break
		}
	}
	return key
}

func signerOf(signature *ledger.Entry) string {
	for _, m := range check.Decode(signature).Maps {
		if m.Name != tables.COSESignatures || len(m.Writes) != 1 {
			continue
		}
		var envelope tables.Bytes
		if err := json.Unmarshal(m.Writes[0].Value, &envelope); err != nil {
			return ""
		}
		if parsed, _, err := cose.ParseLedgerSignature(envelope); err == nil {
			return parsed.KID
		}
	}
	return ""
}
