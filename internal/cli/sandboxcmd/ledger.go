//go:build linux && !nonodes

package sandboxcmd

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/lab/sandbox"
	"synod/internal/ledgerapp/wire"
)

// ledgerFlags are the options that make the sandbox a ledger.
type ledgerFlags struct{ kind, ledgerType *string }

func newLedgerFlags(cmd *cobra.Command) ledgerFlags {
	return ledgerFlags{
		kind:       cmd.Flags().String("kind", "", `"ledger": a ledger that needs no application; see synod entry`),
		ledgerType: cmd.Flags().String("ledger-type", "private", "with --kind ledger: private, or public, whose files have the entries in the clear"),
	}
}

func (l ledgerFlags) apply(cmd *cobra.Command, o *sandbox.Options) (err error) {
	switch {
	case *l.kind == "" && cmd.Flags().Changed("ledger-type"):
		return command.Usagef(cmd, "--ledger-type needs --kind ledger")
	case *l.kind == "":
		return nil
	case !strings.EqualFold(*l.kind, "ledger"):
		return command.Usagef(cmd, "--kind %q: want ledger, or omit it to run an application", *l.kind)
	case o.Recover != nil && cmd.Flags().Changed("ledger-type"):
		return command.Usagef(cmd, "--ledger-type does not work with --recover: a ledger keeps its type")
	case strings.EqualFold(*l.ledgerType, wire.Private):
		o.LedgerType = wire.Private
	case strings.EqualFold(*l.ledgerType, wire.Public):
		o.LedgerType = wire.Public
	default:
		return command.Usagef(cmd, "--ledger-type %q: want private or public", *l.ledgerType)
	}
	if o.App == "" {
		o.App, err = findLedger()
	}
	return err
}

// findLedger prefers the binary beside this one, which is of the same release.
func findLedger() (string, error) {
	const name = "synod-ledger"
	if self, err := os.Executable(); err == nil {
		if path, err := exec.LookPath(filepath.Join(filepath.Dir(self), name)); err == nil {
			return path, nil
		}
	}
	if path, err := exec.LookPath(name); err == nil {
		return path, nil
	}
	return "", hint.Add(errors.New(name+" is neither beside synod nor in PATH"), "copy it from the release's archive, or pass its path with --app")
}
