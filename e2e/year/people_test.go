//go:build e2e && linux

package year

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"synod/e2e/year/observer"
	"synod/internal/lab/testkit"
)

const (
	trustFile = "trust.json"
	// peoplePause is the least time between two attempts of a person.
	peoplePause = 2 * time.Second
)

// episode is what has happened since the last check. It decides which steps the product may ask of people. They
// ignore any other request, so a service that needs them where we promise otherwise does not return.
type episode struct {
	began time.Time

	fewKeepers bool // no majority has run its keepers, so members approve a recovery
	restored   bool // the network continues from a backup
	upgrading  bool

	unscheduled bool // the restored network has no backups yet
	pausedUntil time.Time
	soundBackup string // the continuous backup at soundAt, before the store was damaged
	soundAt     time.Time
	obeyed      observer.Condition // the last one that has made the operator delete a backup
	actedAt     time.Time          // when people last looked
}

// readyForReboot returns nil if nothing of the episode is left, and the server promises a reboot without people.
func (w *world) readyForReboot() error {
	s := w.observer.Status()
	if len(s.Nodes) != nodeCount || s.At.Before(w.episode.pausedUntil) {
		return errors.New("a node is missing or paused")
	}
	if slices.ContainsFunc(w.members, func(m *person) bool { return m.approval != nil }) {
		return errors.New("a member's approval has not ended")
	}
	if w.oldRelease != "" && w.episode.upgrading {
		return errors.New("the upgrade has not ended")
	}
	if w.episode.restored {
		w.sealed = s.Reboot.Outcome == "SealedResume" // the restore may have undone that vote
	}
	want := "Keepers"
	if w.sealed {
		want = "SealedResume"
	}
	if s.Reboot.Outcome != want {
		return fmt.Errorf("the outcome of a reboot is %q, want %s", s.Reboot.Outcome, want)
	}
	for _, m := range w.members {
		if w.isDue(m) && (!m.keeperIsSetUp || !keeperReady(s, m)) {
			return fmt.Errorf("the keeper of %s is not ready: %+v", m.name, s.Reboot.Members)
		}
	}
	return nil
}

func keeperReady(s observer.Status, m *person) bool {
	return slices.ContainsFunc(s.Reboot.Members, func(o observer.Member) bool { return o.ID == m.id && o.KeeperReady })
}

// peopleAct takes the next step that the product asks for, if the episode justifies it. A step that fails is in
// the log, and is repeated while the product asks for it.
func (w *world) peopleAct() {
	w.judgeApprovals()
	s, e := w.observer.Status(), &w.episode
	if s.Err != nil || s.At.Sub(e.actedAt) < peoplePause {
		return
	}
	waiting := s.Condition("WaitingForMembers")
	var err error
	switch {
	case waiting.Reason == "ReleaseApproval" && e.upgrading:
		err = w.approveRelease()
	case s.Waiting.People && e.restored:
		err = w.approveRestore(s)
	case s.Waiting.People && e.fewKeepers:
		w.beginApprovals(s)
	case waiting.Reason == "OperatorApproval" && e.restored:
		err = w.replaceOperator(waiting.Message)
		// If each approval has ended before the opening, nobody has signed yet, and the refusal says so.
		if printed(fmt.Sprint(err), "trust sign") != nil {
			err = w.allSign()
		}
	case s.Condition("Available").Status == "True":
		w.noteUpgrade(s)
		err = errors.Join(w.finishRestore(s), w.newKeysJoin())
	}
	if err != nil {
		w.log.Print("people will try again")
	}
	e.actedAt = time.Now()
}

func (w *world) approveRelease() error {
	list, err := w.try(w.present()[0], "proposal", "list", "--state", "open", "--policy", trustFile)
	for _, open := range regexp.MustCompile(`(?m)^([0-9a-f]+) +Open`).FindAllStringSubmatch(list, -1) {
		err = w.vote("proposal", "vote", open[1])
	}
	return err
}

// approveCommand returns the command that the status prints for a member, or nil if it does not wait for that one.
func approveCommand(s observer.Status, m *person) []string {
	if !slices.ContainsFunc(s.Waiting.Members, func(o observer.Member) bool { return o.ID == m.id }) {
		return nil
	}
	return append(printed(strings.ReplaceAll(s.Waiting.Command, "MEMBER", m.key), ".*"), "--policy", trustFile)
}

// approval is a member's one command in a recovery with too few keepers. It runs while the year goes on.
type approval struct {
	*run
	event     int // during which it began
	candidate string
}

// beginApprovals has members run the printed command. Nobody runs it twice for a recovery, so a recovery that needs
// more does not return.
func (w *world) beginApprovals(s observer.Status) {
	for _, m := range w.shuffled(w.present()) {
		command := approveCommand(s, m)
		if command == nil || m.approval != nil || strings.Contains(m.approved, s.Waiting.Candidate) {
			continue
		}
		m.approval = &approval{run: w.begin(w.t.Context(), m, *binFlag, command...), event: w.begun, candidate: s.Waiting.Candidate}
	}
}

