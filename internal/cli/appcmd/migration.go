package appcmd

import (
	"context"
	"errors"
	"fmt"
	"io"

	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/member/appdiff"
	"synod/internal/script/db"
	"synod/internal/script/jobs"
	"synod/internal/trust/evidence"
)

// describeProposed warns and returns nil if a bundle cannot be described. It does not use bundle.Parse, because a
// rollback must stay possible.
func describeProposed(env *command.Env, bundleJSON []byte) *evidence.Application {
	proposed, err := appdiff.FromJSON(bundleJSON)
	if err != nil {
		command.Warn(env, "the bundle cannot be described, so it is not known what happens to tables and jobs: %s", err)
	}
	return proposed
}

// prepareTables shows the migration, and has the deployed tables record the defaults that it needs. An application
// that is not known is nil. With anyway, nothing stops the deployment.
func prepareTables(ctx context.Context, n *command.Conn, deployed, proposed *evidence.Application, anyway bool) error {
	migration, err := showMigration(ctx, n.Env(), deployed, proposed)
	if err != nil && !anyway {
		return err
	}
	if !migration.ChangesDefaults() {
		return nil
	}
	err = recordDefaults(ctx, n)
	if err == nil {
		return nil
	}
	command.Warn(n.Env(), "the deployed tables may not have recorded their defaults: %s", err)
	if anyway {
		return nil
	}
	return hint.Add(errors.New("old rows could lose their defaults in the upgrade; nothing was proposed"), "run synod app jobs, and deploy again")
}

// showMigration says what a deployment does to the tables and jobs. It returns an error if that needs the
// developer's confirmation.
func showMigration(ctx context.Context, env *command.Env, deployed, proposed *evidence.Application) (*appdiff.Migration, error) {
	if proposed == nil || deployed == nil && proposed.Modules[db.Module] != "" {
		return nil, notCompared()
	}
	if deployed == nil {
		return nil, nil
	}
	migration := appdiff.PlanMigration(ctx, deployed, proposed)
	_, _ = io.WriteString(env.Stderr, migration.Text())
	return migration, doubtAbout(migration)
}

func doubtAbout(migration *appdiff.Migration) error {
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

// deployedIfNeeded is for a proposal that is signed elsewhere. Only a bundle with tables or jobs needs a node for that.
func deployedIfNeeded(ctx context.Context, n *command.Conn, proposed *evidence.Application) *evidence.Application {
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
