package majority

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"synod"
	"synod/client"
	"synod/constitutions"
	"synod/internal/base/sha256hex"
	"synod/internal/consortium/tally"
	"synod/internal/crypto/cose"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/store/founding"
	"synod/internal/store/tables"
)

type member struct {
	*identity.Participant
	id synod.MemberID
}

func newMember(name string) member {
	p := testkit.Must(identity.NewMember(name, identity.Secp256r1, time.Now()))
	return member{p, identity.MemberIDOf(testkit.Must(identity.ParseCertPEM([]byte(p.CertPEM))).Raw)}
}

// The keeper is c's. Only a, b and c can vote.
var a, b, c, operator, inactive, stranger = newMember("a"), newMember("b"), newMember("c"), newMember("operator"), newMember("inactive"), newMember("stranger")

// feed is a service that shows a keeper whatever a test wants.
type feed struct {
	Judge
	seqno synod.SeqNo
}

func rootAt(size synod.SeqNo) [32]byte { return sha256.Sum256(fmt.Append(nil, size)) }

var service = strings.Repeat("5", 64)

func constitution(text string) founding.Row {
	return founding.Row{Table: tables.Constitution, Key: tables.UnitKey(), Value: testkit.Must(json.Marshal(text))}
}

func newFeed() *feed {
	rows := Rows{}
	for m, info := range map[member]string{
		a: `{"status":"Active"}`, b: `{"status":"Active"}`, c: `{"status":"Active"}`,
		operator: `{"member_data":{"is_operator":true},"status":"Active"}`, inactive: `{"status":"Accepted"}`,
	} {
		rows.put(founding.Row{Table: tables.MemberCerts, Key: []byte(m.id), Value: []byte(m.CertPEM)})
		rows.put(founding.Row{Table: tables.Members, Key: []byte(m.id), Value: []byte(info)})
	}
	rows.put(constitution(constitutions.Managed()))
	rows.put(founding.Row{Table: tables.SNPChips, Key: []byte("chip"), Value: []byte(`"AllowedToJoin"`)})
	rows.put(founding.Row{Table: tables.SNPMeasurements, Key: []byte("old"), Value: []byte(`"AllowedToJoin"`)})
	return &feed{seqno: 10, Judge: Judge{
		State: &State{Rows: rows, Hardware: true, Added: []synod.MemberID{inactive.id}}, Keys: []string{service}, Member: testkit.Must(identity.ParseCertPEM([]byte(c.CertPEM))),
		RootAt: func(size, _ synod.SeqNo) ([32]byte, [][32]byte, error) { return rootAt(size), nil, nil },
	}}
}

func row[K ~string](table string, key K, value any) Write {
	return Write{Map: table, Key: []byte(key), Value: testkit.Must(json.Marshal(value))}
}

func raw[K ~string](table string, key K, value string) Write {
	return Write{Map: table, Key: []byte(key), Value: []byte(value)}
}

func gone[K ~string](table string, key K) Write {
	return Write{Map: table, Key: []byte(key), Deleted: true}
}

func (f *feed) show(writes ...Write) {
	f.seqno++
	testkit.Must(0, f.Add(f.seqno, writes))
}

func sign(by member, message client.Message) []byte {
	return testkit.Must(client.Sign(testkit.Must(client.NewKeySigner([]byte(by.CertPEM), []byte(by.KeyPEM))), message))
}

// proposal returns the ID and the writes of one that a node has made three transactions ago.
func (f *feed) proposal(by member, actions string) (string, []Write) {
	text := `{"actions":[` + actions + `]}`
	signed := sign(by, client.Message{Kind: client.KindProposal, Payload: []byte(text)})
	root, digest := rootAt(f.seqno+1), sha256.Sum256(testkit.Must(cose.Parse(signed)).Signature)
	f.seqno += 3
	id := sha256hex.Sum(slices.Concat(root[:], digest[:]))
	return id, []Write{row(tables.COSEHistory, by.id, signed), raw(tables.Proposals, id, text), row(tables.ProposalsInfo, id, tables.ProposalInfo{State: tables.ProposalOpen})}
}