// judgeApprovals wants each approval that has ended to have succeeded, without a warning.
func (w *world) judgeApprovals() {
	for _, m := range w.members {
		a := m.approval
		if a == nil || !hasEnded(a.cmd) {
			continue
		}
		m.approval = nil
		stdout, err := w.finish(a.run)
		switch {
		case err != nil && a.event < w.begun && !askedFlag.MatchString(err.Error()):
			continue // a further fault has hit the command
		case err != nil:
			w.require(needlessAction, fmt.Errorf("one command is not enough for a recovery: %w", err))
		case warns(a.stderr.String()) && !m.undecidedRemoval:
			w.require(needlessAction, fmt.Errorf("no removal was undecided, but the approval of %s warns:\n%s", m.name, &a.stderr))
		}
		m.approved += a.candidate + " " + stdout // that names the last key, if the recovery has begun again
		m.undecidedRemoval = false
	}
}

// expiryWarning is true, and no fault: the certificates of this test last only minutes.
var expiryWarning = regexp.MustCompile(`warning: [^:]*certificate expires on`)

func warns(stderr string) bool {
	return strings.Contains(expiryWarning.ReplaceAllString(stderr, ""), "warning:")
}

func (w *world) abortApproval(m *person) {
	if m.approval == nil {
		return
	}
	w.signal(m.approval.cmd.Process.Pid, syscall.SIGKILL)
	_, _ = w.finish(m.approval.run) // the log has the result
	m.approval = nil
}

// approveRestore has members run the printed command, and accept the loss as its refusal says.
func (w *world) approveRestore(s observer.Status) (err error) {
	for _, m := range w.voters() {
		command := approveCommand(s, m)
		if command != nil {
			_, refusal := w.obey(m, append(command, "--no-wait", "--timeout", "30s")...)
			err = errors.Join(err, refusal)
		}
	}
	return err
}

func (w *world) hostCertificate() string { return filepath.Join(w.data, "operator", "cert.pem") }

func (w *world) replaceOperator(message string) error {
	message = strings.NewReplacer("CERTIFICATE", w.hostCertificate(), "'", "").Replace(message)
	for _, pattern := range []string{`member remove \w+`, `member add [^)]+`} {
		command := printed(message, pattern)
		if command == nil {
			continue
		}
		if err := w.vote(command...); err != nil {
			return err
		}
	}
	return nil
}

func (w *world) allSign() (err error) {
	for _, m := range w.voters() {
		err = errors.Join(err, w.sign(m))
	}
	return err
}

func (w *world) sign(m *person) error {
	_, err := w.obey(m, "trust", "sign", "--as", m.key, "--policy", trustFile)
	return err
}

// noteUpgrade forgets the last release once its last node has gone.
func (w *world) noteUpgrade(s observer.Status) {
	if !slices.ContainsFunc(s.Nodes, func(n observer.Node) bool { return n.Release == w.oldRelease }) {
		w.oldRelease = ""
	}
}

// finishRestore sets the schedule again, and does what clients and keepers ask of their owners.
func (w *world) finishRestore(s observer.Status) (err error) {
	if !w.episode.restored {
		return nil
	}
	if w.episode.unscheduled {
		_, err = w.try(w.operator, scheduleBackups...)
		w.episode.unscheduled = err != nil
	}
	for _, c := range w.clients {
		refusal := w.observer.ClientWrites("http://"+c.address, time.Time{})
		command := printed(fmt.Sprint(refusal, c.lastWords), `monitor accept --state \S+\.json`)
		if command != nil {
			c.lastWords = ""
			w.kill(&c.process)
			_, refusal = w.obey(c.person, append(command, "--policy", trustFile)...)
			err = errors.Join(err, refusal)
			w.startClient(c)
		}
	}
	for _, m := range w.members {
		if m.keeperIsSetUp && !keeperReady(s, m) {
			err = errors.Join(err, w.answerKeeper(m))
		}
	}
	return err
}

var (
	keeperCall   = regexp.MustCompile(`.*synod keeper (accept|setup).*`)
	newDirectory = regexp.MustCompile(`setup with (a new trust file and )?a new --dir|pass a new`)
)

// answerKeeper does what a keeper has last asked of its member.
func (w *world) answerKeeper(m *person) error {
	calls := keeperCall.FindAllString(w.lastOutput(m.keeperDir()), -1)
	if calls == nil {
		return nil
	}
	advice := calls[len(calls)-1]
	if printed(advice, "keeper accept") != nil {
		_, err := w.obey(m, "keeper", "accept", "--dir", m.keeperDir())
		if printed(fmt.Sprint(err), "keeper setup") == nil {
			return err
		}
		advice = err.Error()
	}
	if printed(advice, "trust sign") != nil {
		if err := w.sign(m); err != nil {
			return err
		}
	}
	if !newDirectory.MatchString(advice) {
		err := w.setUpKeeper(m)
		if !newDirectory.MatchString(fmt.Sprint(err)) {
			return err
		}
	}
	w.kill(&m.keeper)
	testkit.NoError(w.t, os.RemoveAll(filepath.Join(m.dir, m.keeperDir())))
	m.keeperIsSetUp = false
	w.actions[forLoss]++ // the set-up then looks like that of a new key
	return w.setUpKeeper(m)
}
