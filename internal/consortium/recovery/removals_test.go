package recovery

import (
	"fmt"
	"testing"

	"synod"
	"synod/internal/base/holders"
	"synod/internal/store/founding"
)

func TestWhatCountsAsARemoval(t *testing.T) {
	watch := func(statement string, since, seqno synod.SeqNo, roles ...string) *founding.Watch {
		a := founding.Anchor{Statement: statement, Since: since, Committed: synod.TxID{View: 2, SeqNo: seqno}, Views: []synod.TxID{{View: 2, SeqNo: 1}}}
		if since > 1 {
			a.Committed.View = 4
			a.Views = append(a.Views, synod.TxID{View: 4, SeqNo: since})
		}
		return &founding.Watch{Anchor: a, Holders: &holders.List{Ledger: map[string]holders.LedgerUser{"u": {Roles: roles}}}}
	}
	for name, test := range map[string]struct {
		next *founding.Watch
		want string
	}{
		"a promotion":                    {watch("first", 1, 30, "Administrator"), "[]"},
		"a weaker role":                  {watch("first", 1, 30, "reader"), "[role:Contributor:u]"},
		"a node that lags":               {watch("first", 1, 10), "[]"},
		"a restore from before the user": {watch("second", 15, 30), "[]"},
		"a removal after a reboot":       {watch("second", 25, 30), "[role:Contributor:u role:Reader:u]"},
	} {
		var b Baseline
		b.SeeAccess(watch("first", 1, 20, "Contributor"))
		b.SeeAccess(test.next)
		b.SeeAccess(watch("third", 50, 60, "Administrator")) // no newer state ends a removal
		got := fmt.Sprint(Names(b.Removals()))
		if got != test.want {
			t.Errorf("%s: got %s, want %s", name, got, test.want)
		}
	}
}

func TestANodeGetsNoVoteForARole(t *testing.T) {
	var b Baseline
	b.SeeAccess(&founding.Watch{Holders: &holders.List{}})
	b.SeeRoles("u", []string{"custom", "Reader"}, []string{"Reader"})
	claimed := &holders.List{Ledger: map[string]holders.LedgerUser{"u": {Roles: []string{"custom", "Administrator"}}}}
	got := fmt.Sprint(b.returnsIn(claimed)[0].Action.Args["roles"])
	if got != "[Reader]" {
		t.Errorf("the proposal leaves %s, want [Reader]", got)
	}
}

// A service with many users shows no list, and a host can leave it out.
func TestDemotedUserKeepsItsWeakerRoleWithoutAList(t *testing.T) {
	var b Baseline
	b.SeeAccess(&founding.Watch{})
	b.SeeRoles("u", []string{"Contributor"}, []string{"Reader"})
	restored := &holders.List{Ledger: map[string]holders.LedgerUser{"u": {Roles: []string{"Administrator"}}}}
	got := fmt.Sprint(b.returnsIn(restored)[0].Action.Args["roles"])
	if got != "[Reader]" {
		t.Errorf("the proposal leaves %s, want [Reader]", got)
	}
}

func TestWithheldRolesAreNotRemoved(t *testing.T) {
	var b Baseline
	see := func(digest string, list holders.List) {
		b.SeeAccess(&founding.Watch{Anchor: founding.Anchor{Tables: founding.Digests{Access: digest}}, Holders: &list})
	}
	see("1", holders.List{Ledger: map[string]holders.LedgerUser{"gone": {Roles: []string{"Reader"}}, "stays": {Roles: []string{"Reader"}}}})
	see("2", holders.List{Withheld: true})
	isRead := b.Access.IsOf(&founding.Anchor{Tables: founding.Digests{Access: "2"}})
	if len(b.Removals()) > 0 || isRead {
		t.Errorf("after a list without roles: the removals %v, and the list counts as read: %t", b.Removals(), isRead)
	}
	see("2", holders.List{Ledger: map[string]holders.LedgerUser{"stays": {Roles: []string{"Reader"}}}})
	got := b.Removals()
	if len(got) != 1 || got[0].Value != "gone" {
		t.Errorf("after the whole list: the removals %v, want that of gone", got)
	}
}

func TestARemovedKeyReturnsUnderAnyCertificate(t *testing.T) {
	user := func(certificate, key string) *holders.List {
		return &holders.List{Users: []string{certificate}, Keys: map[string]string{certificate: key}}
	}
	ledger := func(ending int) *holders.List {
		return &holders.List{Ledger: map[string]holders.LedgerUser{"u": {Roles: []string{"Reader"}}}, Ended: map[string]int{"k": ending}}
	}
	for name, test := range map[string]struct {
		before, after, restored *holders.List
		want                    string
	}{
		"an unseen renewal":       {user("first", "k"), &holders.List{}, user("second", "k"), "[{remove_user map[user_id:second]}]"},
		"a replaced key":          {user("first", "k"), user("heir", "new"), user("second", "k"), "[{remove_user map[user_id:second]}]"},
		"only a renewal":          {user("first", "k"), user("second", "k"), user("second", "k"), "[]"},
		"another user":            {user("first", "k"), &holders.List{}, user("other", "new"), "[]"},
		"the second ending":       {ledger(1), ledger(2), ledger(1), "[{set_ledger_user map[ending:2 ends_key:k roles:[] user_id:k]}]"},
		"a backup with an ending": {ledger(0), ledger(1), ledger(1), "[]"},
	} {
		var b Baseline
		b.SeeAccess(&founding.Watch{Holders: test.before})
		b.SeeAccess(&founding.Watch{Holders: test.after})
		var actions []any
		for _, back := range b.returnsIn(test.restored) {
			actions = append(actions, back.Action)
		}
		got := fmt.Sprint(actions)
		if got != test.want {
			t.Errorf("%s: got %s, want %s", name, got, test.want)
		}
	}
}

// A node lists only the permits that have ended last.
func TestPermitThatIsNoLongerListedHasEnded(t *testing.T) {
	var b Baseline
	first := &holders.List{Permits: map[string]bool{"gone": true, "stays": true}}
	b.SeeAccess(&founding.Watch{Holders: first})
	b.SeeAccess(&founding.Watch{Holders: &holders.List{Permits: map[string]bool{"stays": true, "brief": false}}})
	got := fmt.Sprint(Names(b.Removals()), len(b.returnsIn(first)))
	if got != "[permit:brief permit:gone] 1" {
		t.Errorf("got %s, want two removals, of which one returns", got)
	}
}
