package propdiff

import (
	"context"
	"fmt"

	"synod/internal/script/needs"
	"synod/internal/store/tables"
)

// NodeWarnings says what follows from the nodes that a proposal allows in a running service.
func NodeWarnings(ctx context.Context, read Reader, body []byte) []string {
	return append(hostWarningsAt(ctx, read, body), releaseWarnings(ctx, read, body)...)
}

// releaseWarnings names each release that is too old for the deployed application. A server of this release proposes
// none, but one that was rolled back does.
func releaseWarnings(ctx context.Context, read Reader, body []byte) (all []string) {
	actions, _ := tables.ProposedActions(body) // an unreadable proposal has none
	for _, a := range actions {
		if a.Name != "approve_release" {
			continue
		}
		name, _ := argumentsOf(a)["release"].(string)
		if !needs.LackingAny(name) {
			continue
		}
		list, err := needs.Deployed(ctx, read)
		switch {
		case err != nil:
			all = append(all, fmt.Sprintf("The release %s may be too old for the application, whose needs could not be read.", shown(name, nil)))
		case list.IsLackedBy(name):
			all = append(all, fmt.Sprintf("Nodes of the release %s would fail requests: %s. "+
				"First go back to an earlier application with synod app rollback.", shown(name, nil), list))
		}
	}
	return all
}
