package bench

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"synod"
	"synod/internal/ledgerapp/wire"
)

// ledgerConnections is the number of clients in the section about a ledger.
const ledgerConnections = 64

// measureLedger compares three nodes of synod-ledger with one immudb server: durable writes, and
// then the proofs of what these wrote. They take turns.
func (s *Suite) measureLedger(ctx context.Context) error {
	return s.with(ctx, Plan{Binary: ledgerBinary, Ledger: true, Nodes: 3}, func(service *Service) (err error) {
		others, err := s.startPeers(ctx, []peer{immudb}, 1)
		defer func() { err = errors.Join(err, stopPeers(others)) }()
		if err != nil {
			return err
		}
		s.printf("\nA private ledger of three nodes, median of %d runs in turn:\n", rounds)
		e := &entries{service: service, size: len(message)}
		return s.rows(ctx, func(ctx context.Context) error {
			return s.compareLedger(ctx, others, "sets", nil, []string{"committed entries", "committed entries with receipts"},
				func() (Result, error) { return s.commitEntries(ctx, e, false) },
				func() (Result, error) { return s.commitEntries(ctx, e, true) })
		}, func(ctx context.Context) error {
			return s.compareLedger(ctx, others, "proofs", []string{"--proofs"}, []string{"receipts of random entries"},
				func() (Result, error) { return e.receipts(ctx, ledgerConnections, len(e.written)/rounds, s.Duration) })
		})
	})
}

// compareLedger notes our loads under their names, and a load of each peer, which has these flags.
func (s *Suite) compareLedger(ctx context.Context, others []*cluster, theirs string, flags, names []string, turns ...turn) error {
	ours := len(turns)
	for _, c := range others {
		names = append(names, fmt.Sprintf("%s's %s, one server", c.name, theirs))
		turns = append(turns, func() (Result, error) { return c.load(ctx, ledgerConnections, s.Duration, flags...) })
	}
	results, err := inTurn(turns)
	if err != nil {
		return err
	}
	for i, c := range others {
		for _, us := range results[:ours] {
			us["of_"+c.name+"_ratio"] = us["requests_per_s"] / results[ours+i]["requests_per_s"]
		}
	}
	for i, values := range results {
		s.figure(names[i], ledgerConnections, values)
	}
	return nil
}

// commitEntries appends entries to as many collections as a peer has keys. Each waits for its commit.
func (s *Suite) commitEntries(ctx context.Context, e *entries, withReceipt bool) (Result, error) {
	entry := func(c, i int) int { return (c*131 + i) % keys }
	written := make([][]writtenEntry, ledgerConnections)
	res, err := s.run(ctx, Load{
		Connections: ledgerConnections, Committed: !withReceipt,
		Request: func(c, i int) []byte {
			if withReceipt {
				return e.post(entry(c, i), "&waitForCommit=true")
			}
			return withHeader(e.post(entry(c, i), ""), "x-synod-wait: committed")
		},
		check: func(c, i int, a reply) error {
			if withReceipt && !hasState(a, wire.Committed) {
				return fmt.Errorf("transaction %s is not committed: %s", a.txID, a.body)
			}
			id, err := synod.ParseTxID(a.txID)
			written[c] = append(written[c], writtenEntry{id, entry(c, i)})
			return err
		},
	}, e.service)
	e.written = append(e.written, slices.Concat(written...)...)
	return res, err
}
