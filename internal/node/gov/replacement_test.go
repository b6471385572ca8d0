package gov_test

import (
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"

	"synod/constitutions"
	"synod/internal/crypto/identity"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

var nextEncryptionKey = sync.OnceValue(func() string {
	_, public, err := identity.NewEncryptionKey()
	if err != nil {
		panic(err)
	}
	return public
})

// replacement returns the two actions that replace a key. more changes the arguments of the first.
func replacement(old, next *member, more args) []args {
	set := args{"cert": next.CertPEM, "encryption_pub_key": nextEncryptionKey(), "replaces": old.id}
	maps.Copy(set, more)
	return []args{{"name": "set_member", "args": set}, {"name": "remove_member", "args": args{"member_id": old.id}}}
}

func TestNewKeyTakesThePlaceOfTheOldAndDoesNotVoteTwice(t *testing.T) {
	for name, constitution := range map[string]string{"managed": constitutions.Managed(), "default": constitutions.Default()} {
		t.Run(name, func(t *testing.T) {
			p := newVoters(t, constitution, 3, 3)
			old, next := p.voters[2], newMember(t)
			refused, untouched := p.voteOnSomething("y-n"), p.voteOnSomething("yn-")
			byThief, _ := p.propose(old, action(t, "trigger_ledger_chunk", nil)).value(t, "proposalId").(string)

			p.pass(several(t, replacement(old, next, args{"member_data": args{"name": "West"}})...))

			if !slices.Equal(p.node.effects, []string{"rekey"}) {
				t.Errorf("got the effects %v, want a new ledger secret", p.node.effects)
			}
			if p.vote(next, refused, yes).Status == 200 || p.vote(old, untouched, yes).Status == 200 {
				t.Error("the party has voted again, or with its old key")
			}
			p.wantState(refused, "Dropped")
			p.wantState(byThief, "Dropped")
			p.vote(next, untouched, yes)
			p.wantState(untouched, "Accepted")
		})
	}
}

func TestReplacementChangesOnlyKeys(t *testing.T) {
	p := newVoters(t, constitutions.Managed(), 2, 1)
	data := args{"name": "West", "roles": []string{"reader"}}
	old, next := p.marked(data), newMember(t)
	good := replacement(old, next, args{"member_data": data})
	for _, c := range []struct {
		actions []args
		want    string
	}{
		{good[:1], "the next action must be remove_member"},
		{[]args{good[0], replacement(p.voters[0], next, nil)[1]}, "the next action must be remove_member"},
		{replacement(newMember(t), next, nil), "is not a member"},
		{replacement(old, p.voters[0], args{"member_data": data}), "needs a new certificate"},
		{replacement(old, next, nil), "member_data must be"},
		{replacement(old, next, args{"member_data": args{"name": "East", "roles": []string{"reader"}}}), "member_data must be"},
		{replacement(old, next, args{"member_data": args{"name": "West", "roles": []string{"reader", "writer"}}}), "member_data must be"},
		{replacement(old, next, args{"member_data": data, "recovery_role": "Owner"}), "recovery_role must be"},
		{slices.Concat(good, replacement(old, newMember(t), args{"member_data": data})), "is not a member"},
	} {
		got := outcome(t, p.accept(p.voters, several(t, c.actions...)))
		if !strings.Contains(got, c.want) {
			t.Errorf("got %s, want %q", got, c.want)
		}
	}
	p.node.effects = nil
	p.pass(several(t, good...))
	if !slices.Equal(p.node.effects, []string{"rekey", "refresh shares"}) {
		t.Errorf("got the effects %v, want a higher threshold, and a share for the member's first encryption key", p.node.effects)
	}
}

func TestNewKeyOfAnInactiveFounderStillCounts(t *testing.T) {
	p := newVoters(t, constitutions.Managed(), 4, 1)
	p.write(func(tx *kv.Tx) { put(t, tx, tables.Members, p.voters[3].id, args{"status": "Accepted"}) })
	next := newMember(t)
	p.pass(several(t, replacement(p.voters[3], next, nil)...))
	row, _ := p.read(tables.Members, next.id)
	if !sameJSON(t, `{"status":"Accepted"}`, row) {
		t.Errorf("got %s, want a member that has yet to activate", row)
	}
	p.wantState(p.voteOnSomething("yy"), "Open")
}
