//go:build unix

package hostile

import (
	"flag"
	"slices"
	"syscall"
	"testing"
	"time"

	"synod/client"
	"synod/internal/consortium/delegation"
	"synod/internal/crypto/attest"
	"synod/internal/lab/testkit"
)

var recoveries = flag.Int("recoveries", 50, "BenchmarkRecoveries: their number")

func cpuTime() time.Duration {
	var u syscall.Rusage
	check(syscall.Getrusage(syscall.RUSAGE_SELF, &u))
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// BenchmarkRecoveries has three keepers reopen a service again and again. It reports the CPU time of the node
// and the keepers together, from the node's start until all keepers are ready.
func BenchmarkRecoveries(b *testing.B) {
	for _, m := range []machine{allowed, virtual} {
		b.Run(string(m), func(b *testing.B) {
			l := newLab(b, attest.PlatformSNP)
			for b.Loop() {
				n := l.newNetwork(javaScript{})
				n.ctx = b.Context()
				create{Machine: m, Deviation: asChartered}.play(n)
				setUpKeepers{}.play(n)
				var costs []time.Duration
				for range *recoveries {
					costs = append(costs, n.timeRecovery(b))
				}
				n.close()
				b.Log(costs)
				b.ReportMetric(costs[0].Seconds(), "first-cpu-s")
				b.ReportMetric(costs[len(costs)-1].Seconds(), "last-cpu-s")
			}
		})
	}
}

// timeRecovery asks no oracle, because that reads the whole ledger at each step.
func (n *network) timeRecovery(b *testing.B) time.Duration {
	const passesMax = 20
	old := n.current
	disk := n.backupOf(old)
	old.cancel()
	<-old.ended
	disk.snapshots = filesIn(old.path("snapshots"), "*.committed")
	began := cpuTime()
	s := testkit.Must(n.recoverOn(old.machine, *disk))
	if s.machine == virtual {
		testkit.Must(client.NewMember(s.direct, n.operator.signer).SubmitSuccession(n.ctx, testkit.Must(delegation.Vouch(n.operator.parsed(), old.key, s.key))))
	}
	n.front.route(s.clients.address())
	isBusy := func(k *watched) bool { return k.last.State != delegation.Ready }
	for pass := range passesMax {
		for _, k := range n.keepers {
			k.last = testkit.Must(k.Round(n.ctx))
			check(n.settle(s.process))
		}
		if !slices.ContainsFunc(n.keepers, isBusy) {
			n.current = s
			return (cpuTime() - began).Round(time.Millisecond)
		}
		if pass == 0 {
			elapse{keeperWait}.play(n)
		}
	}
	b.Fatalf("got %+v, want ready keepers", n.keepers[0].last)
	return 0
}
