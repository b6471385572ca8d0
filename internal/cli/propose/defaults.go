package propose

import (
	"context"
	"encoding/json"

	"synod/internal/member/appdiff"
	"synod/internal/script/jobs"
	"synod/internal/store/tables"
	"synod/internal/trust/evidence"
)

// recordDefaults is for a proposal that changes the defaults of tables. The new code knows the old ones only from the
// table's record, which is missing if nobody has written or called a job since they were deployed.
func (v *Votes) recordDefaults(ctx context.Context, body []byte) {
	proposed := applicationIn(body)
	if proposed == nil {
		return
	}
	unbegun, _ := jobs.UnbegunTables(ctx, v.client) // an application that cannot list its jobs cannot run them either
	if len(unbegun) == 0 {
		return
	}
	deployed, err := appdiff.FromService(ctx, v.client.Governance)
	// A step may rewrite rows, and so would prevent a rollback. So it is taken only where it is needed.
	if err == nil && appdiff.PlanMigration(ctx, deployed, proposed).ChangesDefaults() {
		err = jobs.BeginTables(ctx, v.client)
	}
	if err != nil {
		v.warn("the deployed tables may not have recorded their defaults: %v", err)
	}
}

// applicationIn returns the application that a proposal deploys, or nil. The service reports a malformed proposal.
func applicationIn(body []byte) (proposed *evidence.Application) {
	actions, _ := tables.ProposedActions(body)
	for _, action := range actions {
		if action.Name == "set_js_app" {
			var args map[string]json.RawMessage
			_ = json.Unmarshal(action.Args, &args) // other values have no bundle
			proposed, _ = appdiff.FromJSON(args["bundle"])
		}
	}
	return proposed
}
