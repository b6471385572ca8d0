package entrycmd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"synod"
	"synod/internal/base/hint"
	"synod/internal/base/progress"
	"synod/internal/cli/command"
	"synod/internal/crypto/trusted"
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
	if v.Complete != nil {
		text = completeness(v)
	}
	if v.Packs > 0 && v.Entry == nil {
		text = append(text, fmt.Sprintf("Among the entries: %s with %s.", command.Counted(v.Packs, "pack"), command.Counted(v.PackedLines, "line")))
	}
	if v.Hidden > 0 {
		text = append(text, "Hidden, and proved only by a digest: "+command.Counted(v.Hidden, "entry")+".")
	}
	for _, run := range v.Signers {
		key := run.Describe()
		if len(v.Signers) > 1 && run.Entries > 0 {
			key = fmt.Sprintf("%s to %s: %s", run.First, run.Last, key)
		}
		text = append(text, key)
	}
	return strings.Join(text, "\n")
}

// completeness says for which entries an export is complete. Its sender chose the query and the end, so the user must see both.
func completeness(v *entries.Verified) []string {
	c, q := v.Complete, v.Complete.Query
	text := []string{fmt.Sprintf("Complete up to transaction %s for %s.", c.UpTo, entries.DescribeQuery(q))}
	if c.Horizon != 0 {
		text = append(text, fmt.Sprintf("It lacks the entries up to sequence number %d, which the members had let go before the export.", c.Horizon))
	}
	switch {
	case c.Closed:
		text = append(text, "No later entry can match: the ledger's time has reached "+q.Until+".")
	case q.Until != "":
		text = append(text, "The ledger may have later entries, also with a time before "+q.Until+".")
	default:
		text = append(text, "The ledger may have later entries.")
	}
	// A range of time has such entries too, if that node was the primary between newer ones.
	if v.WithMetadata < v.Entries {
		text = append(text, "Written by a node of release 0.3.0, without a writer or a time: "+command.Counted(v.Entries-v.WithMetadata, "entry")+".")
	} else if q.Writer != "" || q.Since != "" || q.Until != "" {
		text = append(text, "Entries that a node of release 0.3.0 wrote have no writer or time, and do not match.")
	}
	return text
}

func verdict(v *entries.Verified) string {
	switch {
	case v.Entry != nil:
		return fmt.Sprintf("verified: entry %s\n%s%s", v.First, describe(*v.Entry), limits(v))
	case v.Entries == 0:
		return "verified: no entries\n" + limits(v)
	}
	return fmt.Sprintf("verified: %s, from %s to %s\n%s", command.Counted(v.Entries, "entry"), v.First, v.Last, limits(v))
}

// verifiedInput is the result for one of several arguments.
type verifiedInput struct {
	Input string `json:"input"`
	entries.Verified
}

func newVerify(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "verify TRANSACTION|FILE...",
		Short: "Verify an entry, a saved receipt or an export",
		Long: `For a transaction ID, fetches the receipt. A file ("-" for standard input) is verified
offline, and needs only a trust file (--policy) or --service-cert, whose file may have
several certificates, as "synod identity history" writes them.
A receipt proves an entry's contents, collection and transaction. If it was saved with
--metadata, it also proves the writer, time and tags. Only an export that was made with
--complete proves that no entry is missing. The result names its query and its end.
Files can be compressed with gzip. Several are verified one by one, up to the first that fails.
Exit code 3: verification failed.`,
		Example: "  synod entry verify 2.41\n  synod entry verify audit.jsonl --complete --service-cert service_cert.pem",
		Args:    command.Args(cobra.MinimumNArgs(1)),
	}
	p, n := newPrinter(env, c), newAccess(env, c)
	n.AddSuccessions()
	complete := c.Flags().Bool("complete", false, "refuse a file that does not prove that it is complete")
	c.RunE = func(cmd *cobra.Command, a []string) error {
		// A pipe can be read only once.
		keys := sync.OnceValues(func() (trusted.List, error) { return n.Trust.Keys(cmd.Context()) })
		results := make([]verifiedInput, len(a))
		texts := make([]string, len(a))
		for i, input := range a {
			v := &results[i].Verified
			if err := verifyInput(cmd, v, n, keys, input, *complete); err != nil {
				return err
			}
			results[i].Input = input
			texts[i] = oneLine(command.InputName(input), 1000) + ": " + verdict(v)
		}
		if len(a) == 1 {
			return p.Line(results[0].Verified, "%s", verdict(&results[0].Verified))
		}
		return p.Line(results, "%s", strings.Join(texts, "\n\n"))
	}
	return c
}

func verifyInput(cmd *cobra.Command, v *entries.Verified, n *access, keys func() (trusted.List, error), input string, complete bool) error {
	_, notID := synod.ParseTxID(input)
	switch {
	case notID == nil && complete:
		return command.Usagef(cmd, "--complete needs a file, but %s is a transaction ID", input)
	case notID == nil:
		return verifyTransaction(cmd, v, n, input)
	}
	services, err := keys()
	if err != nil {
		return err
	}
	err = verifyFileWith(cmd.Context(), v, n.Env(), input, services, &n.Trust)
	if err == nil && complete && v.Complete == nil {
		return hint.Add(command.Unverified(fmt.Errorf("%s has no manifest, so it does not prove that it is complete", command.InputName(input))),
			"ask for a file from `synod entry export FILE --complete`")
	}
	return err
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
	return verifyFileWith(ctx, v, env, name, services, trust)
}

func verifyFileWith(ctx context.Context, v *entries.Verified, env *command.Env, name string, services trusted.List, trust *command.Trust) error {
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
	err := v.AddFile(ctx, progress.Begin(ctx, "verifying", size).Reader(in), services)
	if errors.As(err, new(entries.LineError)) && !errors.Is(err, receipt.ErrTrust) {
		return hint.Add(command.Unverified(fmt.Errorf("%s: %w", command.InputName(name), err)), trust.KeysHint(err, hint.Of(err)))
	}
	return err
}
