package bench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"synod/internal/base/ctxtime"
)

// Suite measures services under the conditions of the project's baseline: 1000 keys,
// messages of 32 bytes, mutual TLS, a service on P-256, and clients and nodes on the
// same machine.
type Suite struct {
	Out      io.Writer
	Bin      string        // directory with the binaries that make build creates
	Duration time.Duration // duration of one load
	Scratch  string        // directory for the services; the caller creates and removes it
	Only     []string      // names of the sections to run; all if empty
	// Transactions is the number of transactions in the sections about memory and age; 0 means
	// DefaultTransactions.
	Transactions int
	Age          []AgeCase // the services of the section about age; if empty, they follow from Transactions
	ValueBytes   int       // of its records
	LinkRate     int       // in Mbit/s, for a second pass over its managed networks; 0 for none. See CheckThrottle
	Keys         int       // in the sections about keys, a reboot and synod:db; 0 means DefaultKeys
	Rates        []int     // requests a second of the open loop; if empty, shares of what the node can do
	CCFBin       string    // build directory of CCF, to compare with; "" for none
	ReleaseBin   string    // directory with the binaries of an earlier release, to compare with; "" for none
	KillPrimary  bool      // in the section reindex, the primary gets no time to hand over

	// Figures has the results of Run, in order.
	Figures []Figure

	section, subject string // what is being measured
	live             bool   // each figure is printed at once
}

// A section is a part of the suite that can be run alone.
type section struct {
	name    string
	about   string
	measure func(*Suite, context.Context) error
}

var sections = []section{
	{"one", "one node: native and JavaScript, reads and writes", (*Suite).measureOne},
	{"bundle", "one node: a bundle of 1 MB, proposals", (*Suite).measureLarge},
	{"busy", "governance and a light caller while the application has all CPUs; ten times the load", (*Suite).measureBusy},
	{"history", "one node: reads of earlier transactions, receipts, ranges, the change feed", (*Suite).measureHistory},
	{"recovery", "one node: recovery from its ledger, public part, private part, index", (*Suite).measureRecovery},
	{"memory", "one node: cost of a transaction and memory, from 10³ to --transactions", (*Suite).measureMemory},
	{"slow", "one and two nodes: memory while clients transfer large amounts of data", (*Suite).measureSlow},
	{"three", "three nodes: reads, writes, forwarding, commit latency, rest", (*Suite).measureThree},
	{"rest", "one and three nodes: wake-ups at rest, beside an earlier release (--release-bin)", (*Suite).measureRest},
	{"durable", "one and three nodes: committed writes and linearizable reads, beside etcd and immudb", (*Suite).measureDurable},
	{"failover", "three nodes: from the loss of the primary to the next committed write", (*Suite).measureFailover},
	{"join", "three nodes: snapshots under load, and a fourth node that catches up", (*Suite).measureJoin},
	{"ccf", "one and three nodes: the same loads on a build of CCF (--ccf-bin), in turn", (*Suite).measureCCF},
	{"open", "one node: writes at fixed rates (--rate), and how long they wait", (*Suite).measureOpen},
	{"mixed", "one node: transfers, tokens, large values, history; beside a plain Go service", (*Suite).measureMixed},
	{"keys", "one node: cost of a write, memory and snapshots, up to --keys", (*Suite).measureKeys},
	{"data", "one node: pages and sums of synod:db, with 10³ and with --keys rows", (*Suite).measureData},
	{"reindex", "three nodes: a new index under load, through a change of primary", (*Suite).measureReindex},
	{"release", "one node: the same loads on an earlier release (--release-bin), in turn", (*Suite).measureRelease},
	{"nodes", "one to nine nodes: committed writes", (*Suite).measureNodes},
	{"links", "three nodes: committed writes over links with a delay of 1, 10 and 50 ms", (*Suite).measureLinks},
	{"readers", "three voters and 0, 2 and 4 readers: stale and linearizable reads", (*Suite).measureReaders},
	{"signatures", "one node: ledger bytes of a lone write, with both signatures and COSE only", (*Suite).measureSignatures},
	{"ledger", "three nodes of synod-ledger: committed entries and receipts, beside immudb", (*Suite).measureLedger},
	{"batches", "synod-ledger: lines singly, in batches and in packs, beside immudb", (*Suite).measureBatches},
	{"reboot", "a managed network: from power on to a committed write; an idle keeper", (*Suite).measureReboot},
	{"age", "one node, a managed network, a ledger: routine work, from 10⁵ to --transactions", (*Suite).measureAge},
}

// Sections returns the names of the suite's sections, and a description of each.
func Sections() (names, about []string) {
	for _, s := range sections {
		names, about = append(names, s.name), append(about, s.about)
	}
	return names, about
}

// message is 32 bytes.
const message = "0123456789abcdef0123456789abcdef"

const keys = 1000

func post(c, i int) []byte {
	return Post("/app/log/private", fmt.Sprintf(`{"id":%d,"msg":"%s"}`, (c*131+i)%keys, message))
}

func postCommitted(c, i int) []byte {
	return PostCommitted("/app/log/private", fmt.Sprintf(`{"id":%d,"msg":"%s"}`, (c*131+i)%keys, message))
}

func get(c, i int) []byte { return Get(fmt.Sprintf("/app/log/private?id=%d", (c*131+i)%keys)) }

// Run measures the selected sections and prints the results.
func (s *Suite) Run(ctx context.Context) error {
	fmt.Fprintf(s.Out, "HTTP/1.1 over mutual TLS, %d keys, 32-byte messages, %s a load; clients and nodes on the same machine\n", keys, s.Duration)
	for _, part := range sections {
		if len(s.Only) > 0 && !slices.Contains(s.Only, part.name) {
			continue
		}
		s.section, s.subject = part.name, ""
		if err := part.measure(s, ctx); err != nil {
			return fmt.Errorf("%s: %w", part.name, err)
		}
	}
	return nil
}

// with starts a service, has it measured, and stops it.
func (s *Suite) with(ctx context.Context, plan Plan, measure func(*Service) error) error {
	var err error
	if plan.Dir, err = os.MkdirTemp(s.Scratch, "service"); err != nil {
		return err
	}
	if !filepath.IsAbs(plan.Binary) {
		if plan.Binary, err = filepath.Abs(filepath.Join(s.Bin, plan.Binary)); err != nil {
			return err
		}
	}
	service, err := StartService(ctx, plan)
	if err != nil {
		return err
	}
	return errors.Join(measure(service), service.Stop(), os.RemoveAll(plan.Dir))
}

func (s *Suite) printf(format string, args ...any) { fmt.Fprintf(s.Out, format, args...) }

func mb(bytes int64) float64 { return float64(bytes) / (1 << 20) }

func micros(d time.Duration) float64 { return float64(d) / float64(time.Microsecond) }

func millis(d time.Duration) string { return fmt.Sprintf("%.2f ms", inMillis(d)) }

// idle is the share of a core, in percent, that each process takes while
// nothing happens.
func idle(ctx context.Context, d time.Duration, pids ...int) []float64 {
	before := cpuTimes(pids)
	_ = ctxtime.Sleep(ctx, d) // the next load reports the end of ctx
	shares := make([]float64, len(pids))
	for i, t := range cpuTimes(pids) {
		shares[i] = 100 * (t - before[i]).Seconds() / d.Seconds()
	}
	return shares
}
