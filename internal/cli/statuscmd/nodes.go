package statuscmd

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"synod/internal/base/hint"
	"synod/internal/base/oldest"
	"synod/internal/cli/command"
	"synod/internal/consortium/todo"
	"synod/internal/script/needs"
)

// versionsTimeout is short, because members often cannot reach the nodes behind a load balancer.
const versionsTimeout = time.Second

// askNodes names the nodes whose release has a known vulnerability, and those that members have banned without retiring them.
func (s *survey) askNodes(ctx context.Context) {
	var affected []string
	serving := command.ServingNodesWithBans(ctx, s.client, versionsTimeout)
	s.read(ctx, "the application's needs", func(ctx context.Context) error { return s.checkNeeds(ctx, serving) })
	for _, n := range serving {
		if n.IsBanned {
			warning := "the join policy no longer allows the code or the firmware of node " + command.ShortID(n.ID) + ", but that node gets each new secret"
			s.warn("%s", warning)
			s.remedies = append(s.remedies, todo.Remedy{
				Warning: warning, Then: "Add a node that the policy allows, and only then retire this one",
				Command: "proposal create --action remove_node --arg " + hint.Quote("node_id="+n.ID) + " --vote", Actions: []string{"remove_node"},
			})
		}
		if oldest.HasAdvisory(n.Version) {
			affected = append(affected, n.String())
		}
	}
	s.known.HasOldNodes = len(affected) > 0
	if s.known.HasOldNodes {
		s.warn("known vulnerabilities are not fixed, because %.400s: %s", strings.Join(affected, ", "), oldest.AdvisoryAdvice)
	}
}

// checkNeeds corrects the health if some nodes cannot run the application, as after a step back to an earlier release.
func (s *survey) checkNeeds(ctx context.Context, serving []command.ServingNode) error {
	if !slices.ContainsFunc(serving, func(n command.ServingNode) bool { return needs.LackingAny(n.Version) }) {
		return nil
	}
	list, err := needs.Deployed(ctx, s.client.Governance)
	if err != nil {
		s.report.doubtHealth("some nodes may be too old for the application")
		return err
	}
	lacking := command.NodesLacking(serving, list)
	if len(lacking) == 0 {
		return nil
	}
	s.warn("%s. But %.400s. Upgrade the nodes, or go back to an earlier application with synod app rollback", list, strings.Join(lacking, ", "))
	if s.report.Health == healthy {
		s.report.Health = degraded
		s.report.Reason = fmt.Sprintf("the service is open, but %d of its nodes are too old for the application, and fail its requests", len(lacking))
	}
	return nil
}