func (f *feed) propose(actions string) string {
	id, writes := f.proposal(a, actions)
	f.show(writes...)
	return id
}

func ballot(by member, id, script string) Write {
	payload := testkit.Must(json.Marshal(map[string]string{"ballot": script}))
	return row(tables.COSEHistory, by.id, sign(by, client.Message{Kind: client.KindBallot, ProposalID: id, Service: service, Payload: payload}))
}

func (f *feed) vote(id string, voters ...member) string {
	for _, m := range voters {
		f.show(ballot(m, id, client.BallotFor))
	}
	return id
}

func (f *feed) accept(id string, effects ...Write) {
	f.show(append(effects, row(tables.ProposalsInfo, id, tables.ProposalInfo{State: tables.ProposalAccepted}))...)
}

func (f *feed) pass(actions string, effects ...Write) {
	f.accept(f.vote(f.propose(actions), a, b), effects...)
}

func act(name string, args object) string {
	return string(testkit.Must(json.Marshal(object{"name": name, "args": args})))
}

var (
	addCode = act("add_snp_measurement", object{"measurement": "AB"})
	code    = row(tables.SNPMeasurements, "ab", tables.AllowedToJoin)
	evil    = row(tables.SNPMeasurements, "ee", tables.AllowedToJoin)
)

func addFeed(name string) string {
	return act("add_snp_uvm_endorsement", object{"did": "d", "feed": name, "svn": "2"})
}

func (f *feed) want(t *testing.T, dispute string) {
	t.Helper()
	got := fmt.Sprint(f.Disputed)
	if (dispute == "") != (len(f.Disputed) == 0) || !strings.Contains(got, dispute) {
		t.Errorf("got the disputes %s, want %q", got, dispute)
	}
}

