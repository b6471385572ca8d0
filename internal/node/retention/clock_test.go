package retention

import (
	"slices"
	"testing"

	"synod"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

const day = 24 * 3600

func TestPeriodPassesOnlyOnBothClocks(t *testing.T) {
	const period = 30 * day
	const founded = 1_800_000_000
	for name, c := range map[string]struct {
		marks []tables.TimeMark // of the transactions 1, 2, …
		now   tables.TimeMark
		want  []synod.SeqNo
	}{
		"both have passed":            {[]tables.TimeMark{{Time: founded}}, tables.TimeMark{Time: founded + period + 1, Running: period}, []synod.SeqNo{1}},
		"a second early":              {[]tables.TimeMark{{Time: founded}}, tables.TimeMark{Time: founded + period, Running: period}, nil},
		"the wall clock jumps ahead":  {[]tables.TimeMark{{Time: founded}}, tables.TimeMark{Time: founded + 3650*day, Running: period - 1}, nil},
		"the wall clock was in 1970":  {[]tables.TimeMark{{Time: 0}}, tables.TimeMark{Time: founded, Running: day}, nil},
		"the running time is too big": {[]tables.TimeMark{{Time: founded}}, tables.TimeMark{Time: founded + day, Running: 10 * period}, nil},
		"a mark from the future holds nothing back": {
			[]tables.TimeMark{{Time: founded + 3650*day}, {Time: founded + day, Running: day}, {Time: founded + 3*day, Running: 3 * day}},
			tables.TimeMark{Time: founded + period + 2*day, Running: period + 2*day},
			[]synod.SeqNo{1, 2},
		},
	} {
		tx := kv.New().Begin()
		for i, mark := range c.marks {
			if err := tables.PutJSON(tx, tables.RetentionClock, tables.SeqNoKey(synod.SeqNo(i+1)), mark); err != nil {
				t.Fatal(err)
			}
		}
		if got := passedMarks(tx, period, c.now); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

func TestMarksFollowThePeriodAndNotTheAge(t *testing.T) {
	const period = 30 * day
	tx := kv.New().Begin()
	for hour := int64(0); hour < 365*24; hour++ {
		now := tables.TimeMark{Time: hour * 3600, Running: hour * 3600}
		if err := tick(tx, period, synod.SeqNo(hour+1), now); err != nil {
			t.Fatal(err)
		}
		passed := passedMarks(tx, period, now)
		if len(passed) == 0 {
			if now.Time > period {
				t.Fatalf("nothing has passed in hour %d", hour)
			}
			continue
		}
		if age := (hour + 1 - int64(passed[len(passed)-1])) * 3600; age <= period || age > period+day { //nolint:gosec // a small seqno
			t.Fatalf("in hour %d, the horizon may move to a transaction of %d seconds", hour, age)
		}
	}
	if rows := tx.Len(tables.RetentionClock); rows > 33 {
		t.Errorf("%d rows after a year", rows)
	}
}

func TestPolicyThatCannotBeReadDeletesNothing(t *testing.T) {
	tx := kv.New().Begin()
	tx.Put(tables.Retention, tables.UnitKey(), []byte(`{"up_to": 500, "period_seconds": "seven years"}`))
	if got := readRows(tx); got.policy != (tables.RetentionPolicy{}) {
		t.Errorf("got %+v", got.policy)
	}
}
