package node

import (
	"context"
	"encoding/json"
	"fmt"
	"hash/crc32"

	"synod"
	"synod/internal/crypto/identity"
	"synod/internal/store/founding"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// installHooks registers the actions of this node that follow a commit. They run on the
// replica's goroutine and must be quick.
func (n *Node) installHooks() {
	type onTable struct {
		table string
		hook  kv.Hook
	}
	hooks := []onTable{
		{tables.NodeEndorsedCertificates, n.onEndorsedCertificate},
		{tables.Service, n.onService},
		{tables.Nodes, n.membership.OnNodes},
		{tables.NodeReaders, func(_ synod.TxID, w kv.MapWrites) { n.roster.ApplyReaders(w) }},
		{tables.NodeStarts, n.membership.OnNodeStarts},
		{tables.Raft, n.membership.OnConfiguration},
		{tables.EncryptedLedgerSecrets, n.private.OnPastSecrets},
		{tables.Snapshots, n.copier.OnEvidence},
		{tables.JWTIssuers, n.tokens.onIssuers},
		{tables.CACertBundles, n.tokens.onBundles},
		{tables.JWTSigningKeys, n.tokens.onKeys},
		{tables.SealedResume, n.sealer.OnSealedResume},
		{tables.Endpoints, func(_ synod.TxID, w kv.MapWrites) { n.api.AppEndpoints.Store(checksum(w)) }},
		{tables.Modules, func(_ synod.TxID, w kv.MapWrites) { n.api.AppModules.Store(checksum(w)) }},
	}
	for _, table := range founding.JoinPolicyTables {
		hooks = append(hooks, onTable{table, n.policyWatch.OnPolicy})
	}
	hooks = append(hooks, onTable{tables.Tree, n.onSignature})
	for _, h := range hooks {
		n.store.OnCommit(h.table, func(id synod.TxID, w kv.MapWrites) {
			// Entries of an earlier service have no effect.
			if uint64(id.SeqNo) >= n.origin.Load() {
				h.hook(id, w)
			}
		})
	}
	// Seats and retention outlast a recovery, so the entries of earlier services count.
	n.store.OnCommit(tables.Retention, n.retention.OnVote)
	n.store.OnCommit(tables.Horizon, n.retention.OnVote)
	n.store.OnCommit(tables.Seats, func(_ synod.TxID, w kv.MapWrites) { n.roster.ApplySeats(w) })
}

// onSignature opens the front ends of a node that has waited for the proof of its tables, the opening or a
// rekey, and ends a node that cannot get the proof.
func (n *Node) onSignature(id synod.TxID, _ kv.MapWrites) {
	if !n.life.GovOpen() {
		n.life.OpenFrontends()
	} else if !n.life.AppOpen() {
		n.life.OpenApp()
	}
	if err := n.gate.Disproven(id.SeqNo); err != nil && len(n.disproven) == 0 {
		n.disproven <- err
	}
}

// onRekey takes a new ledger secret when its entry is ordered or received.
func (n *Node) onRekey(id synod.TxID, ws *kv.WriteSet) error {
	taken, err := n.gate.TakeRekey(id, ws)
	if taken {
		n.sealer.Wake() // before the commit, because the machine can fail directly after it
	}
	return err
}

// checksum identifies the rows that a transaction or a snapshot sets in a map. A deployment sets all
// rows of the application, so both have the same result.
func checksum(w kv.MapWrites) uint32 {
	sum := uint32(0)
	for _, row := range w.Writes {
		sum += crc32.Update(crc32.ChecksumIEEE(row.Key), crc32.IEEETable, row.Value) // in any order
	}
	return sum
}

// onEndorsedCertificate uses this node's new certificate when its row is committed. The
// first certificate opens governance, when the node is in the configuration. Later ones are renewals,
// and the self-signed certificate is renewed too.
func (n *Node) onEndorsedCertificate(id synod.TxID, w kv.MapWrites) {
	for _, row := range w.Writes {
		if synod.NodeID(row.Key) != n.id.Node {
			continue
		}
		cert, err := identity.ParseCertPEM(row.Value)
		if err != nil {
			n.log.Failure("cannot read the endorsed certificate", id, err)
			return
		}
		served := n.id.NewServedCert(cert.Raw)
		n.id.Peer.Store(served.TLS)
		n.life.Certified()
		if n.id.Granted.Swap(served) != nil {
			days := int(cert.NotAfter.Sub(cert.NotBefore).Hours()+23) / 24
			if err := n.id.RenewSelfSigned(cert.NotBefore, days); err != nil {
				n.log.Failure("failed to renew the self-signed certificate", id, err)
			}
		}
		n.life.OpenFrontends()
	}
}

// onService records the opening of the service, and uses the service's current certificate. The application
// opens in onSignature, later in the same commit: the opening may also set seats, for which writes must wait.
func (n *Node) onService(id synod.TxID, w kv.MapWrites) {
	for _, row := range w.Writes {
		var info tables.ServiceInfo
		if err := json.Unmarshal(row.Value, &info); err != nil {
			n.log.Failure("cannot read the service information", id, err)
			return
		}
		if info.Cert != n.service.PEM() {
			if err := n.service.Set(info.Cert); err != nil {
				n.log.Failure("cannot use the service certificate in the table", id, err)
			}
			n.sealer.Wake()
		}
		if info.Status != tables.ServiceOpen {
			continue
		}
		changed := n.life.OpenService()
		if changed {
			n.log.Info(context.Background(), fmt.Sprintf("Service open at seqno %d", id.SeqNo))
			close(n.private.ServiceOpened)
			n.sealer.Wake()
		}
	}
}
