package verdict

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"synod"
	"synod/internal/base/hint"
	"synod/internal/base/textfile"
	"synod/internal/cli/command"
	"synod/internal/store/wholefile"
	"synod/internal/verify/ledgercheck"
)

// checkpointMax bounds the file, in bytes. With --governance, it has the application, and each event of governance.
const checkpointMax = 1 << 30

const otherCheckpoint = "with another name for --checkpoint, the whole ledger is read"

func (c *Check) readCheckpoint() error {
	_, err := os.Stat(filepath.Dir(c.Checkpoint))
	if err != nil {
		return fmt.Errorf("--checkpoint %s needs an existing directory: %w", c.Checkpoint, err)
	}
	text, err := textfile.ReadBytes(c.Checkpoint, checkpointMax)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	c.from = &ledgercheck.Checkpoint{}
	if err == nil {
		err = textfile.UnmarshalStrict(text, c.from)
	}
	switch {
	case err != nil:
		return hint.Add(fmt.Errorf("read the checkpoint %s: %w", c.Checkpoint, err), otherCheckpoint)
	case !c.from.HasEntries():
	case c.governed && c.from.Visited == nil:
		return command.Usagef(c.cmd, "%s was saved without --governance, so a replay cannot continue from it: pass another file to --checkpoint", c.Checkpoint)
	case !c.governed && c.from.Visited != nil:
		return command.Usagef(c.cmd, "%s was saved with --governance, and this run would drop its replay: pass another file to --checkpoint", c.Checkpoint)
	}
	return nil
}

// First returns the first entry that the next verification reads.
func (c *Check) First() synod.SeqNo {
	if c.from == nil {
		return 1
	}
	return c.from.After.SeqNo + 1
}

func (c *Check) save(next *ledgercheck.Checkpoint) error {
	err := wholefile.WriteJSON(c.Checkpoint, next)
	if err != nil {
		c.unsaved = fmt.Errorf("save the checkpoint %s: %w", c.Checkpoint, err)
		return c.unsaved
	}
	c.saved = next
	return nil
}

// tellProgress follows an interruption.
func (c *Check) tellProgress() {
	switch {
	case c.saved.HasEntries():
		command.Warn(c.env, "checked only up to %s, and saved in %s. Run the command again to continue", c.saved.Through, c.Checkpoint)
	case c.Checkpoint == "":
		command.Note(c.env, "with --checkpoint FILE, a verification continues after an interruption")
	}
}

// mayBeOtherFiles reports whether an unconfirmed checkpoint may be the cause of a refusal. Its run may have read forged
// files, and these must not count against the true ledger.
func (c *Check) mayBeOtherFiles(err error) bool {
	switch {
	case err == nil || c.unsaved != nil || c.from == nil || !c.from.Unconfirmed:
		return false
	case errors.Is(err, ledgercheck.ErrNotContinued), errors.As(c.refusal, new(*ledgercheck.Unproven)):
		return true
	case c.refusal == nil || errors.As(c.refusal, new(*ledgercheck.MissingTransaction)):
		return false
	}
	return c.Ledger == nil || c.Ledger.Last.SeqNo <= c.from.Through.SeqNo || errors.As(c.refusal, new(*ledgercheck.Mismatch))
}

// explain adds the hint for an error that the checkpoint may have caused.
func (c *Check) explain(err error) error {
	switch {
	case !c.from.HasEntries():
	case errors.Is(err, ledgercheck.ErrNotContinued):
		return hint.Add(command.Unverified(err), fmt.Sprintf("keep %s, which shows that the ledger had reached %s, and try another copy of the ledger", c.Checkpoint, c.from.Through))
	case c.refusal == nil || errors.As(c.refusal, new(*ledgercheck.Mismatch)) || errors.As(c.refusal, new(*ledgercheck.Unproven)):
	case c.Ledger == nil:
		return hint.Add(err, otherCheckpoint)
	case c.Ledger.Good.SeqNo <= c.from.Through.SeqNo: // no later signature confirms the checkpoint, so it may be at fault
		return hint.Add(err, "change nothing yet, and run again without --checkpoint: if the ledger is valid, it was rolled back or replaced, or the checkpoint is damaged")
	}
	return err
}
