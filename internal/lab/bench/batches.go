package bench

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"
)

const (
	batchLines = 100
	// batchConnections is fewer than for single entries, as a log shipper has few workers.
	batchConnections = 16
	// logLineSize is that of a usual line in a log, in bytes.
	logLineSize = 111
)

// measureBatches compares committed lines of a log: singly, in batches and in packs, and then packs with immudb's
// batches. It also compares single entries with those of an earlier release.
func (s *Suite) measureBatches(ctx context.Context) error {
	s.printf("\nLines in a private ledger, median of %d runs in turn:\n", rounds)
	plan := Plan{Binary: ledgerBinary, Ledger: true, Nodes: 3}
	err := s.with(ctx, plan, func(ours *Service) error {
		return s.rows(ctx,
			func(ctx context.Context) error { return s.compareEntriesOfReleases(ctx, plan, ours) },
			func(ctx context.Context) error { return s.compareBatches(ctx, ours) },
			func(ctx context.Context) error { return s.compareFollower(ctx, ours) })
	})
	if err != nil {
		return err
	}
	plan.Nodes = 1
	return s.with(ctx, plan, func(ours *Service) error {
		return s.rows(ctx,
			func(ctx context.Context) error { return s.measureLineSizes(ctx, ours) },
			func(ctx context.Context) error { return s.comparePacks(ctx, ours) })
	})
}

// singleLines is a load in which each response waits for its entry's commit, by a header or by a query parameter.
func singleLines(withReceipt bool) Load {
	body := `{"contents":"` + message + `"}`
	request := PostCommitted(entriesPath, body)
	if withReceipt {
		request = Post(entriesPath+"&waitForCommit=true", body)
	}
	return Load{Connections: ledgerConnections, Committed: !withReceipt, Request: func(int, int) []byte { return request }}
}

// perLine turns a load of batches into one that counts lines. Latencies stay those of whole batches.
func perLine(batches turn) turn {
	return func() (Result, error) {
		res, err := batches()
		res.Requests *= batchLines
		for i := range res.CPU {
			res.CPU[i] /= time.Duration(batchLines)
		}
		return res, err
	}
}

func logLine() string { return strings.Repeat(message, 4)[:logLineSize] }

// batchesOf is a load of batches that repeat a line of text.
func batchesOf(line string, packed bool) Load {
	request := Post(fmt.Sprintf("/app/batches%s&format=text&packed=%t", apiVersion, packed), strings.Repeat(line+"\n", batchLines))
	return Load{Connections: batchConnections, Request: func(int, int) []byte { return request }}
}

// lineRow is a load that counts lines.
type lineRow struct {
	name        string
	connections int
	run         turn
}

// compareLines runs loads in turn. The value ratio is each one's lines in a second, divided by those of the first.
func (s *Suite) compareLines(ratio string, rows ...lineRow) error {
	var turns []turn
	for _, r := range rows {
		turns = append(turns, r.run)
	}
	results, err := inTurn(turns)
	if err != nil {
		return err
	}
	for i, r := range rows {
		results[i][ratio] = results[i]["requests_per_s"] / results[0]["requests_per_s"]
		s.figure(r.name, r.connections, results[i])
	}
	return nil
}

func (s *Suite) compareBatches(ctx context.Context, ours *Service) error {
	return s.compareLines("of_first_row_ratio",
		lineRow{"singly, with waitForCommit", ledgerConnections, s.turns(ctx, singleLines(true), ours)[0]},
		lineRow{"singly, with x-synod-wait", ledgerConnections, s.turns(ctx, singleLines(false), ours)[0]},
		lineRow{fmt.Sprintf("in batches of %d", batchLines), batchConnections, perLine(s.turns(ctx, batchesOf(message, false), ours)[0])})
}

func (s *Suite) compareFollower(ctx context.Context, ours *Service) error {
	through := func(n *Node) turn {
		load := batchesOf(logLine(), true)
		load.Targets, load.Watch, load.Duration = []Target{n.Target}, ours.PIDs(), s.Duration
		return perLine(func() (Result, error) { return load.Run(ctx) })
	}
	return s.compareLines("of_primary_ratio",
		lineRow{fmt.Sprintf("packs of %d, at the primary", batchLines), batchConnections, through(ours.Nodes[0])},
		lineRow{fmt.Sprintf("packs of %d, through a follower", batchLines), batchConnections, through(ours.Nodes[1])})
}

func (s *Suite) comparePacks(ctx context.Context, ours *Service) (err error) {
	others, err := s.startPeers(ctx, []peer{immudb}, 1)
	defer func() { err = errors.Join(err, stopPeers(others)) }()
	if err != nil {
		return err
	}
	var rows []lineRow
	for _, c := range others {
		theirs := func() (Result, error) {
			return c.load(ctx, batchConnections, s.Duration, "--batch", strconv.Itoa(batchLines), "--value", logLine())
		}
		rows = append(rows, lineRow{fmt.Sprintf("%s's batches of %d, one server", c.name, batchLines), batchConnections, perLine(theirs)})
	}
	packs := perLine(s.turns(ctx, batchesOf(logLine(), true), ours)[0])
	rows = append(rows, lineRow{fmt.Sprintf("packs of %d, one node", batchLines), batchConnections, packs})
	return s.compareLines("of_first_server_ratio", rows...)
}

// measureLineSizes has one shipper, so that no batch shares its signature with another.
func (s *Suite) measureLineSizes(ctx context.Context, ours *Service) error {
	const batches = 20
	for _, packed := range []bool{false, true} {
		before, err := bytesBelow(ours.Nodes[0].Ledger())
		if err != nil {
			return err
		}
		load := batchesOf(logLine(), packed)
		load.Connections, load.Each = 1, batches-1 // one more prepares the connection
		res, err := s.run(ctx, load, ours)
		if err != nil {
			return err
		}
		after, err := bytesBelow(ours.Nodes[0].Ledger())
		if err != nil {
			return err
		}
		name := "batches"
		if packed {
			name = "packs"
		}
		size := float64(after-before) / float64((res.Requests+1)*batchLines)
		s.figure(fmt.Sprintf("a line of %d bytes, in %s of %d", logLineSize, name, batchLines), 1, map[string]float64{"ledger_bytes": size})
	}
	return nil
}

func (s *Suite) compareEntriesOfReleases(ctx context.Context, plan Plan, ours *Service) (err error) {
	if s.ReleaseBin == "" {
		s.printf("  no earlier release to compare with: name the directory of its binaries with --release-bin\n")
		return nil
	}
	plan, err = plan.forPeer(s.ReleaseBin, plan.Binary)
	if err != nil {
		return err
	}
	return s.with(ctx, plan, func(released *Service) error {
		results, err := inTurn(s.turns(ctx, singleLines(false), ours, released))
		if err != nil {
			return err
		}
		s.figure("single entries, beside the earlier release", ledgerConnections, besideBaseline(results[0], results[1]))
		return nil
	})
}
