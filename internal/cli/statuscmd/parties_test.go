package statuscmd

import (
	"strings"
	"testing"

	"synod"
	"synod/internal/consortium/margins"
	"synod/internal/consortium/rules"
	"synod/internal/member/seats"
	"synod/internal/node/nodewire"
	"synod/internal/store/tables"
)

// viewOf has a voter for each letter: v votes in a seat, k too but with the first seat's key, s is silent,
// l leaves, and n has no seat.
func viewOf(voters string) *seats.View {
	v := &seats.View{Primary: "a", Heard: map[synod.NodeID]bool{}}
	for i, kind := range voters {
		name := "abcdefg"[i : i+1]
		seat := seats.Seat{Name: name, HostKey: name, NodeID: synod.NodeID(name), NodeStatus: tables.NodeTrusted}
		v.Voters = append(v.Voters, seat.NodeID)
		v.Heard[seat.NodeID] = kind != 's'
		switch kind {
		case 'k':
			seat.HostKey = "a"
		case 'l':
			seat.NodeStatus = tables.NodeRetired
		case 'n':
			continue
		}
		v.Seats = append(v.Seats, seat)
	}
	return v
}

func TestVerdictNamesWhoCanStopTheService(t *testing.T) {
	safe := margins.Margin{Votes: 1, Shares: 1}
	alone := viewOf("v")
	alone.WritesWait = &nodewire.WritesWait{Intended: 3, Needed: 2, Voting: 1}
	for _, c := range []struct {
		view         *seats.View
		members      margins.Margin
		voting       rules.Voting
		answer, says string
	}{
		{viewOf("vvv"), safe, rules.Seats, no, "2 of the 3"},
		{viewOf("vvvvs"), safe, rules.Seats, no, "3 of the 4"},
		{viewOf("vvvvn"), safe, rules.Seats, no, "3 of the 5"},
		{viewOf("v"), safe, rules.Seats, yes, "each of their hosts"},
		{viewOf("vv"), safe, rules.Seats, yes, "each of their hosts"},
		{viewOf("vvs"), safe, rules.Seats, yes, "each of their hosts"},
		{viewOf("vvl"), safe, rules.Seats, yes, "each of their hosts"},
		{viewOf("vss"), safe, rules.Seats, yes, "too few"},
		{alone, safe, rules.Seats, yes, "need 2 voters"},
		{viewOf("vvk"), safe, rules.Seats, yes, "one key has the seats a, c"},
		{viewOf("vvn"), safe, rules.Seats, unknown, "without a seat"},
		{viewOf("vvvn"), safe, rules.Seats, unknown, "without a seat"},
		{&seats.View{}, safe, rules.Seats, unknown, "No primary"},
		{viewOf("vvv"), safe, rules.Unknown, unknown, "resolve.js"},
		{viewOf("vvn"), margins.Margin{Shares: 1}, rules.Seats, yes, "block each vote"},
		{viewOf("vvv"), margins.Margin{Votes: 1}, rules.Seats, yes, "withholding a share"},
		{viewOf("vvv"), margins.Margin{Votes: 1, Shares: -1}, rules.Seats, yes, "Too few members"},
	} {
		got := judge(c.view, c.members, c.voting)
		if got.Answer != c.answer || !strings.Contains(strings.Join(got.Reasons, " "), c.says) {
			t.Errorf("%+v with %+v: got %s %q, want %s and %q", c.view, c.members, got.Answer, got.Reasons, c.answer, c.says)
		}
	}
}
