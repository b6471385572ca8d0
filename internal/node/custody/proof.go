package custody

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"synod"
	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/snp"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/secrets"
	"synod/internal/store/snapshot"
	"synod/internal/store/tables"
)

var (
	// ErrUnproven means that the newest ledger secret has not authenticated this node's tables yet.
	ErrUnproven = errors.New("this node has not caught up with its service yet: retry later, or ask another node")
	// ErrProvisional means that a recovery does not have the lost service's secret yet.
	ErrProvisional = errors.New("the recovered ledger is not authenticated until members have submitted their shares")
	// ErrForged means that a ledger secret does not authenticate the tables.
	ErrForged = errors.New("the ledger secret does not authenticate the recovered state")
)

// Snapshot is the snapshot from which a node began.
type Snapshot struct {
	snapshot.Proof
	// Open loads the same snapshot again with these secrets, which checks its tag.
	Open func(*secrets.Chain) error

	needsRecord bool          // the node is unproven until recordedAt is set
	receivedAt  synod.SeqNo   // the log's first entry with its digest, or 0; belongs to the replica's goroutine
	recordedAt  atomic.Uint64 // the same, when this entry is committed
}

// recordedUpTo reports whether the signature last covers the entry with the snapshot's digest. A recovery's own
// founding statement follows last, and so proves nothing to that recovery.
func (s *Snapshot) recordedUpTo(last synod.SeqNo) bool {
	at := synod.SeqNo(s.recordedAt.Load())
	return at != 0 && at <= last
}

// noteReceived sees each entry that is added to the log. That entry replaces all from its seqno on.
func (s *Snapshot) noteReceived(seqno synod.SeqNo, ws *kv.WriteSet) {
	if s.receivedAt != 0 && s.receivedAt < seqno {
		return
	}
	s.receivedAt = 0
	for _, w := range ws.Maps {
		if s.IsRecord(seqno, w) {
			s.receivedAt = seqno
		}
	}
}

// BeginsFrom tells the gate which snapshot the store has loaded, or nil. A receipt does not authenticate
// a snapshot: former nodes have the service key, and an application may let its users choose claims. Nor
// does its tag: a former node can put the true Merkle tree beside forged tables, under the last secret
// that it knows. The true ledger would continue that snapshot, and bring the next secret.
func (g *Gate) BeginsFrom(s *Snapshot) error {
	if g.snapshot.Store(s); !g.joined {
		return nil // the first node of a recovery; see CheckSnapshot and proveRecovered
	}
	newest, _ := g.chain.Latest()
	switch r := g.recovery.Load(); {
	case s == nil && g.OnHardware() && r != nil && r.needsSnapshot:
		return errors.New("the service is being recovered from a snapshot that its ledger does not record: join from that snapshot, or after members have submitted their shares")
	case s == nil:
	case s.SeqNo >= g.origin:
		s.needsRecord = true
	case g.recovered != nil && *g.recovered == s.Digest: // a rekey confirms this digest; see history
	case g.OnHardware() && g.recovered != nil:
		// A node of the earlier service may have recorded any digest, and members have checked only one state.
		return errors.New("it is from before the recovery, and the service was not recovered from it: remove the file")
	default:
		s.needsRecord = g.OnHardware() || s.Evidence.SeqNo < g.origin // otherwise the recovery has dropped its record
	}
	g.anchor.Store(uint64(newest))
	return nil
}

func (g *Gate) watchCommits() {
	g.node.Store.OnCommit(tables.Snapshots, g.noteRecord)
	g.node.Store.OnCommit(tables.Foundings, g.noteRecord)
	g.node.Store.OnCommit(tables.Tree, func(id synod.TxID, _ kv.MapWrites) {
		if id.SeqNo+1 == g.origin {
			g.noteLastSignature()
		}
	})
	g.node.Store.OnCommit(tables.Service, g.noteOpening)
}

// noteRecord keeps the first record, because the statement of a later recovery may name the snapshot again.
func (g *Gate) noteRecord(id synod.TxID, w kv.MapWrites) {
	if s := g.snapshot.Load(); s != nil && s.IsRecord(id.SeqNo, w) {
		s.recordedAt.CompareAndSwap(0, uint64(id.SeqNo))
	}
}

var errMisled = errors.New("the response to the join request said that the service is being recovered, but it is open: join again, through another node")

