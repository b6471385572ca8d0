package filesync

import (
	"context"
	"fmt"

	"synod"
	"synod/internal/consensus"
	"synod/internal/consensus/apply"
	"synod/internal/node/core"
	"synod/internal/node/custody"
	"synod/internal/node/join"
	"synod/internal/store/kv"
	"synod/internal/store/secrets"
	"synod/internal/store/snapshot"
	"synod/internal/store/tables"
	"synod/internal/store/tree"
)

// SnapshotLoader loads the StartSnapshot, and belongs to the same goroutine. It is a separate part
// because it needs the backfill, whose ledger can be opened only after the snapshot is chosen.
type SnapshotLoader struct {
	SnapshotLoaderDeps
	gate *custody.Gate
	*StartSnapshot
	backfill *Backfill
}

// SnapshotLoaderDeps has what the SnapshotLoader uses of its node. All fields are required.
type SnapshotLoaderDeps struct {
	Origin  *core.Origin
	State   *core.State
	Store   *kv.Store
	Tree    *tree.Tree
	Machine *apply.Machine
}

// NewSnapshotLoader returns the loader of the chosen snapshot.
func NewSnapshotLoader(gate *custody.Gate, chosen *StartSnapshot, backfill *Backfill, deps SnapshotLoaderDeps) *SnapshotLoader {
	return &SnapshotLoader{SnapshotLoaderDeps: deps, gate: gate, StartSnapshot: chosen, backfill: backfill}
}

// TrustWithLedger is Trust for the private part of a recovery, when the recovered ledger is authenticated. If that ledger
// records the snapshot, the evidence is not computed again. That would fail after a recovery that has dropped the
// evidence, and for a snapshot of CCF 7 if the ledger secret changed before its evidence.
func (s *SnapshotLoader) TrustWithLedger(f *snapshot.File) snapshot.Trust {
	trust := s.Trust(f)
	trust.Recorded = s.gate.SnapshotRecorded(synod.SeqNo(s.Origin.Load()) - 1)
	return trust
}

// LoadInto loads the chosen snapshot, which must still have its Digest. A recovery loads it twice, and
// can check its evidence and its tag only the second time.
func (s *SnapshotLoader) LoadInto(ctx context.Context, store *kv.Store, trust snapshot.Trust, chain *secrets.Chain) (*snapshot.Loaded, error) {
	trust.Digest = s.Digest
	loaded, err := loadMetered(ctx, s.File, trust, chain, store)
	if err != nil {
		return nil, fmt.Errorf("load %s: %w", s.File.Path, err)
	}
	s.Digest = loaded.Digest
	return loaded, nil
}

// TellGate tells the gate which snapshot the store has loaded.
func (s *SnapshotLoader) TellGate(loaded *snapshot.Loaded) error {
	f, trust := s.File, s.Trust(s.File)
	trust.Digest = loaded.Digest
	err := s.gate.BeginsFrom(&custody.Snapshot{Proof: loaded.Proof, Open: func(chain *secrets.Chain) error {
		// Loading checks the snapshot's tag, which is all that the gate needs. The tables are dropped.
		_, err := snapshot.Load(f, f.Size, trust, chain, kv.NewForBase())
		return err
	}})
	if err != nil {
		return fmt.Errorf("snapshot %s: %w", f.Path, err)
	}
	return nil
}

// FetchBefore lets a node that recovers from a snapshot fetch the earlier files that it lacks. A node that joins later
// can bring them from another disk. No node may ever do so, so clients are not told to wait for these files.
func (s *SnapshotLoader) FetchBefore(loaded *snapshot.Loaded) {
	s.backfill.begin(provenRoot{loaded.TxID.SeqNo, loaded.Tree.Root()})
}

// SecretsOf returns the ledger secrets for a snapshot. For a snapshot of an earlier service
// these are only the secrets of that service, because the recovery may have replaced the
// entries that recorded later ones.
func (s *SnapshotLoader) SecretsOf(f *snapshot.File) *secrets.Chain {
	origin := synod.SeqNo(s.Origin.Load())
	if f.Name.SeqNo >= origin {
		return s.gate.LedgerSecrets()
	}
	past := secrets.NewChain()
	for _, e := range s.gate.LedgerSecrets().All() {
		if e.From < origin {
			past.Add(e)
		}
	}
	return past
}

// Load loads the chosen snapshot into store and tree, and returns the point from which
// consensus continues. While the service is being recovered, only the public part is loaded.
func (s *SnapshotLoader) Load(ctx context.Context, start *join.Start) (*consensus.Start, error) {
	if s.File == nil {
		return &consensus.Start{Configuration: start.Configuration, Origin: start.Origin}, s.gate.BeginsFrom(nil)
	}
	f := s.File
	chain := s.SecretsOf(f)
	if s.State.PrivateHidden() {
		chain = nil
	}
	loaded, err := s.LoadInto(ctx, s.Store, s.Trust(f), chain)
	if err != nil {
		return nil, err
	}
	if chain != nil {
		if err := f.Close(); err != nil {
			return nil, err
		}
	}
	err = s.skipTo(loaded.TxID.SeqNo)
	if err != nil {
		return nil, err
	}
	s.backfill.after(loaded.TxID.SeqNo, loaded.Tree.Root())
	s.Tree.Adopt(loaded.Tree)
	s.Machine.Begin(loaded.TxID.SeqNo)
	begin := &consensus.Start{After: loaded.TxID, ViewStarts: loaded.ViewStarts, Configuration: start.Configuration, Origin: start.Origin}
	switch {
	case s.previous && loaded.TxID.SeqNo >= start.Origin:
		return nil, fmt.Errorf("%w: snapshot %s belongs to the previous service, and this service was recovered from an earlier state: remove the file", join.ErrRefused, f.Path)
	case loaded.TxID.SeqNo >= start.Origin:
		if begin.Configuration, err = loadedConfiguration(s.Store, loaded.TxID); err != nil {
			return nil, err
		}
	}
	return begin, s.TellGate(loaded)
}

// skipTo lets the log begin after a snapshot that is newer than the one for which the ledger was opened.
func (s *SnapshotLoader) skipTo(seqno synod.SeqNo) error {
	log := s.backfill.Ledger
	if !s.changed || log.Committed() >= seqno {
		return nil
	}
	return log.Skip(seqno, log.Committed())
}

// loadedConfiguration returns raft's configuration from the state of a snapshot.
func loadedConfiguration(store *kv.Store, id synod.TxID) ([]byte, error) {
	conf, ok, err := apply.ConfigurationIn(store)
	if err == nil && !ok {
		err = fmt.Errorf("the snapshot at %s was not written by Synod: it has no table %s", id, tables.Raft)
	}
	return conf, err
}
