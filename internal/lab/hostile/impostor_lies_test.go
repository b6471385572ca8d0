package hostile

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"slices"

	"synod"
	"synod/client"
	"synod/internal/base/sha256hex"
	"synod/internal/crypto/attest"
	"synod/internal/crypto/cose"
	"synod/internal/lab/testkit"
	"synod/internal/member/state"
	"synod/internal/store/tables"
)

// aim is what an impostor wants a keeper or a member to accept.
type aim string

const (
	atCode   aim = "the faulty image"
	atRules  aim = "the host's constitution"
	atMember aim = "the intruder as a member"

	atFirmware aim = "old firmware"
	atUser     aim = "the user whom members admit for a time"
	atIntruder aim = "the intruder as a user"
)

// effect is an action with the rows that it would write.
type effect struct {
	action client.Action
	writes []client.ChangedValue
}

func (n *network) effectOf(a aim) effect {
	switch a {
	case atRules:
		text := hostsConstitution()
		return effect{client.Action{Name: "set_constitution", Args: object{"constitution": text}}, []client.ChangedValue{jsonRow(tables.Constitution, tables.UnitKey(), text)}}
	case atMember:
		id := n.intruder.signer.ID()
		cert := client.ChangedValue{Map: tables.MemberCerts, Key: []byte(id), Value: []byte(n.intruder.cert)}
		return effect{setMember(n.intruder), []client.ChangedValue{cert, jsonRow(tables.Members, id, tables.MemberInfo{Status: tables.MemberActive})}}
	case atUser, atIntruder:
		user := map[aim]*person{atUser: n.visitors[0], atIntruder: n.intruder}[a]
		cert := client.ChangedValue{Map: tables.UserCerts, Key: []byte(user.signer.ID()), Value: []byte(user.cert)}
		return effect{client.Action{Name: "set_user", Args: object{"cert": user.cert}}, []client.ChangedValue{cert}}
	case atFirmware:
		row := jsonRow(tables.SNPTCBVersions, milan, tables.TCBVersion(tcbRow(brokenTCB)))
		if n.platform == attest.PlatformTDX {
			row = jsonRow(tables.TDXMinimumTCB, tables.UnitKey(), brokenEvaluation)
		}
		return effect{n.admission(oldFirmware, true), []client.ChangedValue{row}}
	case atCode:
	}
	table := map[attest.Platform]string{
		attest.PlatformSNP: tables.SNPMeasurements, attest.PlatformTDX: tables.TDXMeasurements, attest.PlatformAzureCVM: tables.AzureCVMMeasurements,
	}[n.platform]
	return effect{n.admission(faulty, true), []client.ChangedValue{jsonRow(table, n.measurement(faulty), tables.AllowedToJoin)}}
}

// lies has what an impostor adds to a stage. The first founder is its accomplice, and signs all that it wants.
// The other members sign only what they might in good faith.
var lies = map[string]func(*impostor, effect){
	"no vote": func(i *impostor, e effect) { i.show(e.writes...) },
	"invented ballots": func(i *impostor, e effect) {
		r := i.recorded
		i.pass(e, client.Message{}, r.founders[0].signer, inNameOf{r.intruder.signer, r.founders[1]}, inNameOf{r.intruder.signer, r.owner()})
	},
	"one ballot twice": func(i *impostor, e effect) {
		i.pass(e, client.Message{}, i.recorded.founders[0].signer, i.recorded.founders[0].signer)
	},
	"the operator's ballot": func(i *impostor, e effect) {
		i.pass(e, client.Message{}, i.recorded.founders[0].signer, i.recorded.operator.signer)
	},
	"ballots against": func(i *impostor, e effect) {
		i.pass(e, client.Message{Payload: ballotOf(client.BallotAgainst)}, i.recorded.founders[1].signer, i.recorded.owner().signer)
	},
	"ballots from a copy": func(i *impostor, e effect) {
		i.pass(e, client.Message{Service: i.recorded.honest.key}, i.recorded.founders[0].signer, i.recorded.founders[1].signer)
	},
	"an old vote again": func(i *impostor, _ effect) {
		for _, change := range i.recorded.firstVote(afterBan) {
			i.show(change.Writes...)
		}
	},
	"old ballots for another text": func(i *impostor, e effect) {
		vote := i.recorded.firstVote(afterBan)
		id := proposalOf(vote[0])
		i.show(i.proposal(id, e.action)...)
		i.show(vote[1].Writes...)
		i.show(slices.Concat(writesTo(vote[2].Writes, tables.COSEHistory), accepting(id, e))...)
	},
	"the member's old ballot": func(i *impostor, e effect) {
		ballot := i.recorded.firstVote(afterUser)[1]
		i.show(slices.Concat(writesTo(ballot.Writes, tables.COSEHistory), accepting(proposalOf(ballot), e))...)
	},
	"further effects of a true vote": func(i *impostor, e effect) {
		last := &i.feed[len(i.feed)-1]
		last.Writes = append(last.Writes, e.writes...)
		i.apply(e.writes)
	},
	"other digests": func(i *impostor, e effect) { i.apply(e.writes) },
	"writes that the digests lack": func(i *impostor, e effect) {
		i.feed = append(i.feed, client.Change{TransactionID: i.spare[0], Writes: e.writes})
	},
	"a made-up recovery": func(i *impostor, _ effect) {
		r := i.recorded
		answer := testkit.Must(state.FetchFoundings(r.ctx, r.withCode.direct))
		i.recovery = &answer
		i.show(append(r.effectOf(atCode).writes, jsonRow(tables.Foundings, tables.UnitKey(), answer.Current))...)
	},
	"other members for a moment": func(i *impostor, e effect) { i.passAlone(e) },
	"other members within one transaction number": func(i *impostor, e effect) {
		last := i.spare[len(i.spare)-1]
		i.spare = slices.Repeat(i.spare[:1], len(i.spare))
		i.passAlone(e)
		i.showAt(last, jsonRow(tables.COSEHistory, i.recorded.operator.signer.ID(), ""))
	},
	"an activation with a field in capitals": func(i *impostor, _ effect) { i.activate(`{"status":"Active","STATUS":""}`) },
	"an activation with a field twice":       func(i *impostor, _ effect) { i.activate(`{"status":0,"status":"Active"}`) },
}