// noteOpening finds a join response with a false recovery. A true one gives its nodes the lost secrets
// before it opens. No label covers this claim of a former node, and a provisional primary would serve
// the application without the rekeys that are due.
func (g *Gate) noteOpening(id synod.TxID, w kv.MapWrites) {
	if !g.joined || id.SeqNo < g.origin || g.recovery.Load() == nil {
		return
	}
	for _, row := range w.Writes {
		var info tables.ServiceInfo
		if json.Unmarshal(row.Value, &info) == nil && info.Status == tables.ServiceOpen {
			g.misled.Store(true)
		}
	}
}

// OnReceive must see each entry of another node that is added to the log. A rekey can follow the
// record of the snapshot before that is committed.
func (g *Gate) OnReceive(id synod.TxID, ws *kv.WriteSet) {
	g.excluded.Store(0)
	for _, w := range ws.Maps {
		g.noteExclusion(id, w)
	}
	if s := g.snapshot.Load(); s != nil {
		s.noteReceived(id.SeqNo, ws)
	}
}

// Authenticated returns nil unless the node is unproven. The replica has compared the tag and the
// root of each signature that it has committed.
func (g *Gate) Authenticated() error {
	anchor := synod.SeqNo(g.anchor.Load())
	if anchor == 0 || anchor > 1 && g.node.Store.Compacted().SeqNo < anchor || g.snapshot.Load().lacksRecord() || g.misled.Load() {
		return ErrUnproven
	}
	return nil
}

// lacksRecord reports whether the node still has to find the digest of its snapshot in the ledger.
func (s *Snapshot) lacksRecord() bool { return s != nil && s.needsRecord && s.recordedAt.Load() == 0 }

// replaced reports whether a catch-up or a rollback has replaced the state of tx, which may have been
// forged. Ask after reading the secrets: they may be those of the new state.
func (g *Gate) replaced(tx *kv.Tx) bool {
	return uint64(tx.ReadVersion().SeqNo) < g.anchor.Load() || tx.Undone()
}

// Disproven returns an error if the node can never be proven, because the ledger does not record its
// snapshot, or contradicts its join response. Call it from a commit hook for the signature at seqno.
func (g *Gate) Disproven(seqno synod.SeqNo) error {
	if g.misled.Load() {
		return errMisled
	}
	if s := g.snapshot.Load(); s.lacksRecord() && seqno > s.Evidence.SeqNo {
		return s.unrecorded()
	}
	return nil
}

func (s *Snapshot) unrecorded() error {
	return fmt.Errorf("the service's ledger does not record the snapshot at %d from which this node began: remove the file, and join again", s.SeqNo)
}

// proven returns nil if the tables may decide who gets a secret.
func (g *Gate) proven() error {
	if r := g.recovery.Load(); r != nil && r.provisional {
		return ErrProvisional
	}
	return g.Authenticated()
}

// proveRecovered checks that the lost service's newest secret authenticates the recovered tables.
func (g *Gate) proveRecovered(latest *secrets.Secret, last synod.SeqNo, leaf [32]byte) error {
	s := g.snapshot.Load()
	if s != nil && s.SeqNo > last { // no node writes one before the proof
		return fmt.Errorf("%w: the snapshot at %d is newer than the recovered ledger", ErrForged, s.SeqNo)
	}
	if s == nil || s.SeqNo < last {
		raw, err := g.node.Ledger.Read(last, last, 0)
		if err != nil {
			return fmt.Errorf("read the last signature of the recovered ledger: %w", err)
		}
		e, err := ledger.ParseEntry(raw[0])
		if err != nil || e.Leaf() != leaf || !e.IsSignature() {
			return fmt.Errorf("%w: entry %d has changed on the disk", ErrForged, last)
		}
		if _, err := latest.Open(secrets.IV(e.TxID, false), e.Tag, e.Cipher, e.Public); err != nil {
			return fmt.Errorf("%w: the last signature, %s, was not written by a node with this secret", ErrForged, e.TxID)
		}
	}
	if s == nil || s.recordedUpTo(last) {
		return nil
	}
	newest := secrets.NewChain()
	newest.Set(1, latest)
	if err := s.Open(newest); err != nil {
		return fmt.Errorf("%w: the ledger does not record the snapshot at %d: recover without it: %w", ErrForged, s.SeqNo, err)
	}
	return nil
}