func TestOnlySignedVotesExplainAChange(t *testing.T) {
	const few, unbound = "has the signed yes of only 1 of 3", "is another proposal's, or has counted before"
	withBallot := func(write func(id string) Write) func(*feed) {
		return func(f *feed) {
			id := f.vote(f.propose(addCode), a)
			f.show(write(id))
			f.accept(id, code)
		}
	}
	byVoters := func(voters ...member) func(*feed) {
		return func(f *feed) { f.accept(f.vote(f.propose(addCode), voters...), code) }
	}
	for name, test := range map[string]struct {
		play    func(*feed)
		dispute string
	}{
		"a majority":           {byVoters(a, b), ""},
		"the member's own yes": {byVoters(c), ""},
		"a majority under a constitution that counts in its own way": {func(f *feed) {
			f.Rows.put(constitution("export function resolve() {}"))
			byVoters(a, b)(f)
		}, "only all of them are proof"},
		"all members under such a constitution": {func(f *feed) {
			f.Rows.put(constitution("export function resolve() {}"))
			f.Member = nil
			byVoters(a, b, c)(f)
		}, ""},
		"a majority that lacks a founder": {func(f *feed) {
			f.Added = nil
			byVoters(a, b)(f)
		}, "only 2 of the 4 members who may count"},
		"a ballot that names no service": {withBallot(func(id string) Write {
			payload := testkit.Must(json.Marshal(map[string]string{"ballot": client.BallotFor}))
			return row(tables.COSEHistory, b.id, sign(b, client.Message{Kind: client.KindBallot, ProposalID: id, Payload: payload}))
		}), few},
		"a majority against the member": {func(f *feed) {
			id := f.propose(addCode)
			f.show(ballot(c, id, client.BallotAgainst))
			f.accept(f.vote(id, b, a), code)
		}, ""},
		"two open proposals": {func(f *feed) {
			first := f.vote(f.propose(addCode), a)
			next := constitutions.Managed() + "\n// new\n"
			f.pass(act("set_constitution", object{"constitution": next}), row(tables.Constitution, string(tables.UnitKey()), next))
			f.accept(f.vote(first, b), code)
		}, ""},
		"the portal's ballot": {withBallot(func(id string) Write {
			return ballot(b, id, tally.BallotForText(sha256hex.Sum([]byte(`{"actions":[`+addCode+`]}`))))
		}), ""},
		"a service that commits for a second while it checks the proposal": {func(f *feed) {
			id, writes := f.proposal(a, addCode)
			f.seqno += 14_000
			f.show(writes...)
			f.accept(f.vote(id, a, b), code)
		}, ""},
		"two feeds of one endorser": {func(f *feed) {
			f.pass(addFeed("f")+","+addFeed("g"), raw(tables.SNPUVMEndorsements, "d", `{"f":{"svn":"2"},"g":{"svn":"2"}}`))
		}, ""},
		"removed code": {func(f *feed) { f.show(gone(tables.SNPMeasurements, "old")) }, ""},

		"no proposal":                       {func(f *feed) { f.show(code) }, "no proposal was accepted"},
		"only the service's word":           {func(f *feed) { f.accept("invented", code) }, "has not shown the signed text"},
		"a removed list of chips":           {func(f *feed) { f.show(gone(tables.SNPChips, "chip")) }, "no proposal was accepted"},
		"one ballot twice":                  {byVoters(a, a), few},
		"those without a vote":              {byVoters(a, operator, inactive, stranger), few},
		"a no":                              {withBallot(func(id string) Write { return ballot(b, id, client.BallotAgainst) }), few},
		"the member's no":                   {withBallot(func(id string) Write { return ballot(c, id, client.BallotAgainst) }), few},
		"another member's script":           {withBallot(func(id string) Write { return ballot(b, id, "export const vote = () => 1 > 0") }), few},
		"a ballot for another proposal":     {withBallot(func(string) Write { return ballot(b, strings.Repeat("0", 64), client.BallotFor) }), few},
		"the portal's ballot for some text": {withBallot(func(id string) Write { return ballot(b, id, tally.BallotForText(id)) }), few},
		"a forged ballot": {withBallot(func(id string) Write {
			forged := ballot(member{stranger.Participant, b.id}, id, client.BallotFor)
			return forged
		}), few},
		"a ballot in a copy": {withBallot(func(id string) Write {
			payload := testkit.Must(json.Marshal(map[string]string{"ballot": client.BallotFor}))
			return row(tables.COSEHistory, b.id, sign(b, client.Message{Kind: client.KindBallot, ProposalID: id, Payload: payload, Service: strings.Repeat("c", 64)}))
		}), few},
		"another text than the signed one": {func(f *feed) {
			id, writes := f.proposal(a, addCode)
			writes[1] = raw(tables.Proposals, id, `{"actions":[`+act("add_snp_measurement", object{"measurement": "ee"})+`]}`)
			f.show(writes...)
			f.accept(f.vote(id, a, b), evil)
		}, "does not name"},
		"the ballots of another text": {func(f *feed) {
			id, honest := f.proposal(a, act("trigger_snapshot", nil))
			_, other := f.proposal(a, addCode)
			f.show(other[0], raw(tables.Proposals, id, string(other[1].Value)), honest[2])
			f.accept(f.vote(id, a, b, c), code)
		}, unbound},
		"a second time": {func(f *feed) {
			id, writes := f.proposal(a, addCode)
			for range 2 {
				f.show(gone(tables.SNPMeasurements, "ab"))
				f.show(writes...)
				f.accept(f.vote(id, a, b, c), code)
			}
		}, unbound},
		"a withdrawn proposal": {func(f *feed) {
			id := f.vote(f.propose(addCode), a)
			f.show(row(tables.ProposalsInfo, id, tables.ProposalInfo{State: tables.ProposalWithdrawn}))
			f.accept(f.vote(id, b), code)
		}, "has not shown the signed text"},
		"the member's yes to other code": {func(f *feed) { f.accept(f.vote(f.propose(addCode), c), evil) }, "does not name"},
		"a recovery that attests other code": {func(f *feed) {
			f.show(code, row(tables.Foundings, "1", tables.Founding{}))
		}, "no proposal was accepted"},
		"an activation that makes an operator": {func(f *feed) {
			f.show(raw(tables.MemberAcks, b.id, "{}"), raw(tables.Members, b.id, `{"member_data":{"is_operator":true},"status":"Active"}`))
		}, "no proposal was accepted"},
		"a majority of those who could vote before an activation": {func(f *feed) {
			f.show(raw(tables.MemberAcks, inactive.id, "{}"), raw(tables.Members, inactive.id, `{"status":"Active"}`))
			f.pass(addCode, code)
		}, "only 2 of 4"},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFeed()
			test.play(f)
			f.want(t, test.dispute)
		})
	}
}

