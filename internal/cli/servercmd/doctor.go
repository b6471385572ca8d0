//go:build linux && !nonodes

package servercmd

import (
	"fmt"

	"github.com/spf13/cobra"

	"synod/internal/cli/command"
	"synod/internal/managed/server"
)

func newServerDoctor(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "doctor", Short: "Check that a managed service can run on this machine",
		Long: `Checks the data directory, disk, ports, node binary, keys, certificates, store,
token issuer and clock, and prints each problem with its solution. Changes
nothing, and can run while the server is running. It warns of networks whose
release is too old for this server, or has a security advisory.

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
		if err := p.Table(found, []string{"check", "result", "what"}, rows); err != nil {
			return err
		}
		if failed > 0 {
			return fmt.Errorf("%d of %d checks failed", failed, len(found))
		}
		return nil
	}
	return c
}
