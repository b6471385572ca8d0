package appcmd

import (
	"context"
	"encoding/json"
	"io"

	"synod/internal/cli/command"
	"synod/internal/member/appdiff"
	"synod/internal/script/bundle"
	"synod/internal/script/db"
	"synod/internal/trust/evidence"
)

// showMigration says what a bundle does to the tables and jobs of the deployed application, which is nil if it
// is not known. It returns the tables whose rows the bundle could not read; see appdiff.Migration.Unreadable.
func showMigration(ctx context.Context, env *command.Env, deployed *evidence.Application, bundleJSON []byte) string {
	var b bundle.Bundle
	var proposed *evidence.Application
	err := json.Unmarshal(bundleJSON, &b) // not Parse, because a rollback must stay possible
	if err == nil {
		proposed, err = appdiff.FromBundle(&b)
	}
	switch {
	case err != nil:
		command.Warn(env, "the bundle cannot be described, so it is not known what happens to tables and jobs: %s", err)
	case deployed != nil:
		migration := appdiff.PlanMigration(ctx, deployed, proposed)
		_, _ = io.WriteString(env.Stderr, migration.Text())
		return migration.Unreadable()
	case proposed.Modules[db.Module] != "":
		_, _ = io.WriteString(env.Stderr, "note: the tables were not compared with those of the deployed application; synod app diff does that\n")
	}
	return ""
}
