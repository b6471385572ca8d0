package monitorcmd

import (
	"cmp"
	"errors"

	"github.com/spf13/cobra"

	"synod/internal/cli/command"
	"synod/internal/verify/monitor"
)

// configFlags adds the flags that say where a service is, and whom to trust.
func configFlags(env *command.Env, c *cobra.Command) *monitor.Config {
	cfg := &monitor.Config{Roots: env.Roots, Getenv: env.Getenv}
	f := c.Flags()
	f.StringSliceVar(&cfg.URLs, "url", []string{cmp.Or(env.Getenv("SYNOD_URL"), command.DefaultURL)}, "address of a node; may be repeated (SYNOD_URL)")
	f.StringVar(&cfg.ServiceCertFile, "service-cert", env.Getenv("SYNOD_SERVICE_CERT"), "the service's certificate, PEM (SYNOD_SERVICE_CERT)")
	f.StringVar(&cfg.PolicyFile, "policy", "", "file with the code that the service may run; see synod attest policy")
	f.DurationVar(&cfg.Timeout, "timeout", command.DefaultTimeout, "time limit for each question to a node")
	return cfg
}

// withUsage turns the error of an incomplete configuration into one about the command's flags.
func withUsage(c *cobra.Command, err error) error {
	if errors.As(err, new(monitor.ConfigError)) {
		return command.Usagef(c, "%w", err)
	}
	return err
}