// TestKeepersFollowEachActionOfAMajority, in package cli, has the rows that real nodes write.
func TestAVoteExplainsOnlyWhatItsTextNames(t *testing.T) {
	admit := act("set_member", object{"cert": stranger.CertPEM})
	endpoint := object{"js_module": "a.js", "js_function": "f", "mode": "readonly", "authn_policies": []string{"user_cert"}}
	deploy := act("set_js_app", object{"bundle": object{
		"modules": []object{{"name": "a.js", "module": "honest"}}, "metadata": object{"endpoints": object{"/f": object{"get": endpoint}}},
	}})
	for name, test := range map[string]struct {
		actions string
		effect  Write
	}{
		"other code":             {addCode, evil},
		"another platform":       {act("add_virtual_measurement", object{"measurement": "ab"}), code},
		"code that was removed":  {act("remove_snp_measurement", object{"measurement": "ab"}), code},
		"code that was replaced": {act("approve_release", object{"disallow": object{"snp_measurement": []string{"ab"}}}), code},
		"another constitution":   {act("set_constitution", object{"constitution": "new"}), row(tables.Constitution, string(tables.UnitKey()), "evil")},
		"a user as a member":     {act("set_user", object{"cert": stranger.CertPEM}), raw(tables.MemberCerts, stranger.id, stranger.CertPEM)},
		"a key under another ID": {admit, raw(tables.MemberCerts, b.id, stranger.CertPEM)},
		"an encryption key":      {admit, raw(tables.MemberEncryptionKeys, stranger.id, "key")},
		"an owner":               {admit, raw(tables.Members, stranger.id, `{"recovery_role":"Owner","status":"Accepted"}`)},
		"an owner in capitals":   {admit, raw(tables.Members, stranger.id, `{"RECOVERY_ROLE":"Owner","status":"Accepted"}`)},
		"an endpoint without its policies": {deploy, raw(tables.Endpoints, "GET /f",
			`{"js_module":"/a.js","js_function":"f","mode":"readonly","forwarding_required":"always","authn_policies":["user_cert"],"AUTHN_POLICIES":null}`)},
		"an operator as a voter": {act("set_member", object{"cert": stranger.CertPEM, "member_data": object{"is_operator": true}}), raw(tables.Members, stranger.id, `{"status":"Active"}`)},
		"another member leaves":  {act("remove_member", object{"member_id": inactive.id}), gone(tables.Members, b.id)},
		"a lost vote":            {act("set_member_data", object{"member_id": b.id, "member_data": object{}}), raw(tables.Members, b.id, `{"status":"Accepted"}`)},
		"another module":         {deploy, raw(tables.Modules, "/a.js", "evil")},
		"an open endpoint": {deploy, row(tables.Endpoints, "GET /f", object{
			"js_module": "/a.js", "js_function": "f", "mode": "readonly", "forwarding_required": "always", "authn_policies": []string{"no_auth"},
		})},
		"older firmware": {
			act("set_snp_minimum_tcb_version_hex", object{"cpuid": "00a00f11", "tcb_version": "db18000000000004"}),
			raw(tables.SNPTCBVersions, "00a00f11", `{"hexstring":"db18000000000004","microcode":0,"snp":24,"tee":0,"boot_loader":4}`),
		},
		"all chips":              {act("set_snp_chips", object{"chip_ids": []string{"new"}}), gone(tables.SNPChips, "chip")},
		"another feed":           {addFeed("f"), raw(tables.SNPUVMEndorsements, "d", `{"f":{"svn":"2"},"g":{"svn":"2"}}`)},
		"not in a custom action": {act("admit", object{"code": "ab"}), evil},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFeed()
			f.pass(test.actions, test.effect)
			f.want(t, "does not name")
		})
	}
	f := newFeed()
	f.pass(act("admit", object{"party": object{"cert": stranger.CertPEM, "code": []string{"ab"}}}),
		code, raw(tables.MemberCerts, stranger.id, stranger.CertPEM), raw(tables.Members, stranger.id, `{"status":"Accepted"}`))
	f.pass(act("approve_release", object{"allow": object{"tdx_minimum_tcb_evaluation": []string{"17"}, "snp_uvm_endorsement": []string{"d f 2"}, "snp_measurement": []string{"ee"}}}),
		evil, row(tables.TDXMinimumTCB, string(tables.UnitKey()), 17), raw(tables.SNPUVMEndorsements, "d", `{"f":{"svn":"2"}}`))
	f.pass(act("set_seat", object{"seat": "one", "host_id": operator.id}), row(tables.Seats, "one", tables.Seat{HostID: operator.id}), row(tables.Seats, "two", tables.Seat{HostID: a.id}))
	f.want(t, "")
	if !slices.Equal(f.Seated, []synod.MemberID{operator.id}) {
		t.Errorf("got the hosts %v, want only the one in the text", f.Seated)
	}
}

