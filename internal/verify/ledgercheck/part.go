package ledgercheck

import (
	"crypto/ecdsa"
	"encoding/json"

	"synod"
	"synod/internal/store/check"
	"synod/internal/store/ledger"
	"synod/internal/store/tables"
)

// Part is a range of entries. Zero stands for the first or the last one that the files have.
//
// A run for a part begins with the file that has First, so earlier files need not exist. It ends with the file in
// which the key has signed Last. It proves that the service has signed these entries, and says nothing about
// others. If retention has removed some of them, it reads on to the service's record of that. The report counts
// only the files that were read, and has no checkpoint.
type Part struct{ First, Last synod.SeqNo }

// has reports whether an entry is wanted. Without a part, all are.
func (p *Part) has(seqno synod.SeqNo) bool {
	return p == nil || (seqno >= p.First && (p.Last == 0 || seqno <= p.Last))
}

// beginPart drops the files before the part.
func (d *reader) beginPart() {
	r := d.report
	all := r.Chunks
	for len(r.Chunks) > 1 && r.Chunks[1].First <= d.options.Part.First && r.Chunks[1].First > r.Chunks[0].Last {
		// An open file may have no signature yet. Then the one before it shows whose ledger this is.
		if !r.Chunks[1].Committed && r.Chunks[1].First == r.Chunks[0].Last+1 {
			break
		}
		r.Chunks = r.Chunks[1:]
	}
	first := r.Chunks[0]
	if first.First <= 1 {
		return
	}
	signature := firstSignature(first)
	if signature != nil && all[0].First == 1 && lacksCertificate(signature) {
		r.Chunks = all // only earlier entries have the node's key
		return
	}
	d.verifier = check.NewVerifierWithin(first.First, signature)
	d.midway = true
}

// lacksCertificate reports whether a node has signed without adding its certificate, as in early versions of CCF.
func lacksCertificate(signature *ledger.Entry) bool {
	for _, m := range check.Decode(signature).Maps {
		if m.Name == tables.Signatures && len(m.Writes) == 1 {
			var record tables.SignatureRecord
			err := json.Unmarshal(m.Writes[0].Value, &record)
			return err == nil && record.Cert == ""
		}
	}
	return false
}

// firstSignature returns nil if a file has no signature before its first fault. The run reports that fault.
func firstSignature(c ledger.Chunk) *ledger.Entry {
	f, s, err := openChunk(&c)
	if err != nil {
		return nil
	}
	defer f.Close()
	for {
		e, err := s.Next()
		if err != nil {
			return nil
		}
		if e.IsSignature() {
			return e
		}
	}
}

// findSigner looks for the trusted key that has made a signature, if no entry of the part has named the service.
func (d *reader) findSigner(j *job) {
	if d.keys == nil {
		j.accepted, j.keyless = true, true
	}
	for _, id := range d.keys {
		if id.Certificate() == nil {
			continue // a fingerprint cannot verify a signature
		}
		if key, ok := id.Certificate().PublicKey.(*ecdsa.PublicKey); ok {
			j.accepted = j.check.Attribute(key)
		}
		if j.accepted {
			return
		}
	}
}

// partEndsBefore reports whether the part is signed without the next file.
func (d *reader) partEndsBefore(next ledger.Chunk) bool {
	part, read := d.options.Part, d.verifier.Last().SeqNo
	if part == nil || part.Last == 0 || read < part.Last || next.First <= read {
		return false
	}
	if read == part.Last && next.First == read+1 {
		return false // the part ends with a signature, whose own bytes only the next one covers
	}
	d.signatures.wait()
	good := d.signatures.good
	_, unproven := d.provePruned() // the record may come years later
	return good != nil && good.check.TxID.SeqNo == read && unproven == nil
}
