package appcmd

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/spf13/cobra"

	"synod"
	"synod/client"
	"synod/internal/base/ctxtime"
	"synod/internal/cli/command"
	"synod/internal/script/jobs"
)

func newAppJobs(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "jobs",
		Short: "Call the application's due jobs",
		Long: `Calls each due job of synod:db until it is done and committed: new indexes,
upgrades of rows, and the application's own jobs. They take turns. If one fails,
the others still finish, and the exit code is 4.

The caller needs no right, and several may run at once. The sandbox, seats and
the managed service call jobs themselves. Elsewhere, run this command with
--watch, which also waits for a node that is not up yet.`,
		Example: "  synod app jobs\n  synod app jobs --list",
		Args:    command.Args(cobra.NoArgs),
	}
	report := &jobReport{env: env, printer: command.NewPrinter(env, c), shown: map[string]time.Time{}}
	n := command.NewConn(env, c)
	n.NoTimeout(c)
	n.SignsNothing = true
	as := c.Flags().String("as", "", "present the certificate NAME_cert.pem with NAME_privk.pem; jobs need none")
	watch := c.Flags().Bool("watch", false, "keep running, and call jobs as they become due")
	list := c.Flags().Bool("list", false, "only show the jobs, and when they are due")
	c.RunE = func(cmd *cobra.Command, _ []string) error {
		if *watch && *list {
			return command.Usagef(cmd, "--list calls no job: remove --watch")
		}
		user, err := command.ReadUser(env, *as)
		if err != nil {
			return err
		}
		if *watch {
			err = awaitService(cmd.Context(), env, n, user)
		}
		if err != nil {
			return err
		}
		ctx, cl, done, err := n.Dial(cmd.Context(), user.Options...)
		if err != nil {
			return err
		}
		defer done()
		if *list {
			return report.list(ctx, cl)
		}
		_, err = jobs.Checksum(ctx, cl) // a wrong address or certificate is not worth any retry
		if err != nil {
			return err
		}
		if *watch {
			return report.watch(ctx, jobs.Options{Dial: redial(n, cl, user)})
		}
		return report.drain(ctx, jobs.Options{Dial: redial(n, cl, user)})
	}
	return c
}

// awaitPause is the time between two attempts of awaitService.
const awaitPause = time.Second

// awaitService waits while the service may be on its way back from a reboot.
func awaitService(ctx context.Context, env *command.Env, n *command.Conn, user command.User) error {
	policy, err := n.ReadPolicy()
	if err != nil {
		return err
	}
	ctx, cancel := command.WithTimeout(ctx, n.Timeout)
	defer cancel()
	said := ""
	for {
		err = askOnce(ctx, n, user)
		isUnsigned := command.IsTrustFile(policy) && errors.As(err, new(*command.UnverifiedError)) // as during a recovery
		if !command.Unreachable(err) && !isUnsigned && !synod.HasStatus(err, http.StatusServiceUnavailable) {
			return err
		}
		if err.Error() != said {
			said = err.Error()
			command.Note(env, "waiting for the service: %s", said)
		}
		paused := ctxtime.Sleep(ctx, awaitPause)
		if paused != nil {
			return err
		}
	}
}

func askOnce(ctx context.Context, n *command.Conn, user command.User) error {
	ctx, cl, done, err := n.Dial(ctx, user.Options...)
	if err != nil {
		return err
	}
	defer done()
	_, err = jobs.Checksum(ctx, cl)
	return err
}

// redial checks a policy again for each later connection, so that a trust file follows a recovery.
func redial(n *command.Conn, first *client.Client, user command.User) func(context.Context) (jobs.Node, error) {
	used := false
	return func(ctx context.Context) (jobs.Node, error) {
		if !used || n.Policy == "" || n.AllowExpired {
			used = true
			return first, nil
		}
		service, err := n.Connect(ctx, user.Options...)
		if err != nil {
			return nil, err
		}
		return service.Client(), nil
	}
}
