//go:build linux && !nonodes

package servercmd

import (
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"synod/internal/cli/command"
	"synod/internal/managed/server"
	"synod/internal/member/upgrades"
)

func newServerDoctor(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "doctor", Short: "Check that a managed service can run on this machine",
		Long: `Checks the data directory, disk, ports, node binary, keys, certificates, store,
token issuer and clock, and prints each problem with its solution. Changes
nothing, and can run while the server is running. It also names the steps of an
upgrade that it can see. These do not change the exit code.

With the driver qemu, it also checks QEMU, e2fsprogs, KVM, SEV-SNP, the memory
and the image.`,
		Example: "  synod server doctor --data managed", Args: command.Args(cobra.NoArgs),
	}
	p := command.NewPrinter(env, c)
	var flags serverFlags
	flags.add(env, c)
	c.RunE = func(cmd *cobra.Command, _ []string) error {
		o, err := flags.options(env, cmd)
		if err != nil {
			return err
		}
		s, err := server.New(o)
		if err != nil {
			return err
		}
		found := s.Check(cmd.Context())
		checks := len(found)
		steps, err := s.UpgradeSteps(cmd.Context(), time.Now())
		found = append(found, findingsOf(steps, err)...)
		rows, failed := [][]string{}, 0
		for _, f := range found {
			rows = append(rows, []string{f.Check, f.Result, f.What})
			if f.Hint != "" {
				rows = append(rows, []string{"", "", "→ " + f.Hint})
			}
			if f.Result == "failed" {
				failed++
			}
		}
		if len(steps) > 0 {
			rows = append(rows, []string{"", "", upgrades.Unseen})
		}
		if err := p.Table(found, []string{"check", "result", "what"}, rows); err != nil {
			return err
		}
		if failed > 0 {
			return fmt.Errorf("%d of %d checks failed", failed, checks)
		}
		return nil
	}
	return c
}

// findingsOf makes no finding a failure, because a server can run before the steps are taken.
func findingsOf(steps []upgrades.Step, unchecked error) (found []server.Finding) {
	const check = "upgrade"
	for _, step := range steps {
		found = append(found, server.Finding{Check: check, Result: "todo", What: step.Text, Step: string(step.ID)})
	}
	if unchecked != nil {
		what := "further steps may be needed: " + strings.ReplaceAll(unchecked.Error(), "\n", "; ")
		found = append(found, server.Finding{Check: check, Result: "warning", What: what})
	}
	return found
}
