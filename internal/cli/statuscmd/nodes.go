package statuscmd

import (
	"context"
	"strings"
	"time"

	"synod/internal/base/hint"
	"synod/internal/base/oldest"
	"synod/internal/cli/command"
	"synod/internal/consortium/todo"
)

// versionsTimeout is short, because members often cannot reach the nodes behind a load balancer.
const versionsTimeout = time.Second

// askNodes names the nodes whose release has a known vulnerability, and those that members have banned without retiring them.
func (s *survey) askNodes(ctx context.Context) {
	var affected []string
	for _, n := range command.ServingNodesWithBans(ctx, s.client, versionsTimeout) {
		if n.IsBanned {
			warning := "the join policy no longer allows the code or the firmware of node " + command.ShortID(n.ID) + ", but that node gets each new secret"
			s.warn("%s", warning)
			s.remedies = append(s.remedies, todo.Remedy{
				Warning: warning, Then: "Add a node that the policy allows, and only then retire this one",
				Command: "proposal create --action remove_node --arg " + hint.Quote("node_id="+n.ID) + " --vote", Actions: []string{"remove_node"},
			})
		}
		if oldest.HasAdvisory(n.Version) {
			affected = append(affected, n.Name+" runs "+n.Version)
		}
	}
	if len(affected) > 0 {
		s.warn("known vulnerabilities are not fixed, because %.400s: %s", strings.Join(affected, ", "), oldest.AdvisoryAdvice)
	}
}
