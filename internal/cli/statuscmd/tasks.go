package statuscmd

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"

	"synod"
	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/cli/contexts"
	"synod/internal/cli/notecmd"
	"synod/internal/cli/recoverycmd"
	"synod/internal/consortium/notes"
	"synod/internal/consortium/signing"
	"synod/internal/consortium/tally"
	"synod/internal/consortium/todo"
	"synod/internal/crypto/trusted"
	"synod/internal/member/candidate"
	"synod/internal/member/keeper"
	"synod/internal/member/propdiff"
	"synod/internal/store/tables"
)

// The values of person.Status, besides "" for one that is not known.
const (
	active   = "active"
	inactive = "not active yet"
	stranger = "not a member"
)

// person is one of the user's keys.
type person struct {
	Name   string         `json:"name"` // as --as takes it
	ID     synod.MemberID `json:"member_id"`
	Status string         `json:"status,omitempty"`

	key     string           // its fingerprint
	records *signing.Records // nil if this machine keeps none

	isRecordBehind bool // as in todo.Member
}

// task is something that waits for one of the user's keys.
type task struct {
	Kind     todo.Kind `json:"kind"`
	Member   string    `json:"member"`
	Proposal string    `json:"proposal_id,omitempty"`
	Text     string    `json:"text"`
	Command  string    `json:"command"`

	covers []string // as in todo.Task
}

func (s *survey) readKeys() {
	if len(s.as) == 0 {
		s.note(aboutTasks, errors.New("no member is named: pass --as, or add your key to a context"))
	}
	for _, name := range s.as {
		key, err := s.env.Keys().Open(name)
		if err != nil {
			s.note(aboutTasks, err)
			continue
		}
		if s.env.KeyPath(contexts.KeyName(name)) == name {
			name = contexts.KeyName(name)
		}
		if s.own == nil {
			s.own = key.Certificate
			s.isLocked = !key.IsInTheClear()
		}
		s.report.You = append(s.report.You, person{Name: name, ID: key.ID(), key: trusted.Fingerprint(key.Certificate)})
	}
}

// addTasks fills the report from all that the survey has found.
func (s *survey) addTasks() {
	s.known.Keepers = s.report.Keepers
	s.known.Remedies = s.remedies
	s.known.Members = nil
	for _, who := range s.report.You {
		s.known.Members = append(s.known.Members, todo.Member{ID: who.ID, Key: who.key, Records: who.records, IsRecordBehind: who.isRecordBehind})
	}
	for _, t := range todo.List(s.known) {
		for _, who := range s.report.You {
			if !slices.Contains(t.Members, who.ID) {
				continue
			}
			s.report.Waiting = append(s.report.Waiting, task{Kind: t.Kind, Member: who.Name, Proposal: t.Proposal, Text: t.Text, Command: s.commandOf(t, who), covers: t.Covers})
			if t.Kind == todo.KindRules || t.Kind == todo.KindRemoval || t.Kind == todo.KindRemedy || t.Kind == todo.KindSealing { // one proposal is enough
				break
			}
		}
	}
}

// commandOf completes a task's command, so that it reaches the same service as this one.
func (s *survey) commandOf(t todo.Task, who person) string {
	if t.Kind == todo.KindKeeper || t.Kind == todo.KindSilentKeeper { // its directory names the member and the service
		return "synod " + t.Command
	}
	words := []string{"synod", t.Command}
	given := map[string]string{}
	for _, flag := range serviceFlags {
		if s.cmd.Flags().Changed(flag) {
			given[flag] = s.cmd.Flag(flag).Value.String()
		}
	}
	if t.URL != "" {
		given["url"] = t.URL
	}
	if t.URL != "" && s.env.Context() != nil { // a context applies to another address only if it is named
		given["context"] = s.env.Context().Name
	}
	if t.TakesKey() {
		words = append(words, "--as", hint.Quote(who.Name))
	}
	for _, flag := range serviceFlags {
		value, ok := given[flag]
		if ok {
			words = append(words, "--"+flag, hint.Quote(value))
		}
	}
	return strings.Join(words, " ")
}

var serviceFlags = []string{"context", "url", "service-cert", "policy"}

// readTasks reads what the list of tasks needs of a verified service.
func (s *survey) readTasks(ctx context.Context) {
	if len(s.report.You) == 0 {
		return
	}
	electorate, err := tally.ReadElectorate(ctx, s.client.Governance)
	if err != nil {
		s.note(aboutTasks, err)
		return
	}
	s.setStatuses(electorate.Members)
	s.known, err = todo.Read(ctx, s.client.Governance, electorate)
	s.note(aboutTasks, err)
	s.describeProposals(ctx)
	switch {
	case s.known.IsRecovering():
		s.note(aboutTasks, s.readRecovery(ctx, s.client))
	case s.known.Status == tables.ServiceOpen:
		s.note(aboutTasks, s.checkRecords(ctx))
		s.saveAnchor(ctx)
	}
}

func (s *survey) setStatuses(members []tally.Member) {
	for i := range s.report.You {
		who := &s.report.You[i]
		at := slices.IndexFunc(members, func(m tally.Member) bool { return m.ID == who.ID })
		switch {
		case at < 0:
			who.Status = stranger
		case members[at].Active:
			who.Status = active
		default:
			who.Status = inactive
		}
	}
}

// describeProposals gives the open proposals their titles, and checks their sources.
func (s *survey) describeProposals(ctx context.Context) {
	described := propdiff.DescribedIn(s.known.Electorate.Constitution)
	names := map[string]string{}
	for id, name := range s.known.Electorate.Names() {
		names[string(id)] = name
	}
	for i, p := range s.known.Proposals {
		s.known.Proposals[i].Title = described.TitleAt(ctx, s.client.Governance, p.Body, names)
		s.note("the source of proposal "+command.ShortID(p.ID), s.checkSource(ctx, p.ID, p.Body))
	}
}

// checkSource also warns those who have voted already.
func (s *survey) checkSource(ctx context.Context, id string, body []byte) error {
	if !notecmd.Deploys(body) {
		return nil
	}
	summary, err := notecmd.Read(ctx, s.client, id, body)
	if err == nil && summary.Source == notes.Differs {
		s.warn("the source of proposal %[1]s DIFFERS: a member's checkout does not build to its application. See synod proposal show %[1]s", command.ShortID(id))
	}
	return err
}

func (s *survey) readRecovery(ctx context.Context, node *client.Client) error {
	r, err := node.Recovery(ctx)
	if synod.HasStatus(err, http.StatusNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	// Without the other offers, the advice could be for a shorter one.
	longer, err := recoverycmd.LongerOffer(ctx, node, r)
	if err != nil {
		return err
	}
	s.known.Recovery = &todo.Recovery{Progress: candidate.ProgressOf(r), Unverified: s.report.Health == unverified, Longer: longer}
	keepers, _ := keeper.Status(ctx, node) // without their reports, people are asked
	s.known.Recovery.ByKeepers = keepers != nil && keepers.Enough
	if s.known.Recovery.ByKeepers && s.known.Recovery.Status != tables.ServiceOpen {
		s.warn("the node says that enough keepers are recovering the service. If the service stays closed, see synod keeper status")
	}
	s.report.Recovery, err = candidate.WaitsFor(ctx, node, r)
	return err
}
