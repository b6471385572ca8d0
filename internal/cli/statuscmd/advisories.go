package statuscmd

import (
	"context"
	"strings"
	"time"

	"synod/internal/base/oldest"
	"synod/internal/cli/command"
)

// versionsTimeout is short, because members often cannot reach the nodes behind a load balancer.
const versionsTimeout = time.Second

// warnOfAdvisories names the nodes whose release has a known vulnerability.
func (s *survey) warnOfAdvisories(ctx context.Context) {
	var affected []string
	for _, n := range command.ServingNodes(ctx, s.client, versionsTimeout) {
		if oldest.HasAdvisory(n.Version) {
			affected = append(affected, n.Name+" runs "+n.Version)
		}
	}
	if len(affected) > 0 {
		s.warn("known vulnerabilities are not fixed, because %.400s: %s", strings.Join(affected, ", "), oldest.AdvisoryAdvice)
	}
}
