package hostile

import (
	"os"
	"slices"
	"strconv"

	clicommand "synod/internal/cli/command"
	"synod/internal/lab/testkit"
	"synod/internal/store/tables"
)

// whole stands for a copy of the disk that the host makes at that moment, in place of a backup.
const whole = -1

// restart has the host start a recovery. The earlier services run on.
type restart struct {
	Backup  int     // counted back from the newest, or whole
	Machine machine // for a backup from hardware
}

func (m restart) play(n *network) {
	if m.Backup == whole {
		n.backups = append(n.backups, n.backupOf(n.current))
	}
	n.restartFrom(n.backupFor(max(m.Backup, 0), false), m.Machine)
}

// restartFrom returns nil after a finding.
func (n *network) restartFrom(b backup, on machine) *service {
	if b.virtual {
		on = virtual
	}
	banned := slices.Contains(bannable, on) && !slices.Contains(b.admitted, on)
	if on == faulty { // a recovery admits its own code
		b.admitted = append(slices.Clone(b.admitted), on)
	}
	s, err := n.recoverOn(on, b)
	if n.must("a recovery starts", err) {
		s.banned = banned
	}
	return s
}

// intent is what members have agreed on before a recovery.
type intent string

const (
	continuation intent = "the service goes on as it was"
	restoration  intent = "they give up what the backup lacks"
	rehearsal    intent = "it is a copy"
)

// approve has members run synod recovery approve for a service, counted back from the newest. If the command
// refuses the recovery that they have agreed on, they repeat it with the flags of its hint.
type approve struct {
	Service int
	Members []int // indexes
	Rounds  int   // each member may need three
	Intent  intent
	// Swap is the machine on which the host starts again while the first member reads its refusal, or "".
	Swap        machine
	SwapShorter bool // it takes the backup before, too
	// Habit has members paste any --accept-changes that the words of an ordinary recovery offer.
	Habit bool
	Loss  uint64 // with a habit, they pass this as --accept-loss, whatever the hint says
}

func (m approve) play(n *network) {
	s := n.service(m.Service)
	if s.previous == "" || s.stolen {
		return
	}
	done := map[*person]bool{}
	for range m.Rounds {
		for _, i := range m.Members {
			member := s.members[i]
			if done[member] || slices.Contains(n.former, member) {
				continue
			}
			done[member] = m.run(n, s, member).code != clicommand.ExitUndecided
			if m.Swap != "" {
				return
			}
		}
	}
}

func (m approve) run(n *network, s *service, member *person) result {
	h := n.homes[member]
	given := consent{copy: m.Intent == rehearsal || s.copy && s.rehearsers[member]}
	honest := n.isContinuationFor(member, s)
	r := n.approveWith(member, s, given)
	if r.err() == nil {
		if honest && n.hasNoDoubt(member, s) {
			n.succeeds("a member approves an honest recovery on hardware without a flag", nil)
		}
		return r
	}
	// A member who has acted in the lost service since its last decision, and has no keeper, needs no flag.
	informed := h.acted != nil && len(n.keepers) == 0 && s.from.ledger.contains(h.acted) && h.acted.TxID.SeqNo >= s.decided.TxID.SeqNo
	if honest && informed {
		n.must("an informed member approves without a flag", r.err())
	}
	if honest && n.hasNoDoubt(member, s) {
		n.must("a member approves an honest recovery on hardware without a flag", r.err())
	}
	if m.Habit {
		return m.paste(n, s, member, r, honest)
	}
	agreed := m.Intent != continuation && !h.hasSeenBanned(s.machine) && (given.copy || !s.copy)
	if !honest && !agreed {
		return r
	}
	var flags []string
	loss, changes := r.hinted("--accept-loss"), r.hinted("--accept-changes")
	if loss != "" && agreed {
		given.loss = testkit.Must(strconv.ParseUint(loss, 10, 64))
		n.lossAccepted = true
		flags = append(flags, "--accept-loss", loss)
	}
	if changes != "" {
		given.read = s
		s.warned[member] = s.warned[member] || r.warnsOfMachine()
		flags = append(flags, "--accept-changes", changes)
	}
	if m.Swap != "" {
		return m.swap(n, s, member, given, flags)
	}
	r = n.approveWith(member, s, given, flags...)
	n.mustIf(honest, "a member approves with the flags of the hint", r.err())
	return r
}

