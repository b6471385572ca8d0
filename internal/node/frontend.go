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
	"synod/internal/script/js"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

func (n *Node) buildFrontend() error {
	application := n.opts.App
	if application == nil {
		application = js.NewApp(n.Engine, appHost{n}, n.Log)
	}
	government := gov.New(gov.Config{Engine: n.Engine, Node: govNode{n}, Log: n.Log, Now: time.Now, OnHardware: n.Gate.OnHardware()})
	always := func() bool { return true }
	accepted := map[string][]*regexp.Regexp{}
	unsecured := map[string]bool{}
	for name, itf := range n.Config.Network.RPCInterfaces {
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
	start := &n.Config.Command.Start // of a node that joins, the service says
	n.History = n.newHistory()
	n.Host = &host.Host{
		Replica: n.Base.Replica, Store: n.Store, Tree: n.Tree, Secrets: n.Gate.LedgerSecrets(), Past: n.History,
		Issuer: start.COSEIssuer, Subject: start.COSESubject, NodeID: n.ID.Node, IndexDir: n.Config.Ledger.Directory, Logger: n.Log,
	}
	front, err := frontend.New(frontend.Config{
		Replica: n.Base.Replica, Store: n.Store, Cluster: cluster{n}, Interfaces: n.Config.Network.RPCInterfaces, UncommittedMax: int(n.Config.Consensus.UncommittedTxMax),
		Receipt: n.Host.Receipt, Node: n.Host, Accepted: accepted, Unsecured: unsecured, Logger: n.Log, Now: time.Now, Budget: n.Listeners.Budget,
		TransactionSizeMax: int(n.Config.Ledger.TransactionSizeMax), UnknownTokenKey: n.tokens.onUnknownKey, Proofs: n.Host.Proofs,
		Mounts: []frontend.Mount{
			{Prefix: "/app", App: application, Open: n.Ready.AppOpen.Load},
			{Prefix: "/gov", App: government, Open: n.Ready.GovOpen.Load, Audit: true, Documented: documented, Lists: gov.Lists},
			{Prefix: "/node", App: n.api.Endpoints(), Open: always, Lists: []string{"/network/nodes", "/network/removable_nodes", "/quotes", "/attestations"}},
		},
	})
	n.front, n.api.Front = front, front
	n.handler = &cors.Handler{Front: front, App: application, Store: n.Store}
	return err
}

// appHost gives scripts access to consensus.
type appHost struct{ n *Node }

func (h appHost) LastCommitted() synod.TxID { return h.n.Base.Replica.Committed() }

func (h appHost) Status(id synod.TxID) synod.TxStatus { return h.n.Base.Replica.Status(id) }

func (h appHost) ViewOf(seqno synod.SeqNo) (synod.View, bool) { return h.n.Base.Replica.ViewOf(seqno) }

func (h appHost) History() app.History { return h.n.History }

// govNode gives governance access to the node.
type govNode struct{ n *Node }

// RootAt returns a conflict if the root is no longer known. Then many transactions were
// committed since the request began, and it must run again.
func (g govNode) RootAt(seqno synod.SeqNo) ([32]byte, error) {
	root, err := g.n.Tree.RootAt(seqno)
	if errors.Is(err, merkle.ErrRange) {
		err = fmt.Errorf("%w: %w", kv.ErrConflict, err)
	}
	return root, err
}

func (g govNode) Committed() synod.TxID { return g.n.Base.Replica.Committed() }

func (g govNode) Status(id synod.TxID) synod.TxStatus { return g.n.Base.Replica.Status(id) }

func (g govNode) Effects(tx app.Tx) *js.Effects { return g.n.effects(tx) }

func (g govNode) OpenShare(id synod.MemberID, sealed []byte) ([]byte, error) {
	return g.n.Gate.OpenShare(id, sealed)
}

func (g govNode) SubmitShare(tx app.Tx, id synod.MemberID, share []byte) (int, bool, error) {
	return g.n.Gate.SubmitShare(tx, id, share)
}

func (g govNode) Recover(tx app.Tx) ([]synod.MemberID, error) { return g.n.Gate.Recover(storeTx(tx)) }

func (g govNode) ReadsPrivate() bool { return *g.n.Ready.State.Load() != core.StatePartOfPublicNetwork }

func (g govNode) OnMemberActive(tx app.Tx, id synod.MemberID) error {
	return g.n.Gate.OnMemberActive(storeTx(tx), id)
}

// ViewOf returns the view of an entry.
func (g govNode) ViewOf(seqno synod.SeqNo) (synod.View, bool) { return g.n.Base.Replica.ViewOf(seqno) }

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
		TriggerLedgerRekey:           func() error { return n.Gate.RequestRekey(tx) },
		TriggerRecoverySharesRefresh: func() error { return n.Gate.RefreshShares(tx) },
		TriggerLedgerChunk:           func() error { tx.SetFlag(kv.FlagForceChunk); return nil },
		TriggerSnapshot:              func() error { tx.SetFlag(kv.FlagSnapshot); return nil },
		TransitionServiceToOpen: func(previous, next []byte) error {
			err := n.opener.Open(tx, previous, next)
			if err != nil {
				// The text is CCF's, because its test suites search for it. Members get the
				// same text.
				n.Log.LogAttrs(context.Background(), slog.LevelWarn, "Unable to open service: "+err.Error(), slog.String("tag", "gov"))
			}
			return err
		},
		SetSealedResume: func(allowed bool) error {
			return tables.PutJSON(tx, tables.SealedResume, tables.UnitKey(), tables.SealedResumePolicy{Allowed: allowed})
		},
		LatestLedgerSecretSeqno: func() (synod.SeqNo, error) {
			from, _ := n.Gate.LedgerSecrets().Latest()
			return from, nil
		},
		GenerateEndorsedCertificate: func(request, validFrom string, days int) (string, error) {
			from, err := identity.ParseTime(validFrom)
			if err != nil {
				return "", err
			}
			return n.CertifyForProposal(tx, request, from, days)
		},
		GenerateNetworkCertificate: func(validFrom string, days int) (string, error) {
			from, err := identity.ParseTime(validFrom)
			if err != nil {
				return "", err
			}
			return n.Gate.RenewService(from, days)
		},
	}
}

// newHistory returns a reader of past transactions in this node's ledger directories.
func (n *Node) newHistory() *historical.History {
	var fetched func() synod.SeqNo
	if n.Config.Ledger.FetchMissingFiles {
		fetched = func() synod.SeqNo { return n.Ledger.Oldest() }
	}
	return historical.New(historical.Config{
		Entries: n.Base.Replica.Entries, SignatureAfter: n.Base.Replica.SignatureAfter, ViewOf: n.Base.Replica.ViewOf,
		Status: n.Base.Replica.Status, Committed: n.Base.Replica.Committed, Moved: n.Base.Replica.CommitMoved,
		Files: n.Ledger, Fetched: fetched, Stuck: n.backfill.Stuck,
		Store: n.Store, Hidden: n.Ready.Hidden.Load, OnHardware: n.Gate.OnHardware, Tree: n.Tree, Secrets: n.Gate.LedgerSecrets(),
		Service: n.Service.Certificate, Endorse: n.Gate.EndorseFormer, SignRoot: n.SignRoot, SoftLimit: n.Config.HistoricalCacheSoftLimit, Logger: n.Log,
	})
}
