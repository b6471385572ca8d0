package constitutioncmd

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"synod/constitutions"
	"synod/internal/cli/command"
	"synod/internal/script/conlint"
)

// New makes the command synod constitution.
func New(env *command.Env) *cobra.Command {
	return command.NewGroup("constitution", "Analyse and upgrade constitutions: the rules by which members decide", newConstitutionJoin(env), newConstitutionLint(env), newConstitutionShow(env), newConstitutionUpgrade(env))
}

func newConstitutionLint(env *command.Env) *cobra.Command {
	names := strings.Join(constitutions.Names(), ", ")
	c := &cobra.Command{
		Use:   "lint FILE...|DIR|NAME",
		Short: "Analyse a constitution: required votes for each action, and faults",
		Long: `Runs a constitution on this machine, without a service, for example consortia.
Shows how many votes each action needs and who can pass it alone, and reports
dangerous or broken rules. See docs/reference/constitutions.md for each finding.

FILE... are its parts in the order of a node's constitution_files. DIR is a
directory with actions.js, validate.js, resolve.js and apply.js; other files there
with .js go after actions.js. NAME is one that comes with Synod: ` + names + `.

The analysis is not a proof: review the code that was never reached. Exit code
1: at least one finding is an error.`,
		Example: "  synod constitution lint default\n  synod constitution lint actions.js validate.js resolve.js apply.js",
		Args:    command.Args(cobra.MinimumNArgs(1)),
	}
	p := command.NewPrinter(env, c)
	may := c.Flags().StringSlice("operator-may", nil, "further actions that an operator member may pass alone, besides "+strings.Join(conlint.OperatorActions(), ", "))
	actions := NewActionsFlag(c)
	c.RunE = func(cmd *cobra.Command, a []string) error {
		files, err := ReadWithActions(cmd, a, *actions)
		if err != nil {
			return err
		}
		report, err := conlint.Lint(cmd.Context(), files, conlint.Options{OperatorMay: *may})
		if err != nil {
			return err
		}
		if p.WantsJSON() {
			err = p.JSON(report)
		} else {
			err = report.WriteText(p.Out)
		}
		if n := report.Count(conlint.Error); err == nil && n > 0 {
			err = fmt.Errorf("errors in the constitution: %d", n)
		}
		return err
	}
	return c
}
