package managedcmd

import (
	"net/http"
	"strings"

	"github.com/spf13/cobra"

	"synod/internal/cli/command"
	"synod/internal/managed/armclient"
)

func newNetworkUpdate(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "update [NAME]",
		Short: "Change a network: its size, tags, schedule, or whether it runs",
		Long: `Changes only the properties that are given as options. Members and constitution
are changed by members' votes: see synod proposal.

--after-reboot changes only what the server expects, and warns about. Members set
up keepers themselves, and turn sealed resume on or off by a vote, which has to
come first.

` + azureCLIHelp,
		Example: "  synod network update bank --node-count 5\n  synod network update bank --running-state Paused",
	}
	p := command.NewPrinter(env, c)
	n, name := newNetworkControl(env, c)
	f := c.Flags()
	noWait := f.Bool("no-wait", false, "do not wait for the end of the operation")
	state := f.String("running-state", "", "Active or Paused")
	w := newNetworkFlags(c)
	c.RunE = func(cmd *cobra.Command, argv []string) error {
		rest := w.takeWords(argv, nil)
		if len(rest) > 1 {
			return command.Usagef(cmd, "more than one name: %s", strings.Join(rest, " "))
		}
		path, err := name.path(cmd, rest)
		if err != nil {
			return err
		}
		var body networkResource
		if err := w.apply(cmd, &body); err != nil {
			return err
		}
		body.Properties.RunningState = *state
		ctx, cl, done, err := n.dial(cmd.Context())
		if err != nil {
			return err
		}
		defer done()
		var net networkResource
		if err := n.write(ctx, cl, armclient.Call{Method: http.MethodPatch, Path: path, In: patchOf(body)}, *noWait, &net); err != nil {
			return err
		}
		return p.Line(net, "%s: %s", net.Name, net.Properties.state())
	}
	return c
}

// patchOf makes a merge patch: a tag without a value is removed.
func patchOf(body networkResource) any {
	tags := map[string]any{}
	for k, v := range body.Tags {
		if v == "" {
			tags[k] = nil
			continue
		}
		tags[k] = v
	}
	patch := map[string]any{"properties": body.Properties}
	if len(tags) > 0 {
		patch["tags"] = tags
	}
	if body.Location != "" {
		patch["location"] = body.Location
	}
	return patch
}