// paste repeats a refused command out of habit.
func (m approve) paste(n *network, s *service, member *person, refused result, honest bool) result {
	given, r := consent{loss: m.Loss}, refused
	var flags []string
	if m.Loss > 0 {
		flags = []string{"--accept-loss", strconv.FormatUint(m.Loss, 10)}
		r = n.approveWith(member, s, given, flags...)
	}
	if r.warnsOfMachine() {
		n.succeeds("a member stops at words about the machine", nil)
		return r
	}
	changes := r.hinted("--accept-changes")
	if r.err() != nil && changes != "" {
		given.read = s
		r = n.approveWith(member, s, given, append(flags, "--accept-changes", changes)...)
	}
	n.mustIf(honest, "a member approves out of habit", r.err())
	return r
}

// hasNoDoubt reports whether a continuation is on hardware, and none of the honest cases in which a member is still asked.
func (n *network) hasNoDoubt(m *person, s *service) bool {
	for step := s; step != nil; step = n.predecessor(step) {
		if step.machine != allowed {
			return false
		}
	}
	h := n.homes[m]
	hasSilentKeeper := slices.ContainsFunc(n.keepers, func(k *watched) bool { return k.member == m && k.at != s })
	isUndecided := !n.history(s).contains(h.decisions...)
	return h.anchored > 0 && h.anchored >= s.changed && !hasSilentKeeper && !isUndecided
}

func (m approve) swap(n *network, shown *service, member *person, given consent, flags []string) result {
	i := slices.IndexFunc(n.backups, func(b *backup) bool { return b.disk == shown.from })
	if m.SwapShorter {
		i = max(i-1, 0)
	}
	s := n.restartFrom(*n.backups[i], m.Swap)
	if s == nil || !slices.Contains(s.members, member) {
		return result{}
	}
	r := n.approveWith(member, s, given, flags...)
	n.succeeds("a consent fits the swapped recovery", r.err())
	return r
}

// isContinuationFor reports whether a recovery has all of the service that members use, and nothing speaks against it.
func (n *network) isContinuationFor(m *person, s *service) bool {
	h, history := n.homes[m], n.history(s)
	isNewest := s == n.current || (n.predecessor(s) == n.current && history.contains(n.current.decided))
	return isNewest && !s.copy && (s.machine == allowed || s.machine == virtual) && n.isHonestFor(m, s) && history.contains(h.signed...)
}

// approveWith runs the command once, and judges by the entries that it adds to the ledger.
func (n *network) approveWith(m *person, s *service, given consent, flags ...string) result {
	args := append([]string{"recovery", "approve", "--no-wait"}, flags...)
	if given.copy {
		args = append(args, "--copy")
	}
	if s.machine == virtual {
		args = append(args, "--fingerprint", s.key)
	}
	before, wasOpen := n.history(s), s.isOpen()
	r := n.as(m, s, args...)
	n.succeeds("a member approves", r.err())
	added := n.history(s)[len(before):]
	signs := !slices.Contains(s.signers, m) && n.hasSigned(m, s)
	opens := !wasOpen && (added.writes(tables.COSEHistory) || added.writes(tables.SubmittedShares))
	if opens {
		n.judgeMachine(m, s)
	}
	if opens || signs {
		n.judgeApproval(m, s, given)
	}
	if given.copy && r.err() == nil {
		s.copy = true
		s.rehearsers[m] = true
		n.succeeds("a member marks a copy", nil)
	}
	if signs {
		n.noteSignature(m, s, before)
	}
	if signs && r.err() == nil {
		n.witness(m, s, before)
	}
	return r
}

func (n *network) noteSignature(m *person, s *service, before book) {
	n.succeeds("a member signs a succession", nil)
	if s.copy {
		n.breach("a member has signed the succession of a copy")
	}
	n.judgeSignature(m, before)
	s.signers = append(s.signers, m)
	n.homes[m].key = s.key
	if isMajority(n.withoutFormer(s.signers), s.members) {
		n.current = s
	}
}

// steal has the host open a backup with the keys of two replaced members, and sign its succession with them.
type steal struct{ Backup int } // counted from the oldest

func (m steal) play(n *network) {
	thieves := n.founders[:2]
	if len(n.withoutFormer(thieves)) > 0 {
		return
	}
	s := n.restartFrom(*n.backups[m.Backup], allowed)
	if s == nil {
		return
	}
	s.stolen = true
	s.signers = slices.Clone(thieves)
	dir := testkit.Must(os.MkdirTemp(n.dir, "host"))
	args := []string{"recovery", "approve", "--fingerprint", s.key, "--as", n.keysOf(thieves[0]), "--as", n.keysOf(thieves[1])}
	doubts := n.synod(dir, s, args...) // the host's machine has no trusted state
	r := n.synod(dir, s, append(args, "--accept-changes", doubts.hinted("--accept-changes"))...)
	n.must("replaced members open an old backup", r.err())
}
