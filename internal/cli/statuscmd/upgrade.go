package statuscmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"synod/internal/cli/command"
	"synod/internal/consortium/todo"
	"synod/internal/member/ask"
	"synod/internal/member/state"
	"synod/internal/member/upgrades"
	"synod/internal/store/founding"
	"synod/internal/store/tables"
)

// versionsTimeout is short, because members often reach only a load balancer.
const versionsTimeout = 2 * time.Second

// readUpgradeSteps comes after the nodes and the seats.
func (s *survey) readUpgradeSteps(ctx context.Context) error {
	if s.report.State != string(tables.ServiceOpen) {
		return nil
	}
	policy, err := s.conn.ReadPolicy()
	if err != nil {
		return err
	}
	service := upgrades.Service{Read: s.client.Governance, HasFounding: s.hasFounding, HasTrustFile: command.IsTrustFile(policy)}
	service.FirstConstitution = func(ctx context.Context) string { return ask.FirstConstitution(ctx, s.client) }
	if s.report.Seats != nil {
		service.Seats = len(s.report.Seats.List)
		for _, seat := range s.report.Seats.List {
			if seat.NodeStatus != tables.NodeTrusted {
				service.EmptySeats++
			}
		}
	}
	var versionsErr error
	service.Versions, versionsErr = s.readVersions(ctx)
	s.report.UpgradeSteps, err = service.Steps(ctx)
	return errors.Join(err, versionsErr)
}

func (s *survey) readVersions(ctx context.Context) (versions []string, err error) {
	ctx, cancel := context.WithTimeout(ctx, versionsTimeout)
	defer cancel()
	var unknown []string
	for _, n := range command.ServingNodes(ctx, s.client) {
		isThis := func(id string) bool { return strings.HasSuffix(n.Name, command.ShortID(id)) }
		switch {
		case upgrades.IsKnown(n.Version):
			versions = append(versions, n.Version)
		case s.report.Nodes != nil && slices.ContainsFunc(s.report.Nodes.Silent, isThis): // the report names it already
		default:
			unknown = append(unknown, n.Name)
		}
	}
	if len(unknown) > 0 {
		err = fmt.Errorf("cannot learn the release of %s", strings.Join(unknown, ", "))
	}
	return versions, err
}

func (s *survey) hasFounding(ctx context.Context) (bool, error) {
	var answer founding.Answer
	_, err := s.client.Get(ctx, state.FoundingPath, &answer)
	return answer.Current != nil, err
}

// upgradeLines leaves out a step that is among the user's tasks.
func (r *report) upgradeLines() []string {
	if len(r.UpgradeSteps) == 0 {
		return nil
	}
	offersRules := slices.ContainsFunc(r.Waiting, func(t task) bool { return t.Kind == todo.KindRules })
	var lines []string
	for _, step := range r.UpgradeSteps {
		if step.ID != upgrades.Rules || !offersRules {
			lines = append(lines, "  "+step.Text)
		}
	}
	if lines == nil {
		return []string{"", upgrades.Unseen}
	}
	return slices.Concat([]string{"", "Upgrade steps:"}, lines, []string{"  " + upgrades.Unseen})
}
