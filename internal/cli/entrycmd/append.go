package entrycmd

import (
	"fmt"

	"github.com/spf13/cobra"

	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/ledgerapp/entries"
	"synod/internal/ledgerapp/wire"
)

func newAppend(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "append [TEXT]",
		Short: "Append an entry, and verify its receipt",
		Long: `The contents are TEXT, the text of --file, or standard input. The entry is written
once, also if the request must be repeated. The command waits for the commit.
Nobody can change or delete an entry.`,
		Example: `  synod entry append "hello"
  synod entry append --file report.json --collection reports --tag q4 --receipt receipt.json`,
		Args: command.Args(cobra.MaximumNArgs(1)),
	}
	p, n, f := newPrinter(env, c), newAccess(env, c), c.Flags()
	var e wire.Entry
	f.StringVar(&e.CollectionID, "collection", wire.DefaultCollection, "collection of the entry")
	f.StringSliceVar(&e.Tags, "tag", nil, "tag of the entry; may be repeated")
	file := f.String("file", "", "read the contents from this file")
	saveAs := addReceiptFile(c)
	c.RunE = func(cmd *cobra.Command, a []string) (err error) {
		if e.Contents, err = contents(env, cmd, a, *file); err != nil {
			return err
		}
		if err := entries.Check(e); err != nil {
			return err
		}
		if err := checkReceiptFile(cmd, *saveAs); err != nil {
			return err
		}
		l, err := n.connect(cmd)
		if err != nil {
			return err
		}
		defer l.Close()
		warnIfPublic(env, l)
		id, err := l.Append(cmd.Context(), e, *saveAs)
		if err != nil {
			return err
		}
		return p.Line(map[string]string{"transactionId": id, "collectionId": e.CollectionID, "trusted": l.TrustedFingerprint()},
			"appended %s to %s: committed, receipt verified", id, e.CollectionID)
	}
	return c
}

func contents(env *command.Env, cmd *cobra.Command, a []string, file string) (string, error) {
	switch {
	case len(a) == 1 && file != "":
		return "", command.Usagef(cmd, "both TEXT and --file give the contents: pass one")
	case len(a) == 1 && a[0] != "-":
		return a[0], nil
	case len(a) == 0 && file == "" && command.IsTerminal(env.Stdin):
		return "", command.Usagef(cmd, "pass the contents as TEXT, with --file, or on standard input")
	case file == "":
		file = "-"
	}
	text, err := command.ReadText(env, file)
	if err == nil && len(text) == 0 { // usually, the command before the pipe has failed
		err = hint.Add(fmt.Errorf("%s is empty", command.InputName(file)), `to append an empty entry, pass "" as TEXT`)
	}
	return string(text), err
}
