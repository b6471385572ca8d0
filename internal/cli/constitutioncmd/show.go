package constitutioncmd

import (
	"context"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"synod/client"
	"synod/internal/cli/command"
	"synod/internal/govwire"
)

func newConstitutionShow(env *command.Env) *cobra.Command {
	return command.NewQuery(env, &cobra.Command{
		Use:     "show",
		Short:   "Print the constitution of a service",
		Example: "  synod constitution show",
		Args:    command.Args(cobra.NoArgs),
	}, func(ctx context.Context, cl *client.Client, p *command.Printer, _ []string) error {
		var text []byte
		err := cl.Governance(ctx, govwire.ResourceConstitution, &text)
		if err != nil {
			return err
		}
		if p.WantsJSON() {
			return p.JSON(map[string]string{"constitution": string(text)})
		}
		if env.OnTerminal() { // control characters could hide code there; a file gets the exact bytes
			_, err = io.WriteString(p.Out, strings.ReplaceAll(string(text), "\t", "    "))
			return err
		}
		_, err = p.Raw().Write(text)
		return err
	})
}
