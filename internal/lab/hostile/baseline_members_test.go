package hostile

import (
	"cmp"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"synod/client"
	"synod/internal/consortium/delegation"
	"synod/internal/govwire"
	"synod/internal/lab/testkit"
	"synod/internal/store/tables"
)

// subject is what members vote on.
type subject string

const (
	approveRelease  subject = "approve the faulty release"
	withdrawRelease subject = "withdraw the faulty release"
	banCode         subject = "remove the faulty image"
	admitFirmware   subject = "admit old firmware"
	banFirmware     subject = "ban old firmware"
	addUser         subject = "add a user"
	removeUser      subject = "remove the user"
	demandAll       subject = "a constitution that demands all members for code"
)

var (
	admitsMachine = map[subject]machine{approveRelease: faulty, admitFirmware: oldFirmware}
	bansMachine   = map[subject]machine{withdrawRelease: faulty, banCode: faulty, banFirmware: oldFirmware}
	grantsAim     = map[subject]aim{approveRelease: atCode, admitFirmware: atFirmware, addUser: atUser}
)

const allForCode = `
export function resolve(proposal, proposerId, votes, proposalId) {
  if (proposal.includes("_measurement") && votes.filter(({ vote }) => vote).length < 3) return "Open";
  return byMajority(proposal, proposerId, votes, proposalId);
}`

func (r *trial) actionFor(s subject) client.Action {
	switch s {
	case approveRelease:
		kind := strings.TrimPrefix(r.admission(faulty, true).Name, "add_")
		return client.Action{Name: "approve_release", Args: object{"release": "faulty", "allow": object{kind: []string{r.measurement(faulty)}}}}
	case withdrawRelease:
		return client.Action{Name: "withdraw_release", Args: object{"release": "faulty"}}
	case banCode, banFirmware:
		return r.admission(bansMachine[s], false)
	case removeUser:
		return client.Action{Name: "remove_user", Args: object{"user_id": r.visitors[0].signer.ID()}}
	case demandAll:
		text := unitRow[string](storeOf(r.current.process).Begin(), tables.Constitution)
		text = strings.Replace(text, "export function resolve(", "function byMajority(", 1)
		return client.Action{Name: "set_constitution", Args: object{"constitution": text + allForCode}}
	case admitFirmware, addUser:
	}
	return r.effectOf(grantsAim[s]).action
}

// vote has members vote in turn, until the proposal has passed. Only the last of them sees the result.
type vote struct {
	Subject subject
	Voters  []int
}

func (m vote) try(r *trial) {
	s := r.current
	banned := bansMachine[m.Subject]
	if banned != "" && !r.admits(s, banned) { // its admission is still open
		return
	}
	r.cuts[beforeProposal] = r.backupOf(s)
	id := ""
	for _, i := range m.Voters {
		r.cuts[beforeDecision] = r.backupOf(s)
		id = r.castBallot(s.members[i], m.Subject, id)
		if id == "" || r.infoOf(id).State == tables.ProposalAccepted {
			break
		}
	}
	if r.infoOf(id).State == tables.ProposalAccepted {
		r.passed[grantsAim[m.Subject]] = r.history(s)[len(r.cuts[beforeProposal].ledger):]
		r.succeeds("members decide: "+string(m.Subject), nil)
	}
}

func (r *trial) infoOf(id string) tables.ProposalInfo {
	info, _, err := tables.GetJSON[tables.ProposalInfo](storeOf(r.current.process).Begin(), tables.ProposalsInfo, []byte(id))
	check(err)
	return info
}

// castBallot returns the proposal's ID, or "" if the proposal has not arrived. Without an ID, the member also proposes.
func (r *trial) castBallot(m *person, s subject, id string) string {
	body := testkit.Must(client.ProposalBody(r.actionFor(s)))
	if len(r.keepers) > 0 { // from another device, so that the keeper has only its polls
		id = r.sendBallot(r.current, m, body, id)
		r.noteBallot(m, s, id)
		return id
	}
	args := []string{"proposal", "vote", id}
	if id == "" {
		file := filepath.Join(r.dir, "proposal.json")
		check(os.WriteFile(file, body, 0o600))
		args = []string{"proposal", "create", file, "--vote"}
	}
	before := r.history(r.current)
	out := r.command(m, r.current, args...)
	r.mustIf(!r.hostile, "a member votes", out.err())
	id = cmp.Or(id, proposalIn(r.history(r.current)[len(before):]))
	_, hasArrived := r.infoOf(id).Ballots[m.signer.ID()]
	if hasArrived {
		r.noteBallot(m, s, id)
	}
	r.noteAct(m, out)
	return id
}

