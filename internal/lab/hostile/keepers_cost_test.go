//go:build unix

package hostile

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"io"
	"os"
	"os/exec"
	"runtime/pprof"
	"slices"
	"strconv"
	"syscall"
	"testing"
	"time"

	"synod/client"
	"synod/internal/consortium/delegation"
	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/simulated"
	"synod/internal/lab/testkit"
	"synod/internal/member/keeper"
)

var (
	recoveries  = flag.Int("recoveries", 50, "BenchmarkRecoveries: their number")
	keeperDir   = flag.String("keeper-dir", "", "BenchmarkRecoveries: set for the process of one keeper")
	keeperRoots = flag.String("keeper-roots", "", "BenchmarkRecoveries: the simulated roots that this keeper trusts")
)

func cpuTime() time.Duration {
	var u syscall.Rusage
	check(syscall.Getrusage(syscall.RUSAGE_SELF, &u))
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// labelProfile lets go tool pprof -tagfocus compare early recoveries with late ones.
func labelProfile(ctx context.Context, recovery int) {
	pprof.SetGoroutineLabels(pprof.WithLabels(ctx, pprof.Labels("recovery", strconv.Itoa(recovery))))
}

// BenchmarkRecoveries has three keepers reopen a service again and again. It reports the CPU time of the node
// and the keepers together, from the node's start until all keepers are ready. Each keeper has its own process,
// so that none profits from another's caches.
func BenchmarkRecoveries(b *testing.B) {
	if *keeperDir != "" {
		serveRounds(b.Context())
		return
	}
	for _, m := range []machine{allowed, virtual} {
		b.Run(string(m), func(b *testing.B) {
			l := newLab(b, attest.PlatformSNP)
			for b.Loop() {
				costs := timeRecoveries(b, l, m)
				b.Log(costs)
				b.ReportMetric(costs[0].Seconds(), "first-cpu-s")
				b.ReportMetric(costs[len(costs)-1].Seconds(), "last-cpu-s")
			}
		})
	}
}

func timeRecoveries(b *testing.B, l *lab, m machine) (costs []time.Duration) {
	n := l.newNetwork(javaScript{})
	n.ctx = b.Context()
	defer n.close()
	create{Machine: m, Deviation: asChartered}.play(n)
	setUpKeepers{}.play(n)
	var keepers []*keeperProcess
	for i, k := range n.keepers {
		k.Close()
		keepers = append(keepers, n.startKeeperProcess(i))
	}
	n.keepers = nil
	for _, k := range keepers {
		k.round(roundOrder{}) // the start of its process is no part of the first recovery
	}
	for i := range *recoveries {
		costs = append(costs, n.timeRecovery(b, keepers, i+1))
	}
	for _, k := range keepers {
		check(k.orders.Close())
		check(k.Wait())
	}
	return costs
}

// timeRecovery asks no oracle, because that reads the whole ledger at each step.
func (n *network) timeRecovery(b *testing.B, keepers []*keeperProcess, recovery int) time.Duration {
	const passesMax = 20
	old := n.current
	disk := n.backupOf(old)
	old.cancel()
	<-old.ended
	disk.snapshots = filesIn(old.path("snapshots"), "*.committed")
	restored := n.restore(old.machine, *disk)
	labelProfile(n.ctx, recovery)
	defer pprof.SetGoroutineLabels(n.ctx)
	began := cpuTimeWith(keepers)
	s := testkit.Must(n.startRecovery(restored, *disk))
	if s.machine == virtual {
		testkit.Must(client.NewMember(s.direct, n.operator.signer).SubmitSuccession(n.ctx, testkit.Must(delegation.Vouch(n.operator.parsed(), old.key, s.key))))
	}
	n.front.route(s.clients.address())
	isBusy := func(k *keeperProcess) bool { return k.last.State != delegation.Ready }
	for pass := range passesMax {
		for _, k := range keepers {
			k.round(roundOrder{Recovery: recovery, Ahead: n.keepersAhead})
			check(n.settle(s.process))
		}
		if !slices.ContainsFunc(keepers, isBusy) {
			n.current = s
			return (cpuTimeWith(keepers) - began).Round(time.Millisecond)
		}
		if pass == 0 {
			elapse{keeperWait}.play(n)
		}
	}
	b.Fatalf("got %+v, want ready keepers", keepers[0].last)
	return 0
}

// cpuTimeWith returns all that this process and the keepers have used.
func cpuTimeWith(keepers []*keeperProcess) time.Duration {
	sum := cpuTime()
	for _, k := range keepers {
		sum += k.last.CPU
	}
	return sum
}

type roundOrder struct {
	Recovery int
	Ahead    time.Duration // of the keeper's clock
}

type roundResult struct {
	State  delegation.State
	Reason string
	CPU    time.Duration // since the start of the process
}

// keeperProcess runs serveRounds.
type keeperProcess struct {
	*exec.Cmd
	orders  io.WriteCloser
	results *json.Decoder
	last    roundResult
}

func (n *network) startKeeperProcess(i int) *keeperProcess {
	args := []string{"-test.run=^$", "-test.bench=^BenchmarkRecoveries$", "-test.benchtime=1x", "-keeper-dir", n.keepers[i].options.Dir, "-keeper-roots", n.root.Fingerprints()}
	profile := flag.Lookup("test.cpuprofile").Value.String()
	if profile != "" {
		args = append(args, "-test.outputdir", flag.Lookup("test.outputdir").Value.String(), "-test.cpuprofile", profile+".keeper"+strconv.Itoa(i))
	}
	cmd := exec.CommandContext(n.ctx, testkit.Must(os.Executable()), args...) //nolint:gosec // this test
	k := &keeperProcess{Cmd: cmd, orders: testkit.Must(cmd.StdinPipe())}
	results, theirs, err := os.Pipe() // the standard output belongs to package testing
	check(err)
	k.results = json.NewDecoder(results)
	cmd.ExtraFiles = []*os.File{theirs}
	cmd.Stderr = os.Stderr
	check(cmd.Start())
	check(theirs.Close())
	return k
}

func (k *keeperProcess) round(order roundOrder) {
	check(json.NewEncoder(k.orders).Encode(order))
	check(k.results.Decode(&k.last))
}

// serveRounds runs one round of a keeper for each order on the standard input.
func serveRounds(ctx context.Context) {
	const firstExtraFile = 3
	var order roundOrder
	now := func() time.Time { return time.Now().Add(order.Ahead) }
	k := testkit.Must(keeper.Open(keeper.Options{Dir: *keeperDir, Roots: simulated.Trusted(*keeperRoots), Now: now}))
	defer k.Close()
	orders := json.NewDecoder(os.Stdin)
	results := json.NewEncoder(os.NewFile(firstExtraFile, "results"))
	for {
		err := orders.Decode(&order)
		if errors.Is(err, io.EOF) {
			return
		}
		check(err)
		labelProfile(ctx, order.Recovery)
		out := testkit.Must(k.Round(ctx))
		check(results.Encode(roundResult{State: out.State, Reason: out.Reason, CPU: cpuTime()}))
	}
}
