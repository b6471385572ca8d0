package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"regexp"
	"time"

	"synod"
	"synod/app"
	"synod/internal/crypto/identity"
	"synod/internal/crypto/merkle"
	"synod/internal/node/config"
	"synod/internal/node/core"
	"synod/internal/node/cors"
	"synod/internal/node/frontend"
	"synod/internal/node/gov"
	"synod/internal/node/historical"
	"synod/internal/node/host"
	"synod/internal/script/attestation"
	"synod/internal/script/js"
	"synod/internal/store/kv"
)

func (n *Node) buildFrontend() error {
	application := n.opts.App
	if application == nil {
		application = js.NewApp(n.engine, appHost{n}, n.log.Logger)
	}
	government := gov.New(gov.Config{
		Engine: n.engine, Node: govNode{n}, Log: n.log.Logger, Now: time.Now, OnHardware: n.gate.OnHardware(), OlderNodes: n.roster.Older,
	})
	always := func() bool { return true }
	accepted := map[string][]*regexp.Regexp{}
	unsecured := map[string]bool{}
	for name, itf := range n.cfg.Network.RPCInterfaces {
		unsecured[name] = itf.Authority == config.AuthorityUnsecured
		if itf.AcceptAll {
			continue
		}
		accepted[name] = []*regexp.Regexp{} // also if the list is empty
		for _, text := range itf.AcceptedEndpoints {
			re, err := config.CompileEndpoint(text)
			if err != nil {
				return fmt.Errorf("interface %s: accepted endpoint %q: %w", name, text, err)
			}
			accepted[name] = append(accepted[name], re)
		}
	}
	documented, err := gov.Documented()
	if err != nil {
		return err
	}
	front, err := frontend.New(frontend.Config{
		Replica: n.replica, Store: n.store, Cluster: cluster{n}, Interfaces: n.cfg.Network.RPCInterfaces, UncommittedMax: int(n.cfg.Consensus.UncommittedTxMax),
		Receipt: n.host.Receipt, Node: n.host, Accepted: accepted, Unsecured: unsecured, Logger: n.log.Logger, Now: time.Now, Budget: n.listeners.Budget,
		TransactionSizeMax: int(n.cfg.Ledger.TransactionSizeMax), UnknownTokenKey: n.tokens.onUnknownKey, Proofs: n.host.Proofs,
		ForwardingBytes: n.memory.Forwarding, CallBytes: n.memory.Calls, RecordBytes: n.memory.Records,
		WritesWait: n.roster.WritesWait, EarlyResponses: n.cfg.EarlyResponses,
		Mounts: []frontend.Mount{
			{Prefix: "/app", App: application, Open: n.life.AppOpen},
			{Prefix: "/gov", App: government, Open: n.life.GovOpen, Audit: true, Documented: documented, Lists: gov.Lists},
			{Prefix: "/node", App: n.api.Endpoints(), Open: always, Lists: []string{"/network/nodes", "/network/removable_nodes", "/quotes", "/attestations"}},
		},
	})
	n.front, n.api.Front = front, front
	n.handler = &cors.Handler{Front: front, App: application, Store: n.store}
	return err
}

// appHost gives scripts access to consensus.
type appHost struct{ n *Node }

func (h appHost) LastCommitted() synod.TxID { return h.n.replica.Committed() }

func (h appHost) Status(id synod.TxID) synod.TxStatus { return h.n.replica.Status(id) }

func (h appHost) ViewOf(seqno synod.SeqNo) (synod.View, bool) { return h.n.replica.ViewOf(seqno) }

func (h appHost) History() app.History { return h.n.history }

// govNode gives governance access to the node.
type govNode struct{ n *Node }

// RootAt returns a conflict if the root is no longer known. Then many transactions were
// committed since the request began, and it must run again.
func (g govNode) RootAt(seqno synod.SeqNo) ([32]byte, error) {
	root, err := g.n.tree.RootAt(seqno)
	if errors.Is(err, merkle.ErrRange) {
		err = fmt.Errorf("%w: %w", kv.ErrConflict, err)
	}
	return root, err
}

func (g govNode) Committed() synod.TxID { return g.n.replica.Committed() }

func (g govNode) Status(id synod.TxID) synod.TxStatus { return g.n.replica.Status(id) }

func (g govNode) Effects(tx app.Tx) *js.Effects { return g.n.effects(tx) }

func (g govNode) OpenShare(id synod.MemberID, sealed []byte) ([]byte, error) {
	return g.n.gate.OpenShare(id, sealed)
}

func (g govNode) SubmitShare(tx app.Tx, id synod.MemberID, share []byte) (int, bool, error) {
	return g.n.gate.SubmitShare(tx, id, share)
}

