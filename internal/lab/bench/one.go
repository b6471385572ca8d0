package bench

import (
	"context"
	"encoding/json"
	"fmt"
	"text/tabwriter"
	"time"
)

// measureOne loads services of one node.
func (s *Suite) measureOne(ctx context.Context) error {
	for _, c := range []struct {
		name, binary string
		bundle       json.RawMessage
	}{
		{"native", "logging", nil},
		{"JS fresh", "synod-node", scriptBundle("", "")},
		{"JS reuse", "synod-node", scriptBundle("k", "")},
	} {
		err := s.with(ctx, Plan{Binary: c.binary, Nodes: 1, Bundle: c.bundle}, func(service *Service) error {
			s.subject = c.name + ", one node"
			s.figure("start", 0, map[string]float64{"until_open_ms": inMillis(service.Started)})
			s.printf("\n%s, one node: process start → open, three members, voted: %s; at rest %.0f MB, %.1f %% of a core\n",
				c.name, service.Started.Round(time.Millisecond), mb(residentBytes(service.Nodes[0].PID)), idle(ctx, time.Second, service.PIDs()...)[0])
			if err := s.loads(ctx, service); err != nil {
				return err
			}
			return s.quiet(ctx, service)
		})
		if err != nil {
			return fmt.Errorf("%s: %w", c.name, err)
		}
	}
	return nil
}

// loads measures writes and reads on the primary, with 1, 16 and 64 connections.
func (s *Suite) loads(ctx context.Context, service *Service) error {
	if err := s.writeKeys(ctx, service); err != nil {
		return err
	}
	t := newTable(s.Out)
	for _, kind := range []string{"write", "read"} {
		for _, connections := range []int{1, 16, 64} {
			load := Load{Connections: connections, Request: post}
			if kind == "read" {
				load.Request = get
			}
			load.Targets = []Target{service.Nodes[0].Target}
			if err := s.row(ctx, t, service, load, kind); err != nil {
				return err
			}
		}
	}
	return t.Flush()
}

// writeKeys writes each key that get can ask for. A timed load of writes is not enough: on a busy
// machine it ends before it has reached them all, and a read then fails with 404.
func (s *Suite) writeKeys(ctx context.Context, service *Service) error {
	_, err := s.run(ctx, Load{Connections: 64, Each: 100, Request: post}, service)
	return err
}

func newTable(out interface{ Write([]byte) (int, error) }) *tabwriter.Writer {
	t := tabwriter.NewWriter(out, 2, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintln(t, "load\tconnections\treq/s\tp50\tp99\tCPU µs/request\tsignatures/s\tledger B/tx\tRSS MB\t")
	return t
}

// row measures one load and prints its line. Of several nodes the CPU
// time is that of the primary, and in parentheses that of each other.
func (s *Suite) row(ctx context.Context, t *tabwriter.Writer, service *Service, load Load, kind string) error {
	load.Duration, load.Watch = s.Duration, service.PIDs()
	before, err := ledgerTotals(service.Nodes[0].Ledger())
	if err != nil {
		return err
	}
	res, err := load.Run(ctx)
	if err != nil {
		return err
	}
	after, err := ledgerTotals(service.Nodes[0].Ledger())
	if err != nil {
		return err
	}
	values := loadValues(res)
	s.figure(kind, load.Connections, values)
	signatures, perTx := "–", "–"
	if kind != "read" {
		values["signatures_per_s"] = float64(after.signatures-before.signatures) / res.Elapsed.Seconds()
		values["ledger_bytes_per_request"] = float64(after.bytes-before.bytes) / float64(res.Requests)
		signatures = fmt.Sprintf("%.1f", float64(after.signatures-before.signatures)/res.Elapsed.Seconds())
		perTx = fmt.Sprintf("%d", (after.bytes-before.bytes)/int64(res.Requests))
	}
	fmt.Fprintf(t, "%s\t%d\t%.0f\t%s\t%s\t%s\t%s\t%s\t%.0f\t\n", kind, load.Connections, res.PerSecond(),
		millis(res.P50), millis(res.P99), perNode(res.CPU), signatures, perTx, mb(res.Resident[0]))
	return nil
}

// perNode writes the CPU time of the primary, and of the others in
// parentheses.
func perNode(cpu []time.Duration) string {
	text := fmt.Sprintf("%.0f", micros(cpu[0]))
	for i, d := range cpu[1:] {
		text += fmt.Sprintf("%s%.0f", []string{" (", ", "}[min(i, 1)], micros(d))
	}
	if len(cpu) > 1 {
		text += ")"
	}
	return text
}

// quiet measures how soon a lone write is committed, and the ledger's entries.
func (s *Suite) quiet(ctx context.Context, service *Service) error {
	commit, err := Commit{Writes: 200, Interval: 20 * time.Millisecond, Request: func(i int) []byte { return post(0, i) }}.Run(ctx, service.Nodes[0].Target)
	if err != nil {
		return err
	}
	s.figure("answered to committed, idle", 0, map[string]float64{"p50_ms": inMillis(commit.P50), "p99_ms": inMillis(commit.P99)})
	s.printf("response → committed, one write each 20 ms: p50 %s, p99 %s\n", millis(commit.P50), millis(commit.P99))
	totals, err := ledgerTotals(service.Nodes[0].Ledger())
	if err != nil {
		return err
	}
	s.figure("ledger entries", 0, map[string]float64{"write_bytes": float64(totals.perWrite), "signature_bytes": float64(totals.perSignature)})
	s.printf("ledger entries: of writes %d B each, of signatures %d B each\n", totals.perWrite, totals.perSignature)
	return nil
}