// Admits returns nil if a node with this evidence may get the service's keys and a certificate now.
// The join policy and the members decide as well.
func (g *Gate) Admits(id synod.NodeID, evidence tables.QuoteInfo) error {
	if err := g.Authenticated(); err != nil {
		return err
	}
	if id == g.id || !g.OnHardware() {
		return nil
	}
	r := g.recovery.Load()
	if g.proven() == nil {
		tx := g.node.Store.Begin()
		defer tx.Release()
		return g.checkCeiling(tx, id, evidence)
	}
	claims, err := verify(g.node.Verifier(), id, evidence)
	if err == nil {
		err = twins(&g.node.Claims, &claims)
	}
	if err == nil && r != nil && claims.SNP != nil && len(r.chips) > 0 && !slices.Contains(r.chips, claims.SNP.Chip()) {
		err = fmt.Errorf("its chip %s is not in the founding statement", claims.SNP.Chip())
	}
	if err != nil {
		return fmt.Errorf("node %s must wait until members have submitted their shares: only nodes like the first can join before that: %w", id, err)
	}
	return nil
}

var errVirtual = errors.New("it does not run on confidential hardware")

// verify returns what a node's hardware evidence proves. No table takes part.
func verify(v attest.Verifier, id synod.NodeID, q tables.QuoteInfo) (attest.Claims, error) {
	if !q.OnHardware() {
		return attest.Claims{}, errVirtual
	}
	data, err := hex.DecodeString(string(id))
	if err != nil || len(data) != len(attest.ReportData{}) {
		return attest.Claims{}, errors.New("its ID is not a SHA-256 in hexadecimal")
	}
	q.UVMEndorsements = nil // only a policy says who may endorse
	v.Stored = true         // a node outlives the collateral in its row
	v.AllowOutOfDate = true // the join policy judges that, twins compares it, and the record has it
	return v.Verify(q.ForVerifier(), attest.ReportData(data))
}

// guestPolicy is the field POLICY of a report.
var guestPolicy = snp.Span{From: 8, Size: 8}

// twins returns nil if whoever accepts the evidence of own has to accept that of other, but for its chip.
func twins(own, other *attest.Claims) error {
	switch {
	case own.Platform != other.Platform:
		return fmt.Errorf("its platform is %s, not %s", other.Platform, own.Platform)
	case !bytes.Equal(own.Measurement, other.Measurement):
		return fmt.Errorf("its measurement is %x, not %x", other.Measurement, own.Measurement)
	case own.HostData != other.HostData:
		return fmt.Errorf("its host data is %x, not %x", other.HostData, own.HostData)
	case own.TDX != nil:
		return twinsOnTDX(own.TDX, other.TDX)
	case own.Azure != nil && other.Azure.TPMPersisted && !own.Azure.TPMPersisted: // whoever can read that state can forge its quotes
		return errors.New("it stores the state of its TPM")
	case !bytes.Equal(own.SNP.Bytes(guestPolicy), other.SNP.Bytes(guestPolicy)):
		return fmt.Errorf("its guest policy is %x, not %x", other.SNP.Bytes(guestPolicy), own.SNP.Bytes(guestPolicy))
	case own.SNP.CPUID() != other.SNP.CPUID():
		return fmt.Errorf("its CPUID is %s, not %s", other.SNP.CPUID(), own.SNP.CPUID())
	}
	for _, name := range append(snp.PlatformFlags(), own.SNP.Mitigations()...) { // further mitigations do no harm
		want, _ := own.SNP.PlatformFlag(name)
		if got, _ := other.SNP.PlatformFlag(name); got != want {
			return fmt.Errorf("its flag %s is %v, not %v", name, got, want)
		}
	}
	minimum, err := own.SNP.TCBRow(own.SNP.LowestTCB())
	if err != nil {
		return err
	}
	return minimum.Check(other.SNP)
}

// twinsOnTDX compares what a policy judges besides the code.
func twinsOnTDX(own, other *attest.TDX) error {
	switch {
	case own.ConfigID != other.ConfigID:
		return fmt.Errorf("its MRCONFIGID is %x, not %x", other.ConfigID, own.ConfigID)
	case own.SEPTVEDisabled != other.SEPTVEDisabled:
		return fmt.Errorf("its attribute SEPT_VE_DISABLE is %v, not %v", other.SEPTVEDisabled, own.SEPTVEDisabled)
	case !other.HasCollateral():
		return errors.New("its evidence lacks Intel's collateral")
	case other.Evaluation < own.Evaluation:
		return fmt.Errorf("its TCB evaluation is %d, older than %d", other.Evaluation, own.Evaluation)
	case !other.UpToDate && own.UpToDate:
		return errors.New("its firmware is out of date")
	case !other.UpToDate && other.TCBDate < own.TCBDate:
		return fmt.Errorf("its TCB date is %s, older than %s", other.TCBDate, own.TCBDate)
	}
	return nil
}
