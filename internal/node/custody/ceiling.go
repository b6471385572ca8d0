package custody

import (
	"fmt"

	"synod"
	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/snp"
	"synod/internal/store/founding"
	"synod/internal/store/kv"
	"synod/internal/store/sealing"
	"synod/internal/store/tables"
)

// SetCeiling decides whether the key of the service whose first transaction is tx can go to nodes
// without hardware evidence. It returns the value for the founding statement. A resume keeps the key,
// and so its ceiling, whatever the host wants.
func (g *Gate) SetCeiling(tx *kv.Tx, want bool) (bool, error) {
	if !g.OnHardware() {
		return false, nil
	}
	allowed, err := sealing.Allowed(tx) // a recovery keeps this row
	if err != nil {
		return false, err
	}
	if g.resumed != nil {
		want = g.hasCeiling(tx)
	}
	g.record.add(founding.Record{Ceiling: want, Sealing: allowed != 0})
	constitution, _ := tx.Get(tables.Constitution, tables.UnitKey()) // and this one
	g.noteConstitution(constitution)
	return want, nil
}

// hasCeiling reports whether the key's founder has stated a ceiling. The key can have come
// without the record, as through a node of 0.2.0, so the statement counts too. Members cannot write its table.
func (g *Gate) hasCeiling(tx tables.Reader) bool {
	g.record.mu.Lock()
	has := g.record.known.Ceiling
	g.record.mu.Unlock()
	if has {
		return true
	}
	row, err := founding.Origin(tx, g.service.KID())
	if err != nil || row == nil {
		return err != nil
	}
	s, err := founding.Parse(row.Statement)
	return err != nil || s.Ceiling
}

// checkCeiling returns an error if the ceiling keeps keys, secrets and certificates from a node.
func (g *Gate) checkCeiling(tx tables.Reader, id synod.NodeID, q tables.QuoteInfo) error {
	// Only a join request adds a row with a format of hardware. Any other can be a constitution's,
	// with the ID of a known node and the host's encryption key.
	if !g.OnHardware() || q.OnHardware() && (id == g.id || g.record.has(id)) {
		return nil
	}
	if _, err := g.attested(id, q); err != nil && g.hasCeiling(tx) {
		return fmt.Errorf("only a recovery with attestation.allow_virtual_nodes lets this service's key leave confidential hardware: "+
			"remove node %s: %w", id, err)
	}
	return nil
}

// attested returns what a node's hardware evidence proves. The join policy has judged it when the node
// joined. Neither the host's clock nor a missing revocation list may cut a running node off later.
func (g *Gate) attested(id synod.NodeID, q tables.QuoteInfo) (attest.Claims, error) {
	if !q.OnHardware() {
		return attest.Claims{}, errVirtual
	}
	v := g.node.Verifier()
	v.SNP = snp.Verifier{Roots: v.SNP.Roots, AllowExpired: true}
	return verify(v, id, q)
}