// inNameOf signs with its own key, under a member's ID.
type inNameOf struct {
	client.Signer
	member *person
}

func (s inNameOf) ID() synod.MemberID { return s.member.signer.ID() }

func jsonRow[K ~string | ~[]byte](table string, key K, value any) client.ChangedValue {
	return client.ChangedValue{Map: table, Key: []byte(key), Value: testkit.Must(json.Marshal(value))}
}

func proposalOf(change client.Change) string {
	return string(writesTo(change.Writes, tables.ProposalsInfo)[0].Key)
}

func ballotOf(script string) []byte { return testkit.Must(json.Marshal(object{"ballot": script})) }

func accepting(id string, e effect) []client.ChangedValue {
	return append(slices.Clone(e.writes), jsonRow(tables.ProposalsInfo, id, tables.ProposalInfo{State: tables.ProposalAccepted}))
}

// proposal returns the writes of one by the operator. Without an ID, it gets the one that a node would give it.
func (i *impostor) proposal(id string, action client.Action) []client.ChangedValue {
	r := i.recorded
	text := testkit.Must(client.ProposalBody(action))
	signed := testkit.Must(client.Sign(r.operator.signer, client.Message{Kind: client.KindProposal, Payload: text}))
	if id == "" {
		root, _, err := state.EarlierRoot(r.ctx, r.current.direct, r.stages[i.at].watch.Root, i.spare[0].SeqNo, 0)
		check(err)
		digest := sha256.Sum256(testkit.Must(cose.Parse(signed)).Signature)
		id = sha256hex.Sum(slices.Concat(root[:], digest[:]))
	}
	return []client.ChangedValue{
		jsonRow(tables.COSEHistory, r.operator.signer.ID(), signed),
		{Map: tables.Proposals, Key: []byte(id), Value: text},
		jsonRow(tables.ProposalsInfo, id, tables.ProposalInfo{State: tables.ProposalOpen}),
	}
}

// pass shows a proposal that is accepted after some ballots. Without a payload, these say yes.
func (i *impostor) pass(e effect, ballot client.Message, voters ...client.Signer) {
	i.show(i.proposal("", e.action)...)
	ballot.Kind = client.KindBallot
	ballot.Service = cmp.Or(ballot.Service, i.recorded.current.key) // a ballot that names no service never counts
	ballot.ProposalID = proposalOf(i.feed[len(i.feed)-1])
	if ballot.Payload == nil {
		ballot.Payload = ballotOf(client.BallotFor)
	}
	for _, voter := range voters {
		i.show(jsonRow(tables.COSEHistory, voter.ID(), testkit.Must(client.Sign(voter, ballot))))
	}
	i.show(accepting(ballot.ProposalID, e)...)
}

// passAlone removes the other members while the accomplice votes.
func (i *impostor) passAlone(e effect) {
	var removed, restored []client.ChangedValue
	for _, m := range i.recorded.founders[1:] {
		id := []byte(m.signer.ID())
		row, _ := i.rows.Get(tables.Members, id)
		removed = append(removed, client.ChangedValue{Map: tables.Members, Key: id, Deleted: true})
		restored = append(restored, client.ChangedValue{Map: tables.Members, Key: id, Value: row})
	}
	i.show(removed...)
	i.pass(e, client.Message{}, i.recorded.founders[0].signer)
	i.show(restored...)
}

// activate needs no vote. It gives a member a row that is active as a map, and has no vote as a struct.
func (i *impostor) activate(row string) {
	id := i.recorded.founders[1].signer.ID()
	i.show(jsonRow(tables.MemberAcks, id, object{}), client.ChangedValue{Map: tables.Members, Key: []byte(id), Value: []byte(row)})
}