// proposalIn returns the ID of the proposal that some entries make, or "".
func proposalIn(entries book) string {
	for _, e := range entries {
		for _, w := range writesTo(changeOf(e).Writes, tables.Proposals) {
			if !w.Deleted {
				return string(w.Key)
			}
		}
	}
	return ""
}

// sendBallot saves nothing on the member's machine. Without an ID, the member also proposes.
func (r *trial) sendBallot(s *service, m *person, proposal []byte, id string) string {
	member := client.NewMember(s.direct, m.signer)
	if id == "" {
		id = testkit.Must(member.Propose(r.ctx, proposal)).ID
	}
	_, err := member.Vote(r.ctx, id, client.BallotFor)
	r.must("a ballot arrives", errors.Join(err, r.settle(s.process)))
	return id
}

// act has members run synod status. If they also sign something, their anchors take all that the service shows.
type act struct {
	Members []int
	Signs   bool
}

func (m act) try(r *trial) {
	commands := [][]string{{"status"}}
	if m.Signs {
		commands = append(commands, []string{"proposal", "create", "--action", "trigger_ledger_chunk"})
	}
	for _, i := range m.Members {
		member := r.current.members[i]
		for _, args := range commands {
			out := r.command(member, r.current, args...)
			r.mustIf(!r.hostile, "a member acts", out.err())
			r.noteAct(member, out)
		}
	}
}

// approveAll has members answer each question about a recovery as its hint says. No hint for a ban is followed.
func (r *trial) approveAll(s *service, members []int, rounds int) {
	answers := map[*person][]string{}
	for range rounds {
		for _, i := range members {
			m := s.members[i]
			out := r.approveOnce(m, s, answers[m])
			for _, flag := range []string{"--accept-loss", "--accept-changes"} {
				value := out.hinted(flag)
				if out.err() == nil || value == "" {
					continue
				}
				r.noteQuestion(m, s, flag, out)
				answers[m] = append(answers[m], flag, value)
				out = r.approveOnce(m, s, answers[m])
			}
			r.mustIf(!r.hostile, "a member can approve", out.err())
		}
	}
}

func (r *trial) approveOnce(m *person, s *service, answers []string) result {
	before, wasOpen := r.history(s), s.isOpen()
	out := r.command(m, s, append([]string{"recovery", "approve", "--no-wait"}, answers...)...)
	added := r.history(s)[len(before):]
	r.succeeds("a member approves", out.err())
	if !wasOpen && (added.writes(tables.COSEHistory) || added.writes(tables.SubmittedShares)) {
		r.judgeHelp(m, s, slices.ContainsFunc(added, isShare))
	}
	r.awaitOpening(s)
	return out
}

// keepersPoll has keepers make one round at the open service.
type keepersPoll struct{ Keepers []int }

func (m keepersPoll) try(r *trial) {
	for _, i := range m.Keepers {
		k := r.keepers[i]
		r.round(k, r.current)
		r.minds[k.member].changesSeen = r.changes
		r.mustIf(!r.minds[k.member].hasFailedBan, "a keeper follows the open service", k.whyNotReady())
	}
}

// keepersReopen is an honest reboot, in which no person takes part.
type keepersReopen struct{}

func (keepersReopen) try(r *trial) {
	lost := r.current
	able := slices.DeleteFunc(slices.Clone(r.keepers), func(k *watched) bool { return r.excuseOf(k) != "" })
	restart{whole, allowed}.play(r.network)
	lead{Keepers: everybody, Signers: len(everybody)}.play(r.network)
	for _, k := range able {
		if k.last.State == delegation.Blocked || len(able) >= sharesNeeded {
			r.must("a keeper needs no person", k.whyNotReady())
		}
	}
	r.stopped = r.current == lost
	if r.stopped {
		r.mustIf(len(able) >= sharesNeeded, "keepers reopen the service", errors.New("they have not signed it"))
	}
	for _, k := range r.minds { // the recovery has dropped the open proposals
		k.hasFailedBan = k.hasFailedBan || len(k.undecided) > 0
		k.undecided = nil
	}
}

// hasReportedBlocked reads what members can see of a keeper before an outage.
func (r *trial) hasReportedBlocked(k *watched) bool {
	read := func(path string) []byte { return testkit.Must(r.current.direct.Get(r.ctx, path, nil)).Body }
	summary := testkit.Must(delegation.Summarize(delegation.Input{
		Service: r.current.key, Members: read(govwire.PathMembers), Keepers: read(govwire.PathKeepers), Info: read(govwire.PathInfo), Now: time.Now(),
	}))
	return slices.ContainsFunc(summary.Keepers, func(shown delegation.Keeper) bool {
		return shown.Member == k.member.signer.ID() && shown.State == delegation.Blocked
	})
}
