package entrycmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"os"

	"github.com/spf13/cobra"

	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/ledgerapp/wire"
	"synod/internal/store/wholefile"
)

const receiptHelp = "save the receipt in this new file; it includes the contents"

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
	file, saveAs := f.String("file", "", "read the contents from this file"), f.String("receipt", "", receiptHelp)
	c.RunE = func(cmd *cobra.Command, a []string) (err error) {
		if e.Contents, err = contents(env, cmd, a, *file); err != nil {
			return err
		}
		if err := check(e); err != nil {
			return err
		}
		if err := checkNew(*saveAs); err != nil {
			return err
		}
		l, err := n.connect(cmd)
		if err != nil {
			return err
		}
		defer l.Close()
		l.warnIfPublic(env)
		id, err := l.append(cmd.Context(), e, *saveAs)
		if err != nil {
			return err
		}
		return p.Line(map[string]string{"transactionId": id, "collectionId": e.CollectionID, "trusted": l.services[0].Fingerprint()},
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

// checkNew makes sure that a receipt can be saved, and replaces no other.
func checkNew(name string) error {
	if name == "" {
		return nil
	}
	f, err := wholefile.Create(name, 0o600)
	if err != nil {
		return fmt.Errorf("--receipt needs a new file: %w", err)
	}
	return errors.Join(f.Close(), os.Remove(name))
}

func saveReceipt(name string, r wire.Record) error {
	if name == "" {
		return nil
	}
	return wholefile.Write(name, jsonLine(r.Proof), 0o600)
}

func (l *ledger) append(ctx context.Context, e wire.Entry, saveAs string) (id string, _ error) {
	res, err := l.Call(ctx, write(e, url.Values{"waitForCommit": {"true"}}))
	if errors.As(err, new(*client.CommitError)) || errors.As(err, new(*client.ReceiptError)) {
		err = hint.Add(err, "the entry may be written: check with `synod entry list --reverse` before you append it again")
	}
	if err != nil {
		return "", err
	}
	r := wire.Record{CollectionID: &e.CollectionID, Contents: &e.Contents}
	if json.Unmarshal(res.Body, &r.Proof) != nil || r.ApplicationClaims == nil {
		r.Proof = wire.Proof{} // the response to a repeat can lack it, and prove fetches it
	}
	id = res.TxID.String()
	r.TransactionID = id
	if _, err = l.prove(ctx, &r); err == nil {
		err = saveReceipt(saveAs, r)
	}
	return id, hint.Add(err, "transaction "+id+" is committed, so do not append the entry again. `synod entry get "+id+" --receipt FILE` saves its receipt")
}
