package feedlimit

import (
	"fmt"
	"testing"
)

// TestFeedsAreBounded fills what a node and its callers may have.
func TestFeedsAreBounded(t *testing.T) {
	var feeds Counts
	enter := func(caller string, behind bool, want int) (n int) {
		t.Helper()
		for feeds.Enter(caller, behind) {
			n++
		}
		if n != want {
			t.Errorf("%q has %d feeds, want %d", caller, n, want)
		}
		return n
	}
	leave := func(caller string, behind bool, n int) {
		for range n {
			feeds.Leave(caller, behind)
		}
	}
	enter("", true, anonymousBehindMax)
	enter("alice", true, callerBehindMax)
	enter("bob", true, callerBehindMax)
	enter("carol", true, 0)
	feeds.CaughtUp("alice")
	enter("alice", false, callerFeedsMax-callerBehindMax)
	enter("carol", true, 1)
	enter("", false, anonymousFeedsMax-anonymousBehindMax)
	all, behind := feeds.Open()
	if all != anonymousFeedsMax+callerFeedsMax+callerBehindMax+1 || behind != BehindMax {
		t.Errorf("got %d and %d, want %d feeds, %d of them behind", all, behind, anonymousFeedsMax+callerFeedsMax+callerBehindMax+1, BehindMax)
	}
	leave("alice", true, 1)
	leave("alice", false, callerFeedsMax-1)
	leave("bob", true, callerBehindMax)
	leave("carol", true, 1)
	leave("", true, anonymousBehindMax)
	leave("", false, anonymousFeedsMax-anonymousBehindMax)
	if len(feeds.callers) != 0 || feeds.all != (feedCount{}) {
		t.Errorf("%v of %v are left", feeds.callers, feeds.all)
	}
	n := 0
	for i := 0; i < 20; i++ {
		for feeds.Enter(fmt.Sprint(i), false) {
			n++
		}
	}
	if n != feedsMax || feeds.Admits("x", false) {
		t.Errorf("got %d feeds, want %d and no more", n, feedsMax)
	}
}
