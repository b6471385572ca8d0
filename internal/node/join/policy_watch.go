package join

import (
	"context"
	"log/slog"
	"slices"
	"sync/atomic"

	"synod"
	"synod/internal/crypto/attest/snp"
	"synod/internal/crypto/attest/tdx"
	"synod/internal/node/core"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// PolicyWatch reports whether this node could still join. Members change the join policy after
// nodes have joined, for example because of a fault in the firmware, and these nodes continue
// to run.
type PolicyWatch struct {
	PolicyWatchDeps
	client  *Client
	due     chan struct{} // buffer of one: the policy has changed
	Refused atomic.Bool
	Outlook atomic.Pointer[tdx.Outlook] // nil except on Intel TDX
}

// PolicyWatchDeps has what the PolicyWatch uses of its node. All fields are required.
type PolicyWatchDeps struct {
	Log        core.Logger
	Self       synod.NodeID
	Platform   *core.Platform
	JoinPolicy *core.JoinPolicy
	Store      *kv.Store
}

// NewPolicyWatch returns the part that compares this node with the join policy.
func NewPolicyWatch(client *Client, deps PolicyWatchDeps) *PolicyWatch {
	return &PolicyWatch{PolicyWatchDeps: deps, client: client, due: make(chan struct{}, 1)}
}

// OnPolicy is the commit hook for the tables of the join policy.
func (s *PolicyWatch) OnPolicy(synod.TxID, kv.MapWrites) { s.wake() }

func (s *PolicyWatch) wake() {
	select {
	case s.due <- struct{}{}:
	default:
	}
}

// Run compares the node's evidence with the policy after each change.
func (s *PolicyWatch) Run(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-s.due:
		}
		if err := s.compare(ctx); err != nil {
			s.Log.LogAttrs(ctx, slog.LevelWarn, "cannot read the join policy", slog.String("err", err.Error()))
		}
	}
}

// WatchRevocations keeps AMD's revocation lists current, on nodes that have some. A list can revoke
// this node's own CPU.
func (s *PolicyWatch) WatchRevocations(ctx context.Context) error {
	if s.Platform.Revoked == nil {
		return nil
	}
	return s.Platform.Revoked.Run(ctx, s.allowedProducts, s.wake)
}

// allowedProducts returns this node's product, and those that the join policy allows.
func (s *PolicyWatch) allowedProducts() []snp.Product {
	var all []snp.Product
	if own := s.Platform.Evidence.Claims.SNP; own != nil {
		if p, err := own.Product(); err == nil {
			all = append(all, p)
		}
	}
	tx := s.Store.BeginCompacted()
	defer tx.Release()
	tx.ForEach(tables.SNPTCBVersions, func(cpuid, _ []byte) bool {
		if p, err := snp.ProductOf(string(cpuid)); err == nil && !slices.Contains(all, p) {
			all = append(all, p)
		}
		return true
	})
	return all
}

func (s *PolicyWatch) compare(ctx context.Context) error {
	tx := s.Store.BeginCompacted()
	defer tx.Release()
	info, _, err := tables.GetJSON[tables.NodeInfo](tx, tables.Nodes, []byte(s.Self))
	if err != nil || info.Status != tables.NodeTrusted {
		return err // it has not joined yet, or it leaves
	}
	s.warnOfTCB(ctx, tx)
	_, _, err = s.JoinPolicy.CheckEvidence(ctx, tx, s.Platform.Evidence.Key, info.QuoteInfo, s.client.Statement)
	switch was := s.Refused.Load(); {
	case err != nil && !was:
		s.Log.LogAttrs(ctx, slog.LevelWarn, "The join policy no longer allows the code or the firmware of this node: replace the node, or update its host",
			slog.String("reason", err.Error()))
	case err == nil && was:
		s.Log.Info(ctx, "The join policy allows the code and the firmware of this node again")
	}
	s.Refused.Store(err != nil)
	return nil
}
