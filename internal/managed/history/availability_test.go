package history

import (
	"slices"
	"testing"
	"time"

	"synod/internal/managed/model"
)

// TestAvailabilityIsTheSameInEachRange records 20 minutes, of which three are different.
func TestAvailabilityIsTheSameInEachRange(t *testing.T) {
	with := func(status, reason string) []Sample {
		n := network()
		n.Status.Conditions[0].Status, n.Status.Conditions[0].Reason = status, reason
		return []Sample{networkSample(n)}
	}
	withoutCounts := newSample(Network)
	withoutCounts.Values[Up] = 1
	for name, test := range map[string]struct {
		samples []Sample
		want    model.Availability
	}{
		"power cut":     {nil, model.Availability{ServedSeconds: 1020, UnknownSeconds: 180}},
		"stale status":  {with("Unknown", model.ReasonStale), model.Availability{ServedSeconds: 1020, UnknownSeconds: 180}},
		"full disk":     {with("False", model.ReasonDiskFull), model.Availability{ServedSeconds: 1020, DownSeconds: 180}},
		"pause":         {with("False", model.ReasonPaused), model.Availability{ServedSeconds: 1020}},
		"release 0.3.0": {[]Sample{withoutCounts}, model.Availability{ServedSeconds: 1200}},
	} {
		s, _ := open(t, t.TempDir())
		n, now := network(), made.Add(20*time.Minute-time.Second)
		n.CreatedAt = made.Add(-Step / 2)
		for i := range 120 {
			samples := with("True", "Serving")
			if i >= 20 && i < 38 {
				samples = test.samples
			}
			if err := s.Append(n, made.Add(time.Duration(i)*Step), samples); err != nil {
				t.Fatal(err)
			}
		}
		for _, span := range []time.Duration{time.Hour, 24 * time.Hour, model.MetricsKept} {
			r := read(t, s, n, now, now.Add(-span), now, PointsMax)
			if *r.Availability != test.want {
				t.Errorf("%s, %v: got %+v, want %+v", name, span, *r.Availability, test.want)
			}
			if span == model.MetricsKept && !slices.Contains(r.Network.Available, test.want.Share()) {
				t.Errorf("%s: the only step of the longest range is not %g", name, test.want.Share())
			}
		}
	}
}

func TestOutageBetweenTwoMeasurementsCountsOnce(t *testing.T) {
	incident := model.Incident{WritesStoppedAt: made.Add(time.Second), WritesResumedAt: made.Add(4 * time.Second)}
	for measured, want := range map[model.Availability]model.Availability{
		{ServedSeconds: 60}:                  {ServedSeconds: 57, DownSeconds: 3},
		{ServedSeconds: 50, DownSeconds: 10}: {ServedSeconds: 50, DownSeconds: 10},
	} {
		r := &model.MetricRange{From: made, To: made.Add(time.Minute), Availability: &measured}
		CountShortOutages(r, []model.Incident{incident})
		if *r.Availability != want {
			t.Errorf("got %+v, want %+v", *r.Availability, want)
		}
	}
}
