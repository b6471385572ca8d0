package node_test

import (
	"context"
	"log/slog"
	"os"
	"testing"

	"synod/examples/logging/logapp"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/node"
	"synod/internal/store/founding"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// Whoever has the service key can write a ledger under a secret of its own, with the IDs of a member's
// anchor. The founding statement must show that this is not the secret of the member's service.
func TestStatementShowsLedgerUnderAnotherSecret(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	real := openOn(t, allowedGuest(t))
	real.record(1, "private")
	real.allCommitted()
	response, _ := real.founded()
	anchor := response.Anchor

	own := newService(t)
	n, err := node.Start(own.nodeOptions(logapp.New(), own.path("node0"), own.configuration("node0", own.startCommand()), slog.New(slog.DiscardHandler)))
	testkit.NoError(t, err)
	testkit.NoError(t, n.RogueKey(serviceKeyOf(t, real.Node), real.ServiceCertificate()))
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- n.Run(ctx) }()
	defer cancel()
	rogue := &running{Node: n, dir: own.path("node0")}
	own.Node, own.nodes = n, []*running{rogue}
	own.open()
	for i := 0; n.Replica().Committed().SeqNo <= anchor.Committed.SeqNo; i++ {
		own.put(rogue, i, "x")
	}
	public := real.Store().Begin()
	defer public.Release()
	testkit.NoError(t, n.RogueWrite(func(tx *kv.Tx) error {
		for _, name := range append([]string{tables.Foundings, tables.MemberCerts, tables.MemberEncryptionKeys, tables.Members, tables.UserCerts, tables.Users}, founding.JoinPolicyTables...) {
			tx.Clear(name)
			public.ForEach(name, func(key, value []byte) bool {
				tx.Put(name, key, value)
				return true
			})
		}
		return tables.PutJSON(tx, tables.ServiceConfiguration, tables.UnitKey(), tables.ServiceConfig{Consensus: "CFT", RecoveryThreshold: 1})
	}))
	own.allCommitted()
	cancel()
	testkit.NoError(t, <-ended)

	s := &service{t: t, app: real.app, dir: t.TempDir(), members: real.members, shares: real.shares, user: real.user}
	testkit.NoError(t, os.CopyFS(s.path("ledger"), os.DirFS(own.path("node0/ledger"))))
	s.write("previous.pem", real.ServiceCertificate())
	s.on(allowedGuest(t))
	s.recoverHere()
	_, statement := s.founded()
	if p := statement.Previous; p.ServiceKey != anchor.ServiceKey || p.Lacks(anchor) != nil || p.Snapshot != "" {
		t.Fatalf("got %+v, which members refuse anyway, so the test proves nothing", p)
	}
	if statement.Tables.Shares == anchor.Tables.Shares {
		t.Error("the forged ledger has the anchor's digest of the shares, want another")
	}

	real.on(allowedGuest(t))
	if _, honest := real.recover(false).founded(); honest.Tables != anchor.Tables {
		t.Errorf("the true ledger: got %+v, want %+v", honest.Tables, anchor.Tables)
	}
}
