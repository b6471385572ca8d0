package entrycmd

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/ledgerapp/entries"
	"synod/internal/ledgerapp/wire"
)

func newFind(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "find FILE",
		Short: "List the entries that notarize a file, oldest first",
		Long: `Hashes the file ("-" for standard input), asks the ledger for that digest, and verifies
the receipt of each entry. Times are in UTC, by the clock of the service's host.
No receipt proves that there are no other entries. -o json prints a line for each.
Exit code 7: the node lists no entry for the file.`,
		Example: "  synod entry find contract.pdf\n  synod entry find consent.pdf --salt consent.salt",
		Args:    command.Args(cobra.ExactArgs(1)),
	}
	p, n := newPrinter(env, c), newAccess(env, c)
	addFilters(c)
	readSalt := addSaltFile(c)
	limit := command.AddLimit(env, c, 100)
	c.RunE = func(cmd *cobra.Command, a []string) error {
		query, err := selection(cmd)
		if err != nil {
			return err
		}
		salt, err := readSalt()
		if err != nil {
			return err
		}
		d, _, err := digestOfFile(cmd.Context(), env, a[0], salt)
		if err != nil {
			return err
		}
		l, err := n.connect(cmd)
		if err != nil {
			return err
		}
		defer l.Close()
		found, more, err := l.FindFile(cmd.Context(), query, d, limit())
		if err != nil {
			return err
		}
		mayBeGone := noteHorizon(cmd.Context(), env, l, query)
		if len(found) == 0 {
			return notFound(a[0], d, mayBeGone)
		}
		if more && !cmd.Flags().Changed("limit") {
			command.Warn(env, "the file has more than these %d entries; --limit 0 lists all", limit())
		}
		return printFound(p, a[0], d, found)
	}
	return c
}

func notFound(file string, d wire.FileDigest, mayBeGone bool) error {
	advice := "if the file was notarized with a salt, pass --salt"
	if d.Kind == wire.SaltedDigest {
		advice = "check that the salt is this file's"
	}
	if mayBeGone {
		advice = "retention may have removed its entry. A saved receipt still proves it: use `synod entry verify-file`. Otherwise, " + advice
	}
	err := fmt.Errorf("%w: the node lists no entry for %s (%s %x). That is reported by the node, and not verified", command.ErrNotFound, command.InputName(file), d.Kind, d.Value)
	return hint.Add(err, advice+". One changed byte gives another digest. Entries that a node of release 0.3.0 wrote are not indexed: use `synod entry verify-file`")
}

func printFound(p *command.Printer, file string, d wire.FileDigest, found []entries.Proven) error {
	var rows [][]string
	for _, e := range found {
		out := newNotarized(file, d, e.Entry, e.Signer.Trusted)
		if !p.WantsJSON() {
			rows = append(rows, []string{
				out.TransactionID, cmp.Or(oneLine(out.Time, 40), "-"), oneLine(out.CollectionID, 60),
				oneLine(strings.Join(out.Tags, ","), 40), cmp.Or(oneLine(out.Writer, 256), "-"),
			})
		} else if err := p.JSONLine(out); err != nil {
			return err
		}
	}
	if p.WantsJSON() {
		return nil
	}
	return p.Table(nil, []string{"transaction", "time", "collection", "tags", "writer"}, rows)
}
