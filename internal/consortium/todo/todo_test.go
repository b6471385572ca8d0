package todo

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"synod"
	"synod/internal/consortium/delegation"
	"synod/internal/consortium/recovery"
	"synod/internal/consortium/rules"
	"synod/internal/consortium/signing"
	"synod/internal/consortium/tally"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/store/tables"
	"synod/internal/trust/succession"
)

// In these tests, a letter is a member's ID and its key.
func keys(letters string) []string { return strings.Split(letters, "") }

func members(letters string) (all []succession.Member) {
	for _, key := range keys(letters) {
		all = append(all, succession.Member{Key: key})
	}
	return all
}

func set(letters, signers, proposal string) signing.Subject {
	return signing.Subject{Kind: succession.KindMembers, Members: keys(letters), Signers: keys(signers), Proposal: proposal}
}

func newCertificate() string {
	return testkit.Must(identity.NewMember("service", "", time.Now())).CertPEM
}

func TestList(t *testing.T) {
	present, lost := newCertificate(), newCertificate()
	opening := func(next string) string {
		return fmt.Sprintf(`{"name":"transition_service_to_open","args":{"next_service_identity":%q}}`, next)
	}
	const setUser = `{"name":"set_user"}`
	proposed := func(actions string, against ...synod.MemberID) func(*Input) {
		return func(in *Input) {
			info := tables.ProposalInfo{State: tables.ProposalOpen, Ballots: map[synod.MemberID]string{"a": "export function vote() { return true }"}}
			for _, id := range against {
				info.Ballots[id] = "export function vote() { return false }"
			}
			in.Proposals = []Proposal{{ID: "p", Proposer: "a", Body: []byte(`{"actions":[` + actions + `]}`), Votes: in.Electorate.Count(info, nil)}}
		}
	}
	status := func(s tables.ServiceStatus) func(*Input) { return func(in *Input) { in.Status = s } }
	recovering := func(s tables.ServiceStatus, longer *Offer) func(*Input) {
		return func(in *Input) {
			in.Status = s
			progress := recovery.Progress{Status: s, NodeState: "PartOfPublicNetwork", Members: map[synod.MemberID]bool{"a": true, "b": false}}
			in.Recovery = &Recovery{Progress: progress, Longer: longer, Unverified: true}
		}
	}
	signed := func(subjects ...signing.Subject) func(*Input) {
		return func(in *Input) { in.Signatures.Signed = subjects }
	}
	succeeded := func(missing string, isCopy bool) func(*Input) {
		return func(in *Input) {
			in.Signatures.Recovery = &signing.Progress{OldKey: "old", Signed: 3 - len(missing), Needed: 2, Missing: members(missing), Copy: isCopy}
		}
	}
	unproven := func(in *Input) { in.Signatures.Unproven = &signing.Change{Added: members("b")} }
	inactive := func(in *Input) { in.Electorate.Members[2].Active = false }
	blocked := func(in *Input) {
		in.Keepers = &delegation.Summary{Keepers: []delegation.Keeper{{Member: "a", State: delegation.Ready}, {Member: "c", State: delegation.Blocked, Reason: "a fork"}}}
	}
	keeper := func(state delegation.State, remedy delegation.Remedy) func(*Input) {
		return func(in *Input) {
			in.Keepers = &delegation.Summary{Keepers: []delegation.Keeper{{Member: "c", State: state, Remedy: remedy}}}
		}
	}
	byKeepers := func(in *Input) { in.Recovery.ByKeepers = true }
	oldRules := func(in *Input) {
		in.Electorate.Constitution = string(testkit.Must(os.ReadFile("../rules/testdata/managed-0.3.0.txt")))
		in.Electorate.Rules = rules.Of(in.Electorate.Constitution)
	}
	longer := &Offer{Seat: "east", URL: "https://east"}
	const vote = "vote [b c] proposal vote p"
	type changes = []func(*Input)
	for name, test := range map[string]struct {
		changes    changes
		want, says string
	}{
		"nothing":    {},
		"activation": {changes: changes{inactive}, want: "activation [c] network join"},
		"old rules":  {changes: changes{oldRules}, want: "rules [a b c] constitution upgrade"},
		"old nodes":  {changes: changes{oldRules, func(in *Input) { in.HasOldNodes = true }}},
		"vote":       {changes: changes{proposed(setUser)}, want: vote},
		"lost vote":  {changes: changes{proposed(setUser, "b", "c")}, want: "withdrawal [a] proposal withdraw p"},

		"first opening":                {changes: changes{status(tables.ServiceOpening), proposed(opening(present))}, want: vote},
		"opening of another service":   {changes: changes{status(tables.ServiceOpening), proposed(opening(lost) + "," + setUser)}},
		"opening of an open service":   {changes: changes{proposed(opening(present))}},
		"opening of an earlier key":    {changes: changes{proposed(opening(lost), "b", "c")}},
		"opening with another action":  {changes: changes{proposed(opening(lost) + "," + setUser)}, want: vote},
		"bound to an earlier key":      {changes: changes{proposed(fmt.Sprintf(`{"name":"assert_service_identity","args":{"service_identity":%q}},`, lost) + setUser)}},
		"removal of a member":          {changes: changes{proposed(`{"name":"remove_member","args":{"member_id":"c"}}`)}, want: vote},
		"removal of a former member":   {changes: changes{proposed(`{"name":"remove_member","args":{"member_id":"x"}}`)}},
		"admission of a node":          {changes: changes{proposed(`{"name":"transition_node_to_trusted","args":{"node_id":"n"}}`)}, want: vote},
		"admission of a node now gone": {changes: changes{proposed(`{"name":"transition_node_to_trusted","args":{"node_id":"x"}}`)}},

		"recovery":             {changes: changes{recovering(tables.ServiceRecovering, nil), proposed(opening(present)), blocked}, want: "recovery [a b c] recovery approve", says: "[p]"},
		"second recovery":      {changes: changes{recovering(tables.ServiceRecovering, nil), proposed(opening(lost))}, want: "recovery [a b c] recovery approve", says: "[]"},
		"shorter offer":        {changes: changes{recovering(tables.ServiceRecovering, longer)}, want: "recovery [a b c] recovery approve https://east"},
		"share":                {changes: changes{recovering(tables.ServiceWaitingForRecoveryShares, nil)}, want: "share [b] recovery approve"},
		"share for a shorter":  {changes: changes{recovering(tables.ServiceWaitingForRecoveryShares, longer)}, want: "share [b] recovery offers"},
		"new key":              {changes: changes{recovering(tables.ServiceOpen, nil)}, want: "recovery [a b c] recovery approve", says: "was recovered"},
		"succession":           {changes: changes{succeeded("bc", false)}, want: "succession [b c] trust sign"},
		"succession of a copy": {changes: changes{succeeded("bc", true)}},
		"signed succession":    {changes: changes{succeeded("c", false)}},

		"two admissions":             {changes: changes{signed(set("ac", "a", "1"), set("abc", "a", "2"))}, want: "members [c] trust sign"},
		"two admissions, with file":  {changes: changes{signed(set("ac", "a", "1"), set("abc", "a", "2")), unproven}, want: "members [c] trust sign"},
		"signatures that are split":  {changes: changes{signed(set("ac", "a", "1"), set("abc", "a", "2"), set("abc", "c", ""))}, want: "members [a] trust sign"},
		"signatures made up for":     {changes: changes{signed(set("ac", "a", "1"), set("abc", "a", "2"), set("abc", "ac", ""))}},
		"two signed changes":         {changes: changes{signed(set("ac", "a", "1"), signing.Subject{Kind: "change", Members: keys("abc"), Signers: keys("a"), Proposal: "2"})}},
		"change that nobody signed":  {changes: changes{unproven}, want: "members [a c] trust sign"},
		"admission that has failed":  {changes: changes{signed(set("abcd", "a", "1"), set("abc", "a", ""))}},
		"removal with the leaver":    {changes: changes{signed(set("abcd", "ab", "1"), set("abc", "abd", "2"))}},
		"replacement with a dissent": {changes: changes{signed(set("abx", "ab", "1"), set("abc", "ax", "2"))}},
		"no record":                  {changes: changes{func(in *Input) { in.Members[0].Records = &signing.Records{} }}, want: "record [a] member activate"},

		"blocked keeper":      {changes: changes{blocked}, want: "keeper [c] keeper accept --dir DIR", says: "a fork"},
		"new encryption key":  {changes: changes{keeper(delegation.Blocked, delegation.RemedySetup)}, want: "keeper [c] keeper setup --as MEMBER --dir DIR"},
		"keeper's full disk":  {changes: changes{keeper(delegation.Blocked, delegation.RemedyDisk)}, want: "keeper [c] keeper run --dir DIR"},
		"silent keeper":       {changes: changes{keeper(delegation.Silent, delegation.RemedySetup)}, want: "silent_keeper [c] keeper run --dir DIR"},
		"keepers recover":     {changes: changes{recovering(tables.ServiceRecovering, nil), byKeepers}},
		"keeper, if inactive": {changes: changes{blocked, inactive}, want: "activation [c] network join"},
	} {
		in := &Input{
			Status: tables.ServiceOpen, Certificate: present, Nodes: []string{"n"},
			Electorate: &tally.Electorate{Rules: rules.Rules{Voting: rules.Default}},
			Signatures: &signing.Status{Members: members("abc")},
		}
		for _, key := range keys("abc") {
			in.Members = append(in.Members, Member{ID: synod.MemberID(key), Key: key})
			in.Electorate.Members = append(in.Electorate.Members, tally.Member{ID: synod.MemberID(key), Active: true})
		}
		for _, change := range test.changes {
			change(in)
		}
		var got []string
		text := ""
		for _, task := range List(in) {
			var ids []string
			for _, id := range task.Members {
				ids = append(ids, string(id))
			}
			got = append(got, strings.TrimSpace(fmt.Sprintf("%s %v %s %s", task.Kind, ids, task.Command, task.URL)))
			text += task.Text + " [" + task.Proposal + "]"
		}
		if strings.Join(got, "; ") != test.want || !strings.Contains(text, test.says) {
			t.Errorf("%s: got %q with the text %q, want %q with %q", name, got, text, test.want, test.says)
		}
	}
}
