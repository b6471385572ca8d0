package bench

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// measureDurable compares writes that are acknowledged once a majority has them on
// disk, ours signed too, with those of the peers. They take turns.
func (s *Suite) measureDurable(ctx context.Context) error {
	for _, nodes := range []int{1, 3} {
		err := s.with(ctx, Plan{Binary: "logging", Nodes: nodes}, func(service *Service) error {
			return s.besidePeers(ctx, service)
		})
		if err != nil {
			return fmt.Errorf("%d nodes: %w", nodes, err)
		}
	}
	return nil
}

func (s *Suite) besidePeers(ctx context.Context, service *Service) (err error) {
	nodes := len(service.Nodes)
	clusters, err := s.startPeers(ctx, []peer{etcd, immudb}, nodes)
	defer func() { err = errors.Join(err, stopPeers(clusters)) }()
	if err != nil {
		return err
	}
	s.printf("\nWrites acknowledged when committed (signed and on the disks of a majority), nodes: %d, median of %d runs in turn.\n"+
		"The ratios are our figure ÷ the peer's (goal: 1, 2 and 3 times etcd's requests/s):\n", nodes, rounds)
	defer s.table()()
	for _, connections := range []int{1, 16, 64} {
		if err := s.compareDurable(ctx, service, clusters, connections); err != nil {
			return err
		}
	}
	return nil
}

func (s *Suite) compareDurable(ctx context.Context, service *Service, clusters []*cluster, connections int) error {
	before, err := ledgerTotals(service.Nodes[0].Ledger())
	if err != nil {
		return err
	}
	requests, elapsed := 0, time.Duration(0)
	turns := []turn{func() (Result, error) {
		res, err := s.run(ctx, Load{Connections: connections, Request: postCommitted, Committed: true}, service)
		requests, elapsed = requests+res.Requests, elapsed+res.Elapsed
		return res, err
	}}
	for _, c := range clusters {
		turns = append(turns, func() (Result, error) { return c.load(ctx, connections, s.Duration) })
	}
	results, err := inTurn(turns)
	if err != nil {
		return err
	}
	after, err := ledgerTotals(service.Nodes[0].Ledger())
	if err != nil {
		return err
	}
	us := results[0]
	us["signatures_per_s"] = float64(after.signatures-before.signatures) / elapsed.Seconds()
	us["ledger_bytes"] = float64(after.bytes-before.bytes) / float64(requests)
	for i, c := range clusters {
		them := results[i+1]
		us["of_"+c.name+"_ratio"], us["p50_of_"+c.name+"_ratio"] = us["requests_per_s"]/them["requests_per_s"], us["p50_ms"]/them["p50_ms"]
	}
	s.figure(fmt.Sprintf("committed writes, nodes: %d", len(service.Nodes)), connections, us)
	for i, c := range clusters {
		s.figure(fmt.Sprintf("%s's %s, members: %d", c.name, c.writes, len(service.Nodes)), connections, results[i+1])
	}
	return nil
}
