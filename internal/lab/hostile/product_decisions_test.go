package hostile

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"sync"

	"synod/client"
	"synod/internal/crypto/attest"
	"synod/internal/lab/testkit"
	"synod/internal/store/ledger"
	"synod/internal/store/tables"
)

// bannable are the machines that members admit for a time. Their policy files go on allowing them.
var bannable = []machine{faulty, oldFirmware}

// admission returns the action that admits a machine, or bans it.
func (l *lab) admission(m machine, admit bool) client.Action {
	verb, tcb, evaluation := "remove", presentTCB, presentEvaluation
	if admit {
		verb, tcb, evaluation = "add", brokenTCB, brokenEvaluation
	}
	switch {
	case m == faulty:
		return l.measurementAction(verb, m)
	case l.platform == attest.PlatformTDX:
		return client.Action{Name: "set_tdx_minimum_tcb_evaluation", Args: object{"number": evaluation}}
	}
	return client.Action{Name: "set_snp_minimum_tcb_version_hex", Args: object{"cpuid": milan, "tcb_version": tcb.String()}}
}

// admitBannable has all members admit these machines.
type admitBannable struct{}

func (admitBannable) play(n *network) {
	s := n.current
	if s.machine == virtual {
		return
	}
	if n.must("members admit further machines", n.vote(s, s.members, n.admission(faulty, true), n.admission(oldFirmware, true))) {
		s.admitted = bannable
		n.look(s, s.members...)
	}
}

// motion is what members decide. Most take a right away.
type motion string

const (
	ofGuest    motion = "the guest"
	ofMember   motion = "the oldest member"
	ofCode     motion = motion(faulty)
	ofFirmware motion = motion(oldFirmware)
	ofUser     motion = "the user"

	forUser     motion = "a user"
	forMachines motion = "the bannable machines"
)

// decide has two members vote, each on its own machine. The first does not see the result, and the third is absent.
type decide struct {
	Motion motion
	Voters []int // indexes; the member that leaves is passed over
	Cut    bool  // the host copies the disk between the two ballots
	Read   bool  // the third member follows the proposal with a command that only reads
}

var proposalID = regexp.MustCompile(`proposal ([0-9a-f]{64})`)

func (m decide) play(n *network) {
	s := n.current
	after, actions := m.effect(n, s.facts)
	var voters []*person
	for _, i := range m.Voters {
		voter := s.members[i]
		if slices.Contains(after.members, voter) && n.mayUse(voter, s) {
			voters = append(voters, voter)
		}
	}
	if actions == nil || len(voters) < sharesNeeded {
		return
	}
	file := filepath.Join(n.dir, "proposal.json")
	check(os.WriteFile(file, testkit.Must(client.ProposalBody(actions...)), 0o600))
	proposed := n.use(voters[0], s, "proposal", "create", file, "--vote")
	if proposed.err() != nil {
		return
	}
	if !m.conclude(n, voters, proposalID.FindStringSubmatch(proposed.text)[1]) {
		return
	}
	n.succeeds("members decide on "+string(m.Motion), nil)
	history := n.history(s)
	decision := len(history) - 1
	for !history[decision : decision+1].writes(tables.ProposalsInfo) {
		decision--
	}
	before := s.facts
	s.facts = after
	s.decided = history.last()
	m.noteVote(n.homes[voters[0]], history[decision])
	n.witness(voters[1], s, history[:decision+1])
	if m.isRead(voters) {
		n.witness(voters[2], s, history[:decision+1])
	}
	s.changed = history[decision].TxID.SeqNo
	n.homes[voters[1]].anchored = s.changed
	if m.Motion == ofMember {
		joins := after.members[len(after.members)-1]
		n.sets = append(n.sets, s.members)
		n.former = append(n.former, before.members[0])
		n.must("a new member activates", n.activate(s, joins, nil))
		s.decided = n.history(s).last()
		s.changed = s.decided.TxID.SeqNo
		n.look(s, joins)
	}
}

func (m decide) isRead(voters []*person) bool { return m.Read && len(voters) > sharesNeeded }

