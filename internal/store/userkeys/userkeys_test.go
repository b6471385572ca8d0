package userkeys_test

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"synod/internal/base/holders"
	"synod/internal/base/sha256hex"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
	"synod/internal/store/userkeys"
)

type args = map[string]any

type action struct {
	Name string `json:"name"`
	Args args   `json:"args"`
}

type user struct{ id, cert string }

func newUser() user {
	made := testkit.Must(identity.NewUser("ann", identity.Secp256r1, time.Now()))
	return user{sha256hex.Sum(made.CertDER), string(made.CertPEM)}
}

func add(u user) action    { return action{"set_user", args{"cert": u.cert}} }
func remove(u user) action { return action{"remove_user", args{"user_id": u.id}} }

func replace(old, next user) []action {
	return []action{{"set_user", args{"cert": next.cert, "replaces": old.id}}, remove(old)}
}

// pass carries out a proposal as a node does, around a constitution that knows only CCF's arguments.
func pass(tx *kv.Tx, actions ...action) error {
	body := testkit.Must(json.Marshal(args{"actions": actions}))
	moves, err := userkeys.PlanMoves(tx, body)
	if err != nil {
		return err
	}
	endings := userkeys.PlanEndings(tx, body)
	for _, a := range actions {
		id, _ := a.Args["user_id"].(string)
		switch a.Name {
		case "set_user":
			row := []byte(a.Args["cert"].(string))
			tx.Put(tables.UserCerts, []byte(userkeys.Fingerprint("", row)), row)
		case "remove_user":
			tx.Delete(tables.UserCerts, []byte(id))
		case "set_user_data":
			tx.Put(tables.Users, []byte(id), []byte("data"))
		case "remove_member":
			tx.Delete(tables.MemberCerts, []byte(a.Args["member_id"].(string)))
		}
	}
	err = moves.Finish(tx)
	endings.Finish(tx)
	return err
}

// callsAs returns the ID under which a node takes a certificate, or "".
func callsAs(tx *kv.Tx, u user) string {
	_, isUser := userkeys.Signer(tx, []byte(u.id))
	if !isUser {
		return ""
	}
	id, _ := userkeys.IDOf(tx, []byte(u.id))
	return string(id)
}

func TestWhoHasAnIDThatHasPassedOn(t *testing.T) {
	first, second, third, other := newUser(), newUser(), newUser(), newUser()
	withStolen := user{second.id, second.cert + first.cert}
	for name, c := range map[string]struct {
		proposals [][]action
		holder    user
		refusal   string
	}{
		"at once":                      {holder: second},
		"replaced by its ID":           {proposals: [][]action{replace(first, third)}, holder: third},
		"replaced by its certificate":  {proposals: [][]action{replace(second, third)}, holder: third},
		"added twice":                  {proposals: [][]action{{add(second)}}, holder: second},
		"with the old key in a chain":  {proposals: [][]action{{add(withStolen)}}, holder: second},
		"removed by its ID":            {proposals: [][]action{{remove(first)}}},
		"removed by its certificate":   {proposals: [][]action{{remove(second)}}},
		"removed and added again":      {proposals: [][]action{{remove(first)}, {add(second)}}, holder: second},
		"the old certificate is added": {proposals: [][]action{{add(first)}}, holder: second, refusal: "has been replaced"},
		"without a vote for a removal": {proposals: [][]action{replace(first, third)[:1]}, holder: second, refusal: "must also have remove_user"},
		"a second ID":                  {proposals: [][]action{replace(other, second)}, holder: second, refusal: "second ID"},
		"a field in the data": {
			proposals: [][]action{{{"set_user", args{"cert": other.cert, "user_data": args{"replaces": first.id}}}}}, holder: second,
		},
	} {
		t.Run(name, func(t *testing.T) {
			tx := kv.New().Begin()
			defer tx.Release()
			testkit.NoError(t, pass(tx, add(first)))
			err := pass(tx, replace(first, second)...)
			for _, actions := range c.proposals {
				testkit.NoError(t, err)
				err = pass(tx, actions...)
			}
			if (err == nil) != (c.refusal == "") || (err != nil && !strings.Contains(err.Error(), c.refusal)) {
				t.Fatalf("got %v, want %q", err, c.refusal)
			}
			for i, u := range []user{first, second, third, other} {
				got := callsAs(tx, u)
				if (got == first.id) != (u == c.holder) || (u != c.holder && u != other && got != "") {
					t.Errorf("certificate %d calls as %q, and the first ID is %s", i, got, first.id)
				}
			}
		})
	}
}

func TestDataForALaterCertificateIsStoredUnderTheID(t *testing.T) {
	first, second := newUser(), newUser()
	tx := kv.New().Begin()
	defer tx.Release()
	testkit.NoError(t, pass(tx, replace(first, second)...))
	testkit.NoError(t, pass(tx, action{"set_user_data", args{"user_id": second.id}}))
	if !tx.Has(tables.Users, []byte(first.id)) || tx.Has(tables.Users, []byte(second.id)) {
		t.Error("an application would not find the data under the caller's ID")
	}
}

func TestAnOperatorCannotEndAUsersKey(t *testing.T) {
	for data, stays := range map[string]bool{`{"is_operator":true}`: true, `{}`: false} {
		u := newUser()
		tx := kv.New().Begin()
		tx.Put(tables.MemberCerts, []byte(u.id), []byte(u.cert))
		tx.Put(tables.Members, []byte(u.id), []byte(`{"status":"Accepted","member_data":`+data+`}`))
		testkit.NoError(t, pass(tx, add(u)))
		testkit.NoError(t, pass(tx, action{"remove_member", args{"member_id": u.id}}))
		if (callsAs(tx, u) != "") != stays {
			t.Errorf("after the removal of a member with the data %s, its key calls as %q", data, callsAs(tx, u))
		}
		tx.Release()
	}
}

// An operator may add other operators alone, and anybody can put a member's public key into a certificate.
func TestOnlyAMemberWithAVoteKeepsARemovedKeyAlive(t *testing.T) {
	for data, stays := range map[string]bool{`{"is_operator":true}`: false, `{}`: true} {
		u := newUser()
		tx := kv.New().Begin()
		tx.Put(tables.MemberCerts, []byte(u.id), []byte(u.cert))
		tx.Put(tables.MemberCerts, []byte("twin"), []byte(u.cert))
		tx.Put(tables.Members, []byte("twin"), []byte(`{"status":"Accepted","member_data":`+data+`}`))
		testkit.NoError(t, pass(tx, add(u)))
		testkit.NoError(t, pass(tx, action{"remove_member", args{"member_id": u.id}}))
		if (callsAs(tx, u) != "") != stays {
			t.Errorf("beside a member with the data %s, the removed key calls as %q", data, callsAs(tx, u))
		}
		tx.Release()
	}
}

func TestARepeatedEndingGetsTheNumberOfTheLostOne(t *testing.T) {
	tx := kv.New().Begin()
	defer tx.Release()
	for _, step := range []struct{ asked, want int }{{0, 1}, {3, 3}, {2, 4}} {
		testkit.NoError(t, pass(tx, action{"set_ledger_user", args{"ends_key": "k", "ending": step.asked}}))
		got := holders.Ending(tx, "k")
		if got != step.want {
			t.Errorf("asked for %d: got the number %d, want %d", step.asked, got, step.want)
		}
	}
}