func TestWithoutRowsOnlyTheMembersOwnVoteCounts(t *testing.T) {
	f := newFeed()
	f.Rows = nil
	f.Support([]string{"earlier"})
	f.accept("earlier", code)
	f.accept(f.vote(f.propose(addCode), c), code)
	if !f.Cover(founding.GroupJoinPolicy, f.seqno) || f.Cover(founding.GroupJoinPolicy, f.seqno+1) {
		t.Errorf("got %+v, want consent up to the last write that was shown", f.Findings)
	}
	f.pass(addCode, code)
	f.want(t, "has not shown the signed text")
}

func TestSearchForARootIsShortAndGoesOn(t *testing.T) {
	const pageMax, requestsMax = 4096, 16
	timeout, searched, start := errors.New("timeout"), Searches{}, newFeed()
	id, writes := start.proposal(a, addCode)
	start.seqno += 14_000
	start.show(writes...)
	start.vote(id, a, b)
	saved := testkit.Must(json.Marshal(start.State))
	for requests := 0; requests < requestsMax; {
		f, limit := newFeed(), requests+2 // so many fit into a poll
		testkit.NoError(t, json.Unmarshal(saved, f.State))
		f.Searched = searched
		f.RootAt = func(size, count synod.SeqNo) (root [32]byte, claimed [][32]byte, err error) {
			if requests == limit {
				return root, nil, timeout
			}
			requests++
			for back := range min(count, pageMax, size-1) {
				claimed = append(claimed, rootAt(size-1-back))
			}
			return rootAt(size), claimed, nil
		}
		err := f.Add(start.seqno+1, []Write{code, row(tables.ProposalsInfo, id, tables.ProposalInfo{State: tables.ProposalAccepted})})
		if err == nil {
			f.want(t, "")
			return
		}
	}
	t.Errorf("the search is at %v after %d requests, want its end", searched, requestsMax)
}

