package observe

import (
	"context"
	"slices"
	"testing"
	"time"

	"synod/internal/base/progress"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/driver"
	"synod/internal/managed/provision/plan"
	"synod/internal/managed/provision/provisiontest"
)

// logged is a driver whose nodes have this progress in their logs.
type logged struct {
	driver.Driver
	done  int64 // 0 for no line
	reads int
}

func (d *logged) Progress(context.Context, string, int) (progress.Status, bool) {
	d.reads++
	return progress.Status{Step: "fetching the snapshot", Done: d.done, Total: 1e6}, d.done > 0
}

// A fourth node advances for a time. It is given up only when it has stood still.
func TestNewNodeIsGivenUpOnlyWithoutProgress(t *testing.T) {
	t.Parallel()
	const long = 12 * time.Minute
	for name, x := range map[string]struct {
		node             string
		logs, acks, want time.Duration
		notJoined        int
	}{
		"fetches slowly, then stalls":        {node: "3 ", logs: long, want: long + 46*time.Second},
		"shows no progress":                  {node: "3 ", want: 46 * time.Second},
		"the third that shows no progress":   {node: "3 ", notJoined: 2, want: 181 * time.Second},
		"loads slowly, then hangs":           {node: "3 ts", logs: long, want: long + plan.RecoverGrace + time.Second},
		"a read replica loads, then hangs":   {node: "3 tse", logs: long, want: long + plan.RecoverGrace + time.Second},
		"catches up without a log, and ends": {node: "3 ts", acks: long, want: long + plan.RecoverGrace + time.Second},
	} {
		w, d, desired := NewWatcher("bank", nil), &logged{}, model.Desired{NodeCount: 4, CertificateDays: 90}
		if x.node == "3 tse" {
			desired.NodeCount, desired.Readers = 3, 1
		}
		age := time.Second
		for ; age < 2*long; age += time.Second {
			o := provisiontest.Scene("0 Pvt", "1 vt", "2 vt", x.node)
			n := &o.Nodes[3]
			o.Now, o.NotJoined, o.Service.Readers, o.ReadersOpen = n.StartedAt.Add(age), x.notJoined, []string{}, true
			d.done, o.Nodes[0].Seqno, n.Seqno = int64(min(age, x.logs).Seconds()), 1e6, uint64(min(age, x.acks).Seconds())
			w.ReadProgress(t.Context(), d, "bank", &o)
			if age == long && (o.Work() == nil || w.nodeStatus(&o, *n).Reason != o.Work().Text) {
				t.Errorf("%s: at its last progress, the work is %v, and the status %+v", name, o.Work(), w.nodeStatus(&o, *n))
			}
			if slices.ContainsFunc(plan.Next(desired, o), func(s plan.Step) bool { return s.Kind != plan.StepWait }) {
				break
			}
		}
		if age != x.want || d.reads > int(age/progress.LogEvery) {
			t.Errorf("%s: given up after %v and %d reads of its log, want %v", name, age, d.reads, x.want)
		}
	}
}

func TestNewNodeThatBeginsAgainAndAgainIsGivenUp(t *testing.T) {
	t.Parallel()
	w, d := NewWatcher("bank", nil), &logged{}
	for age := time.Second; age < time.Hour; age += time.Second {
		o := provisiontest.Scene("0 Pvt", "1 vt", "2 vt", "3 ")
		o.Now, d.done = o.Nodes[3].StartedAt.Add(age), 1+int64(age.Seconds())%7
		w.ReadProgress(t.Context(), d, "bank", &o)
		if slices.ContainsFunc(plan.Next(model.Desired{NodeCount: 4, CertificateDays: 90}, o), func(s plan.Step) bool { return s.Reason == plan.ReasonNotJoined }) {
			if age < 5*time.Minute {
				t.Errorf("given up after %v, want more attempts", age)
			}
			return
		}
	}
	t.Error("after an hour, the server still waits for the node")
}

func TestFetchingOfEarlierFilesShowsItsProgress(t *testing.T) {
	t.Parallel()
	w, o := NewWatcher("bank", nil), provisiontest.Scene("0 Pvt", "1 vt")
	var l ledgerStart
	at := func(entry uint64) *model.Progress {
		l.set(entry)
		w.ledgers[o.Nodes[1].NodeID] = l
		w.describeLedger(&o.Nodes[1])
		return w.HistoryWork(&o)
	}
	if first, later, end := at(1001), at(601), at(1); first.Done != 0 || later.Status().Percent() != 40 || end != nil {
		t.Errorf("got %+v, %+v and %+v, want 0 %%, 40 %% and nothing", first, later, end)
	}
}
