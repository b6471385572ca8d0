//go:build linux && !nonodes

package servercmd

import (
	"strings"

	"github.com/spf13/cobra"

	"synod/internal/cli/command"
	"synod/internal/managed/telemetry"
)

func newServerAlerts(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:     "alerts",
		Short:   "Print alert rules for Prometheus",
		Long:    "Prints alert rules, YAML, over the metrics of a managed service and its networks: see docs/operate/monitoring.md.",
		Example: "  synod server alerts",
		Args:    command.Args(cobra.NoArgs),
	}
	p := command.NewPrinter(env, c)
	c.RunE = func(*cobra.Command, []string) error {
		return p.Line(map[string]string{"rules": telemetry.Alerts}, "%s", strings.TrimSuffix(telemetry.Alerts, "\n"))
	}
	return c
}
