package bench

import (
	"context"
	"time"

	"synod/client"
)

const (
	// loneRate is the number of writes a second at which each has its own signature.
	loneRate = 10
	// loneMin is the shortest time for which lone writes are sent.
	loneMin = 3 * time.Second
)

// measureSignatures measures how much the ledger grows for a lone write, with the signatures of
// node and service, and with the service's alone.
func (s *Suite) measureSignatures(ctx context.Context) error {
	s.printf("\nLedger bytes of a lone write with its signature, %d a second:\n", loneRate)
	defer s.table()()
	return s.with(ctx, Plan{Binary: "logging", Nodes: 1}, func(service *Service) error {
		if err := s.loneWrites(ctx, service, "both signatures", false); err != nil {
			return err
		}
		if err := s.loneWrites(ctx, service, "COSE only", true); err != nil {
			return err
		}
		// A signature has a part of the Merkle tree, which grows with the logarithm of the ledger.
		fill := Load{Targets: []Target{service.primary()}, Connections: 50, Each: 2000, Request: post}
		if _, err := fill.Run(ctx); err != nil {
			return err
		}
		if err := s.loneWrites(ctx, service, "both signatures", false); err != nil {
			return err
		}
		return s.loneWrites(ctx, service, "COSE only", true)
	})
}

func (s *Suite) loneWrites(ctx context.Context, service *Service, name string, coseOnly bool) error {
	if err := service.pass(ctx, client.Action{Name: "set_ledger_signatures", Args: map[string]any{"cose_only": coseOnly}}); err != nil {
		return err
	}
	load := Load{Targets: []Target{service.primary()}, Connections: 1, Each: 2, Request: postCommitted, Committed: true}
	if _, err := load.Run(ctx); err != nil { // so that the choice is in force
		return err
	}
	before, err := ledgerTotals(service.Nodes[0].Ledger())
	if err != nil {
		return err
	}
	load.Each, load.Rate, load.Duration = 0, loneRate, max(s.Duration, loneMin)
	if _, err := load.Run(ctx); err != nil {
		return err
	}
	after, err := ledgerTotals(service.Nodes[0].Ledger())
	if err != nil {
		return err
	}
	signatures := after.signatures - before.signatures
	all := float64(after.bytes-before.bytes) / float64(after.entries-before.entries-signatures)
	s.figure(name, 0, map[string]float64{
		"transactions": float64(after.entries), "ledger_bytes": all,
		"of_the_write_bytes": float64(after.perWrite), "of_the_signature_bytes": all - float64(after.perWrite),
	})
	return nil
}
