//go:build e2e && linux

package year

import (
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"syscall"
)

// vote is a proposal, and the ballots that members will cast on it, each from its own machine.
type vote struct {
	id      string   // "" until it is proposed
	ballots []ballot // that are still to be cast
	// beforeCut is true if the power fails after the deciding ballot.
	beforeCut bool
}

type ballot struct {
	member                 *person
	against, decides, late bool
}

// action returns the command that proposes an action, without a vote. Each argument is NAME=VALUE.
func action(name string, args ...string) []string {
	command := []string{"proposal", "create", "--action", name}
	for _, arg := range args {
		command = append(command, "--arg", arg)
	}
	return command
}

// newVote lets the seed choose a bare majority, and its order. Each other member votes against, comes too late, or
// leaves for months. Most commands that propose also vote in favour, so nobody can be against before that.
func (w *world) newVote(proposerVotes bool) *vote {
	present, majority := w.shuffled(w.present()), len(w.voters())/2+1
	v := &vote{}
	for i, m := range present[:majority] {
		v.ballots = append(v.ballots, ballot{member: m, decides: i == majority-1})
	}
	first := 0
	if proposerVotes {
		first = 1
	}
	for _, m := range present[majority:] {
		mayLeave := len(w.present()) == len(w.voters()) && !w.episode.restored
		switch choice := w.random.IntN(5); {
		case choice == 0 && mayLeave:
			m.awayUntil = w.begun + 5 + w.random.IntN(8)
			w.log.Printf("%s is away until event %d", m.name, m.awayUntil)
		case choice <= 2:
			v.ballots = slices.Insert(v.ballots, first+w.random.IntN(majority-first), ballot{member: m, against: true})
		default:
			v.ballots = append(v.ballots, ballot{member: m, late: true})
		}
	}
	return v
}

// decide passes a proposal as soon as the service takes one. command proposes it.
func (w *world) decide(command ...string) { w.decideBefore(false, command) }

// decideLast is decide for the last vote of an event, which the next one may follow unseen.
func (w *world) decideLast(command ...string) {
	w.decideBefore(w.begun < len(w.plan) && w.plan[w.begun].when == unseen, command)
}

func (w *world) decideBefore(cut bool, command []string) {
	w.insist(func() error {
		w.awaitVoters()
		w.voteOn(command).beforeCut = cut
		return w.vote(command...)
	})
}

// awaitVoters waits until the service takes votes, and all new keys that are due have joined.
func (w *world) awaitVoters() {
	w.awaitClients()
	w.repair(func() error {
		if slices.ContainsFunc(w.members, func(m *person) bool { return w.isDue(m) && !m.keeperIsSetUp }) {
			return errors.New("a new key cannot join")
		}
		return nil
	})
}

// voteOn returns the unfinished vote on a command's proposal, or a new one.
func (w *world) voteOn(command []string) *vote {
	key := strings.Join(command, " ")
	if w.votes[key] == nil {
		w.votes[key] = w.newVote(command[0] != "proposal")
	}
	return w.votes[key]
}

// vote is one attempt of decide. After an error, the next call goes on with the same proposal, if that is still open.
// For a proposal that exists, command is "proposal vote ID".
func (w *world) vote(command ...string) (err error) {
	v := w.voteOn(command)
	switch {
	case command[1] == "vote":
		v.id = command[2]
	case v.id == "":
		v.id, err = w.propose(v.ballots[0].member, command)
		if err != nil {
			return err
		}
		if command[0] != "proposal" {
			v.ballots = v.ballots[1:]
		}
	}
	state, err := w.castBallots(v)
	if err != nil {
		return err
	}
	delete(w.votes, strings.Join(command, " "))
	if state != "Accepted" {
		return fmt.Errorf("proposal %s is %s", v.id, state)
	}
	w.decided++
	return nil
}

var proposalID = regexp.MustCompile(`proposal ([0-9a-f]{64})`)

func (w *world) propose(m *person, command []string) (id string, err error) {
	stdout, err := w.obey(m, append(slices.Clone(command), "--as", m.key, "--policy", trustFile)...)
	if err != nil && !isUndecided(err) {
		// The proposal and its first ballot may have arrived, and then stay open.
		m.undecidedRemoval = m.undecidedRemoval || command[1] == "remove" || command[1] == "replace"
		return "", err
	}
	// For a first member, the command also proposes to end its role in the ledger. The others never vote on that,
	// because the clients sign in with such a key.
	m.undecidedRemoval = m.undecidedRemoval || command[1] == "replace"
	found := proposalID.FindStringSubmatch(stdout)
	if found == nil {
		return "", fmt.Errorf("got %q, want the ID of a proposal", stdout)
	}
	return found[1], nil
}

// castBallots returns the state in which the ballots leave the proposal.
func (w *world) castBallots(v *vote) (state string, err error) {
	for ; len(v.ballots) > 0; v.ballots = v.ballots[1:] {
		b := v.ballots[0]
		// A terminal would show the proposal before it asks for the vote.
		state, err = stateIn(w.obey(b.member, "proposal", "show", v.id, "--policy", trustFile, "-o", "json"))
		if err != nil || state != "Open" {
			return state, err
		}
		if b.decides && v.beforeCut {
			w.signalKeepers(syscall.SIGSTOP) // until cutPower, so that no poll happens to come between
		}
		state, err = w.cast(v.id, b)
		if err != nil || state != "Accepted" {
			w.signalKeepers(syscall.SIGCONT)
		}
		if err != nil {
			return "", err
		}
		if state != "Open" {
			w.castLateBallots(v)
			break
		}
	}
	return state, nil
}

func (w *world) castLateBallots(v *vote) {
	for _, b := range v.ballots[1:] {
		if b.late && !v.beforeCut {
			_, _ = w.cast(v.id, b) // the service refuses it, and the member thinks no more of it
		}
	}
}

func (w *world) cast(id string, b ballot) (state string, err error) {
	stdout, err := w.obey(b.member, "proposal", "vote", id, fmt.Sprint("--against=", b.against), "--as", b.member.key, "--policy", trustFile, "-o", "json")
	if err == nil && !w.episode.restored {
		b.member.mayHaveSeenLoss = false
	}
	return stateIn(stdout, err)
}

// stateIn returns the state of the proposal that a command has printed.
func stateIn(stdout string, err error) (string, error) {
	if err != nil {
		return "", err
	}
	var proposal struct{ ProposalState string }
	err = json.Unmarshal([]byte(stdout), &proposal)
	return proposal.ProposalState, err
}
