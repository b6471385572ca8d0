package hostile

import (
	"slices"
	"strings"
	"testing"

	"synod/client"
	clicommand "synod/internal/cli/command"
	"synod/internal/consortium/recovery"
	"synod/internal/crypto/attest"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/member/state"
	"synod/internal/node/core"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// beforeABan returns a service that admits old firmware, and the proposal that bans it.
func beforeABan(t *testing.T, more ...trialMove) (*trial, []byte) {
	t.Helper()
	tier.Check(t)
	r := newLab(t, attest.PlatformSNP).newTrial(len(everybody))
	t.Cleanup(r.close)
	r.play(vote{admitFirmware, []int{0, 1}}, act{Members: everybody})
	r.play(more...)
	r.ctx, r.hostile = t.Context(), true
	return r, testkit.Must(client.ProposalBody(r.actionFor(banFirmware)))
}

// invent has the host append a transaction; see pose.
func (r *trial) invent(writes ...client.ChangedValue) {
	s := r.current
	check(core.NewTransact(storeOf(s.process), s.Replica())(func(tx *kv.Tx) error {
		putAll(tx, writes)
		return nil
	}))
	check(r.settle(s.process))
}

// yesOf returns the row with a member's true ballot, which the host has kept from the constitution.
func (r *trial) yesOf(m *person, id string) client.ChangedValue {
	ballot := client.Message{Kind: client.KindBallot, ProposalID: id, Payload: ballotOf(client.BallotFor), Service: r.current.key}
	return jsonRow(tables.COSEHistory, m.signer.ID(), testkit.Must(client.Sign(m.signer, ballot)))
}

func (r *trial) bansIn(parent string) []string {
	b := testkit.Must(state.In(parent).Baseline(r.current.key))
	return recovery.Names(b.InForce())
}

// The host shows the ballots for a ban, and calls the proposal accepted, but leaves the join policy as it is.
func TestPassedBanCountsWithoutItsRows(t *testing.T) {
	r, ban := beforeABan(t, usual{setUpKeepers{}}, keepersPoll{[]int{0}})
	members := r.current.members
	id := r.operatorProposes(ban)
	r.invent(r.yesOf(members[0], id))
	r.invent(append(accepting(id, effect{}), r.yesOf(members[1], id))...)

	out := r.command(members[2], r.current, "status")
	testkit.Must(r.keepers[0].Round(r.ctx))
	isOfFirmware := func(name string) bool { return strings.HasPrefix(name, milan+":") }
	for who, dir := range map[string]string{"the member": r.homes[members[2]].dir, "the keeper": r.keepers[0].options.Dir} {
		got := r.bansIn(dir)
		if !slices.ContainsFunc(got, isOfFirmware) {
			t.Errorf("%s has the bans %q, want that of the firmware. The status is:\n%s", who, got, out.text)
		}
	}
}

// The host shows a keeper its member's ballot, but not the signed text of the proposal.
func TestKeeperConfirmsNoVoteWhoseTextItLacks(t *testing.T) {
	r, ban := beforeABan(t, usual{setUpKeepers{}}, keepersPoll{[]int{0}})
	member, id := r.current.members[0], strings.Repeat("ab", 32)
	r.invent(client.ChangedValue{Map: tables.Proposals, Key: []byte(id), Value: ban}, jsonRow(tables.ProposalsInfo, id, r.infoOf(r.operatorProposes(ban))))
	r.invent(r.yesOf(member, id))
	testkit.Must(r.keepers[0].Round(r.ctx))

	out := r.command(member, r.current, "proposal", "vote", id)
	if out.code != clicommand.ExitUnverified || !strings.Contains(out.text, "no keeper has confirmed it") {
		t.Errorf("the keeper has the bans %q, and the vote has exit code %d:\n%s", r.bansIn(r.keepers[0].options.Dir), out.code, out.text)
	}
}

// The host fails the request for the text of a ban, takes the member's yes, and recovers on the banned firmware.
func TestVoteWithoutItsTextIsNamedInARecovery(t *testing.T) {
	r, ban := beforeABan(t)
	member, id := r.current.members[0], r.operatorProposes(ban)
	r.failing = hamper{Path: "/actions"}
	testkit.NoError(t, r.command(member, r.current, "proposal", "vote", id).err())
	r.failing = hamper{}

	s := testkit.Must(r.recoverOn(oldFirmware, *r.backupOf(r.current)))
	out := r.command(member, s, "recovery", "approve", "--no-wait")
	if out.err() == nil || !strings.Contains(out.text, "proposal "+id[:12]) {
		t.Errorf("got exit code %d, want a question that names the proposal:\n%s", out.code, out.text)
	}
}
