package monitor

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"synod"
	"synod/internal/member/seats"
	"synod/internal/node/nodewire"
	"synod/internal/store/tables"
)

// viewOf has a letter for each seat: v votes, s is silent, j joins and e is empty. V and S are voters without a seat.
// W is an intended node without a seat, for which writes wait.
func viewOf(letters string) *seats.View {
	v := &seats.View{Primary: "0", Heard: map[synod.NodeID]bool{}}
	for i, letter := range letters {
		id := synod.NodeID(fmt.Sprint(i))
		v.Heard[id] = strings.ContainsRune("vVj", letter)
		if strings.ContainsRune("vVsS", letter) {
			v.Voters = append(v.Voters, id)
		}
		switch letter {
		case 'v', 's', 'j':
			v.Seats = append(v.Seats, seats.Seat{Name: string(id), NodeID: id, NodeStatus: tables.NodeTrusted})
		case 'W':
			v.WritesWait = &nodewire.WritesWait{Intended: len(letters)}
		case 'e':
			v.Seats = append(v.Seats, seats.Seat{Name: string(id)})
		}
	}
	return v
}

func TestMarginAlertsBeginAndEnd(t *testing.T) {
	// The checks are 15 seconds apart. At a ?, the primary cannot be asked.
	for name, c := range map[string]struct{ checks, want string }{
		"dead seat":                {"vvv vvs vvs vvs vvs vvv", "3+lost 5-lost"},
		"empty seat":               {"vve vve vve", "2+lost"},
		"seat that never votes":    {"vvs vve vvj vvj", "2+lost"},
		"alone after a recovery":   {"vee vee vej vvj vvv", "2+lost 4-lost"},
		"alone, without seats":     {"VWW VWW VWW VV VVV", "2+stopped 3+lost 3-stopped 4-lost"},
		"dead voter":               {"VVS VVS VVS VVVS VVV", "2+lost 4-lost"},
		"removed, not replaced":    {"VVV VVS VV VV VV VVV", "3+lost 5-lost"},
		"quick restarts":           {"vvs vvj vvv vsv vjv vvv", ""},
		"election":                 {"vvv ? vvs vvv", ""},
		"one of five":              {"vvvvs vvvvs vvvvs vvvss vvvvs", ""},
		"two of five":              {"vvvss vvvss vvvss vvvvs", "2+lost 3-lost"},
		"one node":                 {"V V V ? ? ? ? V", ""},
		"one seat":                 {"v v v ? ? ? ? v", ""},
		"upgrade of one node":      {"V VV VV VV V", ""},
		"scaled down to one":       {"VVV VV V V V", ""},
		"no primary":               {"vvv ? ? ? ? vvv", "3+unknown 5-unknown"},
		"election ends nothing":    {"vvs vvs vvs ? ? vvs", "2+lost"},
		"lost, and then no quorum": {"vvs vvs vvs vss ? ? ? vvs", "2+lost 3+stopped 3-lost 6+unknown 6-stopped 7+lost 7-unknown"},
		"unknown, and then lost":   {"vvv ? ? ? vvs vvv", "3+unknown 4+lost 4-unknown 5-lost"},
	} {
		var r marginRecord
		var got, ids []string
		for i, check := range strings.Fields(c.checks) {
			now := time.Unix(15*int64(i), 0)
			var report MarginReport
			if check == "?" {
				report = r.judgeFailure(now, errors.New("no response"))
			} else {
				report = r.judge(now, viewOf(check))
			}
			if (report.Margin == nil) != (check == "?") {
				t.Errorf("%s, check %d: got %v, want a margin exactly if the primary responds", name, i, report.Margin)
			}
			for _, a := range slices.Concat(report.Alerts, report.Ended) {
				if !slices.Contains(ids, a.ID) {
					ids = append(ids, a.ID)
					got = append(got, fmt.Sprint(i, "+", a.Cause))
				}
			}
			for _, a := range report.Ended {
				got = append(got, fmt.Sprint(i, "-", a.Cause))
			}
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestStoredTimeInTheFutureDelaysNoMarginAlert(t *testing.T) {
	now := time.Now()
	r := marginRecord{Since: now.Add(2 * time.Hour)}
	r.judge(now, viewOf("vvs"))
	got := r.judge(now.Add(marginAfter), viewOf("vvs")).Alerts
	if len(got) != 1 || !strings.Contains(got[0].Text, `the seat "2" is silent`) {
		t.Errorf("got %v, want an alert that names the seat", got)
	}
}
