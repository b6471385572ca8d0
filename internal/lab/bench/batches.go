package bench

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

const (
	batchLines = 100
	// batchConnections is fewer than for single entries, as a log shipper has few workers.
	batchConnections = 16
)

// measureBatches compares committed lines of a log, sent singly and in batches, with immudb's batches. Then it
// compares single entries with those of an earlier release.
func (s *Suite) measureBatches(ctx context.Context) error {
	plan := Plan{Binary: ledgerBinary, Ledger: true, Nodes: 3}
	return s.with(ctx, plan, func(ours *Service) error {
		s.printf("\nLines in a private ledger of three nodes, median of %d runs in turn (goals: three times as many in batches; a CPU ratio of at most 1.1):\n", rounds)
		return s.rows(ctx,
			func(ctx context.Context) error { return s.compareEntriesOfReleases(ctx, plan, ours) },
			func(ctx context.Context) error { return s.compareBatches(ctx, ours) })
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

func (s *Suite) compareBatches(ctx context.Context, ours *Service) (err error) {
	others, err := s.startPeers(ctx, []peer{immudb}, 1)
	defer func() { err = errors.Join(err, stopPeers(others)) }()
	if err != nil {
		return err
	}
	line := strconv.Quote(message[2:]) + "\n"
	request := Post("/app/batches"+apiVersion, strings.Repeat(line, batchLines))
	batches := Load{Connections: batchConnections, Request: func(int, int) []byte { return request }}
	type row struct {
		name        string
		connections int
		run         turn
	}
	rows := []row{
		{"singly, with waitForCommit", ledgerConnections, s.turns(ctx, singleLines(true), ours)[0]},
		{"singly, with x-synod-wait", ledgerConnections, s.turns(ctx, singleLines(false), ours)[0]},
		{fmt.Sprintf("in batches of %d", batchLines), batchConnections, perLine(s.turns(ctx, batches, ours)[0])},
	}
	for _, c := range others {
		theirs := func() (Result, error) {
			return c.load(ctx, batchConnections, s.Duration, "--batch", strconv.Itoa(batchLines))
		}
		rows = append(rows, row{fmt.Sprintf("%s's batches of %d, one server", c.name, batchLines), batchConnections, perLine(theirs)})
	}
	var turns []turn
	for _, r := range rows {
		turns = append(turns, r.run)
	}
	results, err := inTurn(turns)
	if err != nil {
		return err
	}
	for i, r := range rows {
		results[i]["of_first_row_ratio"] = results[i]["requests_per_s"] / results[0]["requests_per_s"]
		s.figure(r.name, r.connections, results[i])
	}
	return nil
}

func (s *Suite) compareEntriesOfReleases(ctx context.Context, plan Plan, ours *Service) (err error) {
	if s.ReleaseBin == "" {
		s.printf("  no earlier release to compare with: name the directory of its binaries with --release-bin\n")
		return nil
	}
	plan.Binary, err = filepath.Abs(filepath.Join(s.ReleaseBin, plan.Binary))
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
