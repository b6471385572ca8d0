package entrycmd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"synod"
	"synod/internal/base/hint"
	"synod/internal/base/progress"
	"synod/internal/cli/command"
	"synod/internal/ledgerapp/entries"
	"synod/internal/ledgerapp/wire"
	"synod/receipt"
)

// limits says what is not verified, and which keys vouch for the rest.
func limits(v *entries.Verified) string {
	text := []string{"Receipts do not prove that no entry is missing."}
	if v.WithMetadata < v.Entries {
		text = []string{"Receipts do not prove tags, or that no entry is missing. For writers, times and tags, save them with --metadata."}
	}
	if v.Hidden > 0 {
		text = append(text, "Hidden, and proved only by a digest: "+command.Counted(v.Hidden, "entry")+".")
	}
	for _, run := range v.Signers {
		key := run.Describe()
		if len(v.Signers) > 1 {
			key = fmt.Sprintf("%s to %s: %s", run.First, run.Last, key)
		}
		text = append(text, key)
	}
	return strings.Join(text, "\n")
}

func newVerify(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "verify TRANSACTION|FILE",
		Short: "Verify an entry, a saved receipt or an export",
		Long: `For a transaction ID, fetches the receipt. A file ("-" for standard input) is verified
offline, and needs only a trust file (--policy) or --service-cert, whose file may have
several certificates, as "synod identity history" writes them.
A receipt proves an entry's contents, collection and transaction. If it was saved with
--metadata, it also proves the writer, time and tags. It does not prove that an export
is complete.
Exit code 3: verification failed.`,
		Example: "  synod entry verify 2.41\n  synod entry verify audit.jsonl --service-cert service_cert.pem",
		Args:    command.Args(cobra.ExactArgs(1)),
	}
	p, n := newPrinter(env, c), newAccess(env, c)
	n.AddSuccessions()
	c.RunE = func(cmd *cobra.Command, a []string) (err error) {
		var v entries.Verified
		if _, notID := synod.ParseTxID(a[0]); notID != nil {
			err = verifyFile(cmd.Context(), &v, env, a[0], &n.Trust)
		} else {
			err = verifyTransaction(cmd, &v, n, a[0])
		}
		if err != nil {
			return err
		}
		if e := v.Entry; e != nil {
			return p.Line(v, "verified: entry %s\n%s%s", v.First, describe(*e), limits(&v))
		}
		return p.Line(v, "verified: %s, from %s to %s\n%s", command.Counted(v.Entries, "entry"), v.First, v.Last, limits(&v))
	}
	return c
}

func verifyTransaction(cmd *cobra.Command, v *entries.Verified, n *access, id string) error {
	// Otherwise, a forged receipt with such a name would seem to verify.
	if info, err := os.Stat(id); err == nil && !info.IsDir() {
		return command.Usagef(cmd, "%s is both a transaction ID and a file: pass ./%[1]s for the file, or change the directory", id)
	}
	e, err := n.get(cmd, &wire.Record{Proof: wire.Proof{TransactionID: id}})
	if err != nil {
		return err
	}
	return v.Add(e)
}

func verifyFile(ctx context.Context, v *entries.Verified, env *command.Env, name string, trust *command.Trust) error {
	services, err := trust.Keys(ctx)
	if err != nil {
		return err
	}
	in, size := env.Stdin, int64(0)
	if name != "-" {
		f, err := os.Open(name) //nolint:gosec // the user's own file
		if err != nil {
			return hint.Add(err, "pass a file, or a transaction ID such as 2.41")
		}
		defer f.Close()
		if info, err := f.Stat(); err == nil {
			size = info.Size()
		}
		in = f
	}
	err = v.AddFile(ctx, progress.Begin(ctx, "verifying", size).Reader(in), services)
	if errors.As(err, new(entries.LineError)) && !errors.Is(err, receipt.ErrTrust) {
		return hint.Add(command.Unverified(fmt.Errorf("%s: %w", command.InputName(name), err)), trust.KeysHint(err, hint.Of(err)))
	}
	return err
}
