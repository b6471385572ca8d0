package custody

import (
	"crypto/x509"
	"encoding/hex"
	"encoding/json"
	"strings"
	"sync"

	"synod"
	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/snp"
	"synod/internal/crypto/identity"
	"synod/internal/store/founding"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// record is what a node on hardware knows about the holders of the service's key. It is in memory
// and in sealed files, and in no table: a node that has the keys can rewrite every table.
type record struct {
	mu       sync.Mutex
	known    founding.Record       // guarded by mu
	attested map[synod.NodeID]bool // nodes whose evidence is in known; guarded by mu
}

func (r *record) add(more founding.Record) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.known.Add(more)
}

func (r *record) has(id synod.NodeID) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.attested[id]
}

func (r *record) encode() ([]byte, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return json.Marshal(&r.known)
}

// watchHolders records each node as soon as an entry trusts it. That is before any node can release
// the keys to it, and its row may be deleted later.
func (g *Gate) watchHolders() {
	g.note(g.id, g.node.Evidence)
	watch := func(table string, row func(key, value []byte)) {
		g.node.Store.OnLocal(table, func(id synod.TxID, w kv.MapWrites) {
			if g.origin == 0 || id.SeqNo < g.origin {
				return // of an earlier key, or in the record that came with this one
			}
			for _, write := range w.Writes {
				row(write.Key, write.Value)
			}
		})
	}
	watch(tables.Nodes, g.noteRow)
	watch(tables.Constitution, func(_, row []byte) { g.noteConstitution(row) })
	watch(tables.SealedResume, func(_, value []byte) {
		var policy tables.SealedResumePolicy
		g.record.add(founding.Record{Sealing: json.Unmarshal(value, &policy) != nil || policy.Allowed})
	})
}

// noteConstitution records the text in the row of the constitution. It can issue shares and certificates
// without a trace in the ledger, and later members cannot undo all that it has written.
func (g *Gate) noteConstitution(row []byte) {
	var text string
	if json.Unmarshal(row, &text) == nil { // any other row runs no script
		g.record.add(founding.Record{Constitutions: []string{founding.ConstitutionDigest(text)}})
	}
}

// noteRow records the node in a row of the table of nodes, if it gets secrets.
func (g *Gate) noteRow(id, row []byte) {
	var node tables.NodeInfo
	if json.Unmarshal(row, &node) != nil || !GetsSecrets(&node) {
		return
	}
	g.note(synod.NodeID(id), node.QuoteInfo)
	// A primary of 0.6.0 can still give the key to a node of 0.1.0 or 0.2.0, which passes it on without a record.
	g.record.add(founding.Record{Incomplete: !strings.HasSuffix(node.EncryptionPubKey, boundMark)})
}

// note records what the evidence of a node proves.
func (g *Gate) note(id synod.NodeID, q tables.QuoteInfo) {
	if q.OnHardware() && g.record.has(id) {
		return
	}
	claims, err := g.attested(id, q)
	if err != nil {
		g.record.add(founding.Record{Virtual: true})
		return
	}
	g.record.add(recordOf(&claims, q.UVMEndorsements))
	g.record.mu.Lock()
	defer g.record.mu.Unlock()
	g.record.attested[id] = true
}

func recordOf(c *attest.Claims, uvm []byte) founding.Record {
	code := founding.Code{HostData: hex.EncodeToString(c.HostData[:]), Measurement: hex.EncodeToString(c.Measurement)}
	if c.Platform != attest.PlatformSNP {
		code.Platform = c.Platform
	} else if u, err := snp.DescribeUVM(uvm, c.Measurement); err == nil { // the reader's policy judges the endorser
		code.DID, code.Feed, code.SVN = u.DID, u.Feed, u.SVN
	}
	if c.TDX != nil {
		return founding.Record{Code: []founding.Code{code}, Firmware: []founding.Firmware{founding.FirmwareOfTDX(c.TDX)}}
	}
	return founding.Record{Code: []founding.Code{code}, Firmware: []founding.Firmware{founding.FirmwareOf(c.SNP)}, Chips: []string{c.SNP.Chip()}}
}

// SignRecord returns the record for a caller who has sent this nonce. A virtual node has none: nil.
func (g *Gate) SignRecord(nonce []byte) (*founding.SignedRecord, error) {
	if !g.OnHardware() {
		return nil, nil
	}
	if g.anchor.Load() == 0 {
		return nil, ErrUnproven // it has neither the key nor its record
	}
	return g.signRecord(founding.ForCaller, nonce)
}

func (g *Gate) signRecord(p founding.Purpose, to []byte) (*founding.SignedRecord, error) {
	text, err := g.record.encode()
	if err != nil {
		return nil, err
	}
	signature, err := identity.SignDigest(g.nodeKey, p.Digest(to, g.service.KID(), text))
	return &founding.SignedRecord{Record: text, Signature: signature}, err
}

// recordFor returns the record that goes with the keys to a node, or nil.
func (g *Gate) recordFor(id synod.NodeID, q tables.QuoteInfo) (*joinRecord, error) {
	if !g.OnHardware() {
		return nil, nil
	}
	g.note(id, q)
	signed, err := g.signRecord(founding.ForNode, []byte(id))
	if err != nil {
		return nil, err
	}
	key, err := x509.MarshalPKIXPublicKey(g.PublicKey())
	return &joinRecord{SignedRecord: *signed, NodeKey: key, Evidence: g.node.Evidence}, err
}

// inherit adds the record that came with the keys, and the code of the node that gave them. So a
// giver can hide others, but not itself.
func (g *Gate) inherit(from *joinRecord) {
	if !g.OnHardware() {
		return
	}
	given := founding.Record{Incomplete: true}
	if from != nil {
		if key, err := x509.ParsePKIXPublicKey(from.NodeKey); err == nil {
			if r, err := from.Open(key, founding.ForNode, []byte(g.id), g.service.KID()); err == nil {
				g.note(identity.NodeIDOf(key), from.Evidence)
				given = r
			}
		}
	}
	g.record.add(given)
}

// inheritSealed adds the record in the sealed file, and the nodes that were trusted after it was
// written. The file is as trustworthy as the firmware version for which it was sealed.
func (g *Gate) inheritSealed(tx *kv.Tx) {
	if !g.OnHardware() {
		return
	}
	var given founding.Record
	if json.Unmarshal(g.unsealed.Record, &given) != nil {
		given = founding.Record{Incomplete: true}
	}
	sealer := founding.FirmwareOf(g.node.Claims.SNP)
	sealer.TCB = g.unsealed.TCB
	// A rekey needs a newer file. While it waits, other constitutions can have come and gone.
	if at, _ := tx.VersionOfPreviousWrite(tables.Constitution, tables.UnitKey()); at > g.unsealed.Committed.SeqNo && tx.Has(tables.RekeyDue, tables.UnitKey()) {
		given.Incomplete = true
	}
	g.record.add(given)
	g.record.add(founding.Record{Sealing: true, Firmware: []founding.Firmware{sealer}})
	tx.ForEach(tables.Nodes, func(id, row []byte) bool {
		g.noteRow(id, row)
		return true
	})
}
