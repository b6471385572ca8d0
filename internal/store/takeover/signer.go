package takeover

import (
	"os"
	"slices"

	"synod"
	"synod/internal/crypto/cose"
	"synod/internal/store/check"
	"synod/internal/store/hostfile"
	"synod/internal/store/ledger"
)

// LastSigner returns the ID of the service key that the last signature in a ledger directory names. This is the
// service that a recovery continues: the files of an unfinished one do not count. It returns "" if that cannot
// be read, as in the ledgers of early versions of CCF. It verifies nothing.
func LastSigner(dir string) string {
	_, signer := LastSignature(dir)
	return signer
}

// LastSignature is LastSigner, and also returns the ID of that signature.
func LastSignature(dir string) (id synod.TxID, signer string) {
	chunks, _, err := ledger.List(dir)
	if err != nil {
		return synod.TxID{}, ""
	}
	return lastSignatureIn(chunks)
}

func lastSignatureIn(chunks []ledger.Chunk) (id synod.TxID, signer string) {
	for _, c := range slices.Backward(chunks) {
		if c.Recovery {
			continue
		}
		if signature := lastEntry(c, (*ledger.Entry).IsSignature); signature != nil {
			return signature.TxID, signerOf(signature)
		}
	}
	return synod.TxID{}, ""
}

// lastEntry returns the last wanted entry in a file, as far as the file can be read; nil if there is none. wanted
// also gets the stubs of a pruned file.
func lastEntry(c ledger.Chunk, wanted func(*ledger.Entry) bool) (last *ledger.Entry) {
	f, err := hostfile.Open(c.File, os.O_RDONLY)
	if err != nil {
		return nil
	}
	defer f.Close() //nolint:errcheck // only read
	scanner, err := ledger.NewScannerByName(f, c.SizeBytes, c.Name())
	for err == nil {
		var e *ledger.Entry
		e, err = scanner.Next()
		if err == nil && wanted(e) {
			last = e
		}
	}
	return last
}

func signerOf(signature *ledger.Entry) string {
	parsed, _, err := cose.ParseLedgerSignature(check.Decode(signature).ServiceSignature())
	if err != nil {
		return ""
	}
	return parsed.KID
}
