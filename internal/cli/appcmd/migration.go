package appcmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/member/appdiff"
	"synod/internal/script/bundle"
	"synod/internal/script/db"
	"synod/internal/script/jobs"
	"synod/internal/trust/evidence"
)

// showMigration says what a bundle does to the tables and jobs of the deployed application, which is nil if it
// is not known. It returns an error if that needs the developer's confirmation.
func showMigration(ctx context.Context, n *command.Conn, deployed *evidence.Application, bundleJSON []byte) error {
	env := n.Env()
	proposed, err := applicationOf(bundleJSON)
	if err != nil {
		command.Warn(env, "the bundle cannot be described, so it is not known what happens to tables and jobs: %s", err)
		return notCompared()
	}
	if deployed == nil && proposed.Modules[db.Module] != "" {
		return notCompared()
	}
	if deployed == nil {
		return nil
	}
	migration := appdiff.PlanMigration(ctx, deployed, proposed)
	_, _ = io.WriteString(env.Stderr, migration.Text())
	if migration.UpgradesDefaults() {
		err = recordDefaults(ctx, n)
	}
	if err != nil {
		command.Warn(env, "the deployed tables may not have recorded their defaults: %s", err)
		return hint.Add(errors.New("old rows could lose their defaults in the upgrade; nothing was proposed"), "run synod app jobs, and deploy again")
	}
	unreadable := migration.Unreadable()
	if unreadable != "" {
		return hint.Add(fmt.Errorf("the new code could not read the stored rows of %s; nothing was proposed", unreadable),
			"keep the old defaults, add the missing upgrade, or copy the rows to a new table with the new key. If the table is empty, or this undoes a wrong deployment, pass --yes")
	}
	risks := migration.Risks()
	if risks != "" {
		return hint.Add(fmt.Errorf("the deployment needs your confirmation: %s; nothing was proposed", risks),
			"a service knows tables and jobs by their names, so keep the old ones. If the change is meant, or the table is empty, pass --yes")
	}
	return nil
}

// recordDefaults is for a service whose jobs nobody has called since a default was added. Reads cannot record it.
func recordDefaults(ctx context.Context, n *command.Conn) error {
	ctx, c, done, err := n.Dial(ctx)
	if err != nil {
		return err
	}
	defer done()
	return jobs.BeginTables(ctx, c)
}

func notCompared() error {
	return hint.Add(errors.New("the tables and jobs were not compared with the deployed ones; nothing was proposed"),
		"name a node that responds with --url. Or run synod app diff where one does, and then pass --yes")
}

// applicationOf does not use bundle.Parse, because a rollback must stay possible.
func applicationOf(bundleJSON []byte) (*evidence.Application, error) {
	var b bundle.Bundle
	err := json.Unmarshal(bundleJSON, &b)
	if err != nil {
		return nil, err
	}
	return appdiff.FromBundle(&b)
}

// deployedIfNeeded is for a proposal that is signed elsewhere. Only a bundle with tables or jobs needs a node for that.
func deployedIfNeeded(ctx context.Context, n *command.Conn, bundleJSON []byte) *evidence.Application {
	proposed, _ := applicationOf(bundleJSON) // showMigration reports the error
	if proposed == nil || proposed.Modules[db.Module] == "" {
		return nil
	}
	ctx, c, done, err := n.Dial(ctx)
	if err != nil {
		command.Warn(n.Env(), "the deployed application cannot be read: %s", err)
		return nil
	}
	defer done()
	return readDeployed(ctx, n.Env(), c)
}
