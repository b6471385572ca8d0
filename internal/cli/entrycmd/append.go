package entrycmd

import (
	"bytes"
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"

	"synod/internal/base/hint"
	"synod/internal/base/textfile"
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
Nobody can change or delete a single entry.`,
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
		warnIfFile(env, a[0])
		return a[0], nil
	case len(a) == 0 && file == "" && command.IsTerminal(env.Stdin):
		return "", command.Usagef(cmd, "pass the contents as TEXT, with --file, or on standard input")
	case file == "":
		file = "-"
	}
	return readContents(env, file)
}

// warnIfFile is for a user who has forgotten --file. Scripts may mean the name, so it is no error.
func warnIfFile(env *command.Env, text string) {
	info, err := os.Stat(text)
	if err == nil && info.Mode().IsRegular() {
		command.Warn(env, "the entry is the name %q, not that file's contents. For those, pass --file, or use `synod entry notarize`", text)
	}
}

// inputMax is the size of the longest input whose text can fit into an entry: UTF-16 with its mark.
const inputMax = 2*wire.ContentsMax + 2

const notarizeHint = "`synod entry notarize` records the digest of a file of any kind and size"

// readContents returns the text of a file, or of standard input for "-".
func readContents(env *command.Env, file string) (string, error) {
	in, _, err := openExactly(env, file)
	if err != nil {
		return "", err
	}
	defer in.Close()
	name := command.InputName(file)
	raw, err := io.ReadAll(io.LimitReader(in, inputMax+1))
	if err != nil {
		return "", err
	}
	text, err := textfile.Decode(raw)
	switch {
	case len(raw) > inputMax, len(text) > wire.ContentsMax:
		return "", hint.Add(fmt.Errorf("%s is too large: an entry has at most %d bytes", name, wire.ContentsMax), notarizeHint)
	case err != nil:
		return "", hint.Add(fmt.Errorf("%s: %w", name, err), "an entry is text. "+notarizeHint)
	case len(text) == 0: // usually, the command before the pipe has failed
		return "", hint.Add(fmt.Errorf("%s is empty", name), `to append an empty entry, pass "" as TEXT`)
	case !bytes.Equal(text, raw):
		command.Warn(env, "the entry is the text of %s in UTF-8 without a byte-order mark, so its bytes differ. To prove the exact bytes, use `synod entry notarize`", name)
	}
	return string(text), nil
}