func (g govNode) Recover(tx app.Tx) ([]synod.MemberID, error) { return g.n.gate.Recover(storeTx(tx)) }

func (g govNode) ReadsPrivate() bool { return g.n.life.Startup() != core.StatePartOfPublicNetwork }

func (g govNode) OnMemberActive(tx app.Tx, id synod.MemberID) error {
	return g.n.gate.OnMemberActive(storeTx(tx), id)
}

// ViewOf returns the view of an entry.
func (g govNode) ViewOf(seqno synod.SeqNo) (synod.View, bool) { return g.n.replica.ViewOf(seqno) }

// storeTx returns the transaction that the front end has given to a handler.
func storeTx(t app.Tx) *kv.Tx {
	tx, ok := t.(*kv.Tx)
	if !ok {
		panic(fmt.Sprintf("node: a transaction of type %T", t))
	}
	return tx
}

// effects returns the node's functions for apply in a constitution. Package gov adds those
// for JWT signing keys. They only change the transaction, so nothing happens unless it
// commits.
func (n *Node) effects(t app.Tx) *js.Effects {
	tx := storeTx(t)
	return &js.Effects{
		TriggerLedgerRekey:           func() error { return n.gate.RequestRekey(tx) },
		TriggerRecoverySharesRefresh: func() error { return n.gate.RefreshShares(tx) },
		TriggerLedgerChunk:           func() error { tx.SetFlag(kv.FlagForceChunk); return nil },
		TriggerSnapshot:              func() error { tx.SetFlag(kv.FlagSnapshot); return nil },
		TransitionServiceToOpen: func(previous, next []byte) error {
			err := n.opener.Open(tx, previous, next)
			if err != nil {
				// The text is CCF's, because its test suites search for it. Members get the
				// same text.
				n.log.LogAttrs(context.Background(), slog.LevelWarn, "Unable to open service: "+err.Error(), slog.String("tag", "gov"))
			}
			return err
		},
		SetSealedResume: func(allowed bool) error { return n.gate.SetSealedResume(tx, allowed) },
		LatestLedgerSecretSeqno: func() (synod.SeqNo, error) {
			from, _ := n.gate.LedgerSecrets().Latest()
			return from, nil
		},
		GenerateEndorsedCertificate: func(request, validFrom string, days int) (string, error) {
			from, err := identity.ParseTime(validFrom)
			if err != nil {
				return "", err
			}
			return core.CertifyForProposal(n.gate, n.store, tx, request, from, days)
		},
		GenerateNetworkCertificate: func(validFrom string, days int) (string, error) {
			from, err := identity.ParseTime(validFrom)
			if err != nil {
				return "", err
			}
			return n.gate.RenewService(from, days)
		},
	}
}

// newHistory returns a reader of past transactions in this node's ledger directories.
func (n *Node) newHistory() *historical.History {
	var fetched func() synod.SeqNo
	if n.cfg.Ledger.FetchMissingFiles {
		fetched = func() synod.SeqNo { return n.ledger.Oldest() }
	}
	return historical.New(historical.Config{
		Entries: n.replica.Entries, SignatureAfter: n.replica.SignatureAfter, ViewOf: n.replica.ViewOf,
		Status: n.replica.Status, Committed: n.replica.Committed, Moved: n.replica.CommitMoved,
		Files: n.ledger, Snapshots: n.snapshots, Fetched: fetched, Stuck: n.backfill.Stuck,
		Loading: func() bool { return n.life.Startup() == core.StateReadingPrivateLedger },
		Store:   n.store, Hidden: n.life.PrivateHidden, OnHardware: n.gate.OnHardware, Tree: n.tree, Secrets: n.gate.LedgerSecrets(),
		Service: n.service.Certificate, Endorse: n.gate.EndorseFormer, SignRoot: n.id.SignRoot, Logger: n.log.Logger,
		SoftLimit: n.memory.Historical, Spare: n.spareForHistory, SignatureBytes: n.memory.Signatures, FeedBytes: n.memory.Feeds,
	})
}

// newHost returns the functions of the node that handlers may call.
func (n *Node) newHost() *host.Host {
	start := &n.cfg.Command.Start // of a node that joins, the service says
	return &host.Host{
		Replica: n.replica, Store: n.store, Tree: n.tree, Secrets: n.gate.LedgerSecrets(), Past: n.history,
		Issuer: start.COSEIssuer, Subject: start.COSESubject, NodeID: n.id.Node, Logger: n.log.Logger,
		IndexMemory: n.memory.Signatures, LeafLength: n.opts.LeafLength,
		Evidence: attestation.Verifier{OfNode: n.platform.VerifierForApplication, Simulation: n.opts.SimulatedEvidence},
	}
}
