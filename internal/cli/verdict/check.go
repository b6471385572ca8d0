package verdict

import (
	"context"

	"github.com/spf13/cobra"

	"synod"
	"synod/internal/cli/command"
	"synod/internal/verify/governance"
	"synod/internal/verify/ledgercheck"
)

// Help describes the flags of AddFlags.
const Help = `The files alone do not show whether entries are missing at the end. Pass a
transaction that must exist with --contains. If this machine has seen a
transaction that the files lack, the verdict says so.

--governance also replays governance: verifies every signed request of a member,
runs it with the constitution in force at that time, and checks that every write
to a governance table results from such a request or from a node's own work. It
also says who can read the private data. See docs/govern/audit.md.

` + CheckpointHelp

// CheckpointHelp describes --checkpoint.
const CheckpointHelp = `--checkpoint saves the progress and the result in a file. The next run, also after
an interruption, reads only the later ledger files, and fails unless they extend
that result. Keep the file where the ledger's host cannot change it.`

// Check is one command's verification of a ledger. Call Prepare, and then Run.
type Check struct {
	// Contains is the transaction that the ledger must have, or zero.
	Contains synod.TxID
	// Checkpoint is the name of that file, or "".
	Checkpoint string
	// Ledger is nil until a checker from Around has read anything.
	Ledger *ledgercheck.Report
	// Unit is the word for a transaction: "entry", unless the reader may take that for what a user has appended.
	Unit string

	env      *command.Env
	cmd      *cobra.Command
	contains string
	governed bool

	from, saved *ledgercheck.Checkpoint
	history     *governance.Report
	refusal     error // of the checker
	unsaved     error // of the checkpoint
}

// AddExtentFlags adds --contains and --checkpoint to a command.
func AddExtentFlags(env *command.Env, cmd *cobra.Command) *Check {
	c := &Check{Unit: "entry", env: env, cmd: cmd}
	cmd.Flags().StringVar(&c.contains, "contains", "", "transaction that the ledger must reach, <view>.<seqno>, for instance that of a receipt")
	cmd.Flags().StringVar(&c.Checkpoint, "checkpoint", "", "file with the progress of an earlier run, to continue from; it is created or updated")
	return c
}

// AddFlags adds --governance too.
func AddFlags(env *command.Env, cmd *cobra.Command) *Check {
	c := AddExtentFlags(env, cmd)
	cmd.Flags().BoolVar(&c.governed, "governance", false, "also replay the history of governance")
	return c
}

// GivenFlag returns one of these flags that the user has passed, or "".
func (c *Check) GivenFlag() string {
	switch {
	case c.contains != "":
		return "--contains"
	case c.governed:
		return "--governance"
	case c.Checkpoint != "":
		return "--checkpoint"
	}
	return ""
}

// Prepare checks the flags, and reads the checkpoint.
func (c *Check) Prepare() (err error) {
	if c.contains != "" {
		c.Contains, err = synod.ParseTxID(c.contains)
	}
	if err != nil {
		return command.Usagef(c.cmd, "--contains: %w", err)
	}
	if c.Checkpoint == "" {
		return nil
	}
	return c.readCheckpoint()
}

// Around returns a checker that applies the flags, and keeps its results for Run and Print.
func (c *Check) Around(checker ledgercheck.Checker) ledgercheck.Checker {
	return func(ctx context.Context, o ledgercheck.Options, dirs ...string) (*ledgercheck.Report, error) {
		o.Contains = c.Contains
		if c.Checkpoint != "" {
			o.From = c.from
			o.Save = c.save
		}
		if c.governed {
			c.Ledger, c.history, c.refusal = governance.Continue(ctx, checker, o, dirs...)
		} else {
			c.Ledger, c.refusal = checker(ctx, o, dirs...)
		}
		return c.Ledger, c.refusal
	}
}

// Run calls verify, which uses a checker from Around, and returns the command's error. It calls verify again if the
// ledger does not continue the progress of an interrupted run.
func (c *Check) Run(ctx context.Context, verify func() error) error {
	err := verify()
	if ctx.Err() == nil && c.mayBeOtherFiles(err) {
		command.Warn(c.env, "%s has the progress of a run that has not ended, and the ledger is refused from there on. These files are read again", c.Checkpoint)
		c.from = c.from.Confirmed
		c.Ledger, c.refusal = nil, nil
		err = verify()
	}
	switch {
	case c.unsaved != nil:
		return c.unsaved
	case err == nil:
		return governanceError(c.history)
	case ctx.Err() != nil:
		c.tellProgress()
		return err
	}
	return c.explain(err)
}
