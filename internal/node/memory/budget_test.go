package memory

import "testing"

func TestSharesFitAndTheStateGetsAGrowingPart(t *testing.T) {
	var before float64
	for total := int64(TotalMin); total <= 1<<40; total *= 2 {
		b := Divide(total, "test")
		sum := base + b.State + b.Clients + b.Historical + b.Uncommitted + b.Scripts + b.Signatures + b.Queue
		part := float64(b.State) / float64(total)
		if sum > b.Soft() || part <= before || total >= 1<<30 && part < 0.5 {
			t.Errorf("%d MiB: the shares need %d MiB, and the state has %.3f after %.3f: %+v", total>>20, sum>>20, part, before, b)
		}
		before = part
	}
}

func TestALargeNodeHasTheReleasedDefaults(t *testing.T) {
	b := Large()
	want := Budget{
		Total: 64 << 30, Source: SourceAssumed, State: b.State, Scripts: b.Scripts, Feeds: b.Feeds,
		Clients: 256 << 20, Historical: 512 << 20, HistoricalMax: 512 << 20, Uncommitted: 128 << 20,
		Signatures: 104 << 20, Queue: 64 << 20, Forwarding: 64 << 20, Calls: 128 << 20, Records: 64 << 20, Unpacked: 64 << 20,
	}
	if b != want {
		t.Errorf("got %+v, want %+v", b, want)
	}
}
