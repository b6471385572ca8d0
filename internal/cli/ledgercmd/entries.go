package ledgercmd

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/verify/ledgercheck"
	"synod/internal/verify/report"
)

func ledgerTrustFlags(env *command.Env, c *cobra.Command) *command.Trust {
	command.AddConsistencyOnly(c)
	return command.NewOfflineTrust(env, c, "current certificate of the ledger's service, PEM")
}

// checkedEntry is an entry as show and export print it.
type checkedEntry struct {
	*report.Entry
	// Signed is nil for the last signature, which is valid but cannot cover itself.
	Signed  *bool   `json:"signed"`
	Trusted *string `json:"trusted"` // nil without a key, and for an unsigned entry

	raw []byte
}

func (e *checkedEntry) isUnsigned() bool { return e.Signed != nil && !*e.Signed }

// unsignedError refuses a result for which the user has asked for entries after the last signature.
func unsignedError(r *ledgercheck.Report) error {
	return hint.Add(command.Unverified(errors.New(command.UnsignedEntries(r))),
		"if the service is running, repeat the command with newer files, which have the next signature")
}

// readEntries checks a part of a ledger, and then calls show with each of its entries. It passes over those that
// retention has removed, which are in the report.
func readEntries(ctx context.Context, checker ledgercheck.Checker, part ledgercheck.Part, dirs []string, show func(*checkedEntry) error) (*ledgercheck.Report, error) {
	visit := func(e ledgercheck.Entry) error {
		if e.Pruned {
			return nil
		}
		decoded, err := report.ShowEntry(e.Entry, e.File, e.Offset)
		if err != nil {
			return err
		}
		out := &checkedEntry{Entry: decoded, raw: e.Raw}
		if !e.LastSignature {
			out.Signed = new(e.Signed)
		}
		if e.Signed {
			out.Trusted = e.Trusted
		}
		return show(out)
	}
	r, err := checker(ctx, ledgercheck.Options{Part: &part, Sparse: true, Visit: visit, VisitUnsigned: true}, dirs...)
	return r, command.LedgerError(err)
}

// asNamed names a temporary file by the user's file that it came from, as in backup.tar:ledger_1-8.committed.
// dirs are those that command.OpenLedger has returned for paths.
func asNamed(file string, paths, dirs []string) string {
	i := slices.Index(dirs, filepath.Dir(file))
	if i < 0 {
		return file
	}
	info, err := os.Stat(paths[i])
	switch {
	case err != nil || info.IsDir():
		return file
	case filepath.Base(paths[i]) == filepath.Base(file):
		return paths[i]
	}
	return paths[i] + ":" + filepath.Base(file)
}
