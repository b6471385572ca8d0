package host

import (
	"log/slog"
	"sync"
	"time"

	"synod"
	"synod/app"
	"synod/internal/consensus"
	"synod/internal/crypto/cose"
	"synod/internal/node/historical"
	"synod/internal/script/attestation"
	"synod/internal/store/kv"
	"synod/internal/store/secrets"
	"synod/internal/store/tables"
	"synod/internal/store/tree"
)

// Host is a node as its applications see it. Set the fields before use.
type Host struct {
	Replica *consensus.Replica
	Store   *kv.Store
	Tree    *tree.Tree
	Secrets *secrets.Chain
	Past    *historical.History
	// Issuer and Subject count until the ledger has a signature of the service; see SignedAs.
	Issuer, Subject string
	// NodeID identifies the node.
	NodeID synod.NodeID
	// MayRecord reports whether the service is open, so that a primary may record the segments of indexes. nil means never.
	MayRecord func() bool
	// IndexMemory is for the key indexes, in bytes. LeafLength is only for tests; see indexing.Config.
	IndexMemory int64
	LeafLength  synod.SeqNo
	// Evidence verifies that of machines outside the service.
	Evidence attestation.Verifier
	// Logger reports indexes that panic or fail. nil discards the reports.
	Logger *slog.Logger

	mu      sync.Mutex
	indexes map[string]index // by name; guarded by mu
	stops   []func()         // of the goroutines in running; guarded by mu
	running sync.WaitGroup
}

var _ app.Node = (*Host)(nil)

// History returns the past transactions of the service.
func (h *Host) History() app.History { return h.Past }

// Horizon returns the committed horizon, or zero. See app.Context.Horizon.
func (h *Host) Horizon() synod.TxID { return h.Past.Horizon() }

// VerifyEvidence does the work of app.Context.VerifyEvidence.
func (h *Host) VerifyEvidence(e app.Evidence, reportData, policy []byte, now time.Time) (app.Attested, error) {
	return h.Evidence.VerifyEvidence(e, reportData, policy, now)
}

// ID returns the ID of the node.
func (h *Host) ID() synod.NodeID { return h.NodeID }

// ViewOf returns the view of a transaction that this node holds.
func (h *Host) ViewOf(seqno synod.SeqNo) (synod.View, bool) { return h.Replica.ViewOf(seqno) }

// Committed returns the last committed transaction.
func (h *Host) Committed() synod.TxID { return h.Replica.Committed() }

// Status returns the status of a transaction. For a pending transaction it makes the
// next signature come sooner.
func (h *Host) Status(id synod.TxID) synod.TxStatus {
	status := h.Replica.Status(id)
	if status == synod.TxPending {
		h.Replica.Interest()
	}
	return status
}

// SignedAs returns issuer and subject of the service's signatures. They are those of the last one,
// because a former node may have responded to this node's join request.
func (h *Host) SignedAs() (issuer, subject string) {
	tx := h.Store.Begin()
	defer tx.Release()
	if envelope, ok, err := tables.GetJSON[tables.Bytes](tx, tables.COSESignatures, tables.UnitKey()); ok && err == nil {
		if last, _, err := cose.ParseLedgerSignature(envelope); err == nil {
			return last.Issuer, last.Subject
		}
	}
	return h.Issuer, h.Subject
}
