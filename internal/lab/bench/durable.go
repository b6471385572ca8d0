package bench

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"synod/internal/crypto/identity"
)

// p384Config gives the nodes and the service keys on P-384. A lone write has a signature of its own,
// so it is the load on which the curve counts.
var p384Config = map[string]any{"node_certificate.curve_id": identity.Secp384r1}

// measureDurable compares writes that are acknowledged once a majority has them on
// disk, ours signed too, with those of the peers. They take turns.
func (s *Suite) measureDurable(ctx context.Context) error {
	for _, nodes := range []int{1, 3} {
		err := s.with(ctx, Plan{Binary: "logging", Nodes: nodes, DefaultTiming: true}, func(usual *Service) error {
			return s.with(ctx, Plan{Binary: "logging", Nodes: nodes, DefaultTiming: true, Config: p384Config}, func(p384 *Service) error {
				return s.besidePeers(ctx, usual, p384)
			})
		})
		if err != nil {
			return fmt.Errorf("%d nodes: %w", nodes, err)
		}
	}
	return nil
}

func (s *Suite) besidePeers(ctx context.Context, usual, p384 *Service) (err error) {
	nodes := len(usual.Nodes)
	clusters, err := s.startPeers(ctx, []peer{etcd, immudb}, nodes)
	defer func() { err = errors.Join(err, stopPeers(clusters)) }()
	if err != nil {
		return err
	}
	s.printf("\nWrites acknowledged when committed (signed and on the disks of a majority), nodes: %d, median of %d runs in turn.\n"+
		"The ratios are our figure ÷ the peer's:\n", nodes, rounds)
	floor, err := s.floor(ctx, nodes)
	if err != nil {
		return err
	}
	defer s.table()()
	s.figure(fmt.Sprintf("the floor: a sync and the round trips, nodes: %d", nodes), 1, map[string]float64{"p50_ms": inMillis(floor)})
	for _, connections := range []int{1, 16, 64} {
		writers := []*committer{{name: "committed writes", service: usual}}
		if connections == 1 {
			writers = append(writers, &committer{name: "committed writes, P-384", service: p384})
		}
		err := s.compareDurable(ctx, writers, clusters, connections)
		if err != nil {
			return err
		}
	}
	err = s.compareTimings(ctx, usual)
	if err != nil {
		return err
	}
	return s.compareReads(ctx, usual, clusters)
}

// compareTimings shows what the wait for the commit costs.
func (s *Suite) compareTimings(ctx context.Context, service *Service) error {
	const connections = 64
	ordered := func(c, i int) []byte { return withHeader(post(c, i), "x-synod-wait: ordered") }
	results, err := inTurn(slices.Concat(
		s.turns(ctx, Load{Connections: connections, Request: ordered}, service),
		s.turns(ctx, Load{Connections: connections, Request: post, Committed: true}, service)))
	if err != nil {
		return err
	}
	early, committed := results[0], results[1]
	early["cpu_of_committed_ratio"] = early["cpu_us_per_request"] / committed["cpu_us_per_request"]
	s.figure(fmt.Sprintf("writes with the earlier timing, nodes: %d", len(service.Nodes)), connections, early)
	return nil
}

// compareReads compares linearizable reads, which are the default of both, with those of etcd.
func (s *Suite) compareReads(ctx context.Context, service *Service, clusters []*cluster) error {
	i := slices.IndexFunc(clusters, func(c *cluster) bool { return c.name == etcd.name })
	if i < 0 {
		return nil
	}
	err := s.writeKeys(ctx, service)
	if err != nil {
		return err
	}
	nodes := len(service.Nodes)
	for _, connections := range []int{1, 64} {
		turns := s.turns(ctx, Load{Connections: connections, Request: get}, service)
		turns = append(turns, func() (Result, error) { return clusters[i].load(ctx, connections, s.Duration, "--reads") })
		results, err := inTurn(turns)
		if err != nil {
			return err
		}
		ours, theirs := results[0], results[1]
		ours["of_etcd_ratio"] = ours["requests_per_s"] / theirs["requests_per_s"]
		s.figure(fmt.Sprintf("linearizable reads, nodes: %d", nodes), connections, ours)
		s.figure(fmt.Sprintf("etcd's gets, members: %d", nodes), connections, theirs)
	}
	return nil
}

// committer sends committed writes to one service, and sums up its turns.
type committer struct {
	name    string
	service *Service

	requests          int
	elapsed           time.Duration
	signatures, bytes float64 // that the ledger has gained
}

func (c *committer) turn(ctx context.Context, s *Suite, connections int) (Result, error) {
	ledger := c.service.Nodes[0].Ledger()
	before, err := ledgerTotals(ledger)
	if err != nil {
		return Result{}, err
	}
	res, err := s.run(ctx, Load{Connections: connections, Request: post, Committed: true}, c.service)
	if err != nil {
		return Result{}, err
	}
	after, err := ledgerTotals(ledger)
	if err != nil {
		return Result{}, err
	}
	c.requests += res.Requests
	c.elapsed += res.Elapsed
	c.signatures += float64(after.signatures - before.signatures)
	c.bytes += float64(after.bytes - before.bytes)
	return res, nil
}

func (s *Suite) compareDurable(ctx context.Context, writers []*committer, clusters []*cluster, connections int) error {
	var turns []turn
	for _, w := range writers {
		turns = append(turns, func() (Result, error) { return w.turn(ctx, s, connections) })
	}
	for _, c := range clusters {
		turns = append(turns, func() (Result, error) { return c.load(ctx, connections, s.Duration) })
	}
	results, err := inTurn(turns)
	if err != nil {
		return err
	}
	ours, theirs := results[:len(writers)], results[len(writers):]
	nodes := len(writers[0].service.Nodes)
	for i, w := range writers {
		us := ours[i]
		us["signatures_per_s"] = w.signatures / w.elapsed.Seconds()
		us["ledger_bytes"] = w.bytes / float64(w.requests)
		for j, c := range clusters {
			us["of_"+c.name+"_ratio"] = us["requests_per_s"] / theirs[j]["requests_per_s"]
			us["p50_of_"+c.name+"_ratio"] = us["p50_ms"] / theirs[j]["p50_ms"]
		}
		s.figure(fmt.Sprintf("%s, nodes: %d", w.name, nodes), connections, us)
	}
	for i, c := range clusters {
		s.figure(fmt.Sprintf("%s's %s, members: %d", c.name, c.writes, nodes), connections, theirs[i])
	}
	return nil
}