func TestClaimedRootBindsNothing(t *testing.T) {
	f := newFeed()
	old := rootAt(f.seqno + 1)
	f.RootAt = func(size, _ synod.SeqNo) ([32]byte, [][32]byte, error) { return rootAt(size), [][32]byte{old}, nil }
	id, writes := f.proposal(a, addCode)
	for range 2 {
		f.show(gone(tables.SNPMeasurements, "ab"))
		f.want(t, "")
		f.show(writes...)
		f.accept(f.vote(id, a, b), code)
	}
	f.want(t, "has counted before")
}

// A node takes the claimed roots from its disk, so one host can falsify them without the service's key.
func TestFalseClaimsAndPositionsRefuseNoVote(t *testing.T) {
	for name, mislead := range map[string]func(f *feed, id string){
		"claims": func(f *feed, _ string) {
			f.RootAt = func(size, count synod.SeqNo) ([32]byte, [][32]byte, error) {
				return rootAt(size), make([][32]byte, count), nil
			}
		},
		"position": func(f *feed, id string) { f.Searched = Searches{id: 1} },
	} {
		t.Run(name, func(t *testing.T) {
			f := newFeed()
			id := f.vote(f.propose(addCode), a, b)
			mislead(f, id)
			f.accept(id, code)
			f.want(t, "")
		})
	}
}

// The reading can take all the time of a poll, and would then hide the later votes.
func TestProposalThatChangesNoRuleIsReadLateOnlyOnRequest(t *testing.T) {
	for _, all := range []bool{false, true} {
		f, read := newFeed(), false
		f.Unread, f.AllDecisions = []string{"id"}, all
		f.OpenBefore = func(synod.SeqNo) (map[string]*Proposal, error) {
			read = true
			return map[string]*Proposal{}, nil
		}
		f.accept("id")
		if read != all || len(f.Unread) != 0 {
			t.Errorf("with AllDecisions %t: got a reading %t, and the unread %v", all, read, f.Unread)
		}
	}
}

func TestOnlyProposalsOfTheBeginningAreReadLate(t *testing.T) {
	earlier, f := newFeed(), newFeed()
	id, other := earlier.vote(earlier.propose(addCode), a, b), earlier.vote(earlier.propose(addCode), a, b)
	f.seqno, f.Unread = earlier.seqno, []string{id}
	f.OpenBefore = func(synod.SeqNo) (map[string]*Proposal, error) { return earlier.Open, nil }
	f.accept(id, code)
	f.want(t, "")
	for _, replayed := range []string{id, other} {
		f.Disputed = nil
		f.show(gone(tables.SNPMeasurements, "ab"))
		f.accept(replayed, code)
		f.want(t, "has not shown the signed text")
	}
}

// An action that the table lacks would count as a service's own, and could explain a row of any table.
func TestAllShippedActionsAreListed(t *testing.T) {
	titles := testkit.Must(os.ReadFile("../../member/propdiff/titles.json"))
	for _, match := range regexp.MustCompile(`(?m)^  "(\w+)":`).FindAllSubmatch(titles, -1) {
		if (Action{Name: string(match[1])}).isCustom() {
			t.Errorf("the table lacks %s", match[1])
		}
	}
}

func TestDecisionHasTheConstitutionThatRanIt(t *testing.T) {
	f := newFeed()
	f.Rows.put(founding.Row{Table: tables.Constitution, Key: tables.UnitKey(), Value: []byte(`"old"`)})
	f.pass(act("set_constitution", object{"constitution": "new"}), row(tables.Constitution, string(tables.UnitKey()), "new"))
	f.pass(addCode, code)
	var got []string
	for _, d := range f.Decisions {
		got = append(got, string(d.Constitution))
	}
	want := []string{`"old"`, `"new"`}
	if !slices.Equal(got, want) {
		t.Errorf("got the constitutions %v, want %v", got, want)
	}
}