// conclude casts the deciding vote. A reader's command has compared the service before that, and only prints the result.
func (m decide) conclude(n *network, voters []*person, id string) (passed bool) {
	s := n.current
	vote := func() {
		if m.Cut {
			n.backups = append(n.backups, n.backupOf(s))
		}
		passed = n.use(voters[1], s, "proposal", "vote", id).err() == nil
	}
	if !m.isRead(voters) {
		vote()
		return passed
	}
	r := n.synodWith(sync.OnceFunc(vote), n.homes[voters[2]].dir, s, "proposal", "watch", id, "--every", "100ms")
	return n.must("a member reads a decision", r.err()) && passed
}

// noteVote is for the first voter, who does not see the decision.
func (m decide) noteVote(h *home, decision *ledger.Entry) {
	if m.Motion != forUser && m.Motion != forMachines {
		h.decisions = append(h.decisions, decision)
	}
	if slices.Contains(bannable, machine(m.Motion)) {
		h.bans = append(h.bans, machine(m.Motion))
	}
}

// effect returns no actions if there is nothing to change.
func (m decide) effect(n *network, f facts) (facts, []client.Action) {
	switch m.Motion {
	case forMachines:
		f.admitted = bannable
		return f, []client.Action{n.admission(faulty, true), n.admission(oldFirmware, true)}
	case forUser:
		if !f.lostUser { // members would have to lift the removal
			f.hasUser = true
			return f, []client.Action{{Name: "set_user", Args: object{"cert": n.visitors[0].cert}}}
		}
	case ofUser:
		if f.hasUser {
			f.hasUser, f.lostUser = false, true
			return f, []client.Action{{Name: "remove_user", Args: object{"user_id": n.visitors[0].signer.ID()}}}
		}
	case ofGuest:
		if f.guestReads {
			f.guestReads = false
			return f, []client.Action{n.app.revoke(n.guest)}
		}
	case ofMember:
		leaves := f.members[0]
		if leaves != n.owner() && !slices.Contains(n.former, leaves) {
			joins := n.newcomers[slices.Index(n.founders, leaves)]
			f.members = append(slices.Clone(f.members[1:]), joins)
			return f, []client.Action{setMember(joins), removeMember(leaves)}
		}
	case ofCode, ofFirmware:
		banned := machine(m.Motion)
		if slices.Contains(f.admitted, banned) {
			f.admitted = slices.DeleteFunc(slices.Clone(f.admitted), func(other machine) bool { return other == banned })
			return f, []client.Action{n.admission(banned, false)}
		}
	}
	return f, nil
}

// mayUse reports whether a member has no reason to refuse the service that most members have accepted.
func (n *network) mayUse(m *person, s *service) bool {
	return s == n.current && !slices.Contains(n.former, m) && n.isHonestFor(m, s) && n.history(s).contains(n.homes[m].signed...)
}

// use runs a member's everyday command, and judges its result.
func (n *network) use(m *person, s *service, args ...string) result {
	honest, before := n.mayUse(m, s), n.history(s)
	var r result
	asMember := args[0] == "proposal" || args[0] == "status"
	if asMember {
		r = n.as(m, s, args...)
	} else {
		r = n.synod(n.homes[m].dir, s, args...)
	}
	if n.mustIf(honest, "a member's command accepts a service", r.err()) {
		n.judgeUse(m, s)
		n.witness(m, s, before)
		if asMember {
			n.homes[m].anchored = before.last().TxID.SeqNo
		}
	}
	return r
}

// visit has the host lead a member's command to a service, counted back from the newest.
type visit struct {
	Member, Service int
	Signs           bool // otherwise the command only reads
}

func (m visit) play(n *network) {
	s, member := n.service(m.Service), n.current.members[m.Member]
	if !s.isOpen() || slices.Contains(n.former, member) {
		return
	}
	if !m.Signs || !slices.Contains(s.members, member) {
		n.use(member, s, "member", "list")
		return
	}
	before := n.history(s).last()
	if n.use(member, s, "proposal", "create", "--action", "trigger_snapshot").err() == nil {
		n.homes[member].acted = before
	}
}
