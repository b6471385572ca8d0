package entrycmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"os"
	"runtime"
	"strings"

	"github.com/spf13/cobra"

	"synod"
	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/base/progress"
	"synod/internal/cli/command"
	"synod/internal/cli/pemfile"
	"synod/internal/ledgerapp/wire"
	"synod/internal/verify/report"
	"synod/receipt"
)

// verified is what receipts have proved.
type verified struct {
	Entries  int         `json:"entries"`
	First    synod.TxID  `json:"first"`
	Last     synod.TxID  `json:"last"`
	Entry    *wire.Entry `json:"entry,omitempty"` // if there is only one
	Unproven []string    `json:"unproven"`
	// Trusted is the key of the last entry. Signers has all: a file of certificates may list unrelated services.
	Trusted *string     `json:"trusted"`
	Signers []signedRun `json:"signers"`
}

// signedRun is a sequence of entries for which the same key vouches.
type signedRun struct {
	report.Signer
	Entries int        `json:"entries"`
	First   synod.TxID `json:"first"`
	Last    synod.TxID `json:"last"`
}

// add demands the ledger's order, which finds duplicates without a list of all transactions.
func (v *verified) add(e proven) error {
	id, err := synod.ParseTxID(e.TransactionID)
	switch {
	case err != nil:
		return err
	case id == v.Last:
		return fmt.Errorf("transaction %s appears twice", id)
	case id.SeqNo <= v.Last.SeqNo || id.View < v.Last.View:
		return fmt.Errorf("transaction %s follows %s: it appears twice, or the order was changed", id, v.Last)
	}
	v.First, v.Last, v.Entry = cmp.Or(v.First, id), id, nil
	v.Entries++
	if v.Entries == 1 {
		v.Entry = &e.Entry
	}
	v.Trusted = e.signer.Trusted
	if len(v.Signers) == 0 || v.Signers[len(v.Signers)-1].Describe() != e.signer.Describe() {
		v.Signers = append(v.Signers, signedRun{Signer: e.signer, First: id})
	}
	run := &v.Signers[len(v.Signers)-1]
	run.Entries++
	run.Last = id
	return nil
}

// limits says what is not verified, and which keys vouch for the rest.
func (v *verified) limits() string {
	text := []string{"Receipts do not prove tags, or that no entry is missing."}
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
offline, and needs only --service-cert. That file may have several certificates, as
"synod identity history" writes them. A receipt proves an entry's contents, collection
and transaction. It does not prove tags, or that an export is complete.
Exit code 3: verification failed.`,
		Example: "  synod entry verify 2.41\n  synod entry verify audit.jsonl --service-cert service_cert.pem",
		Args:    command.Args(cobra.ExactArgs(1)),
	}
	p, n := newPrinter(env, c), newAccess(env, c)
	c.RunE = func(cmd *cobra.Command, a []string) (err error) {
		v := verified{Unproven: []string{"tags", "completeness"}}
		if _, notID := synod.ParseTxID(a[0]); notID != nil {
			err = v.file(cmd.Context(), env, a[0], n.ServiceCert)
		} else {
			err = v.transaction(cmd, n, a[0])
		}
		if err != nil {
			return err
		}
		if e := v.Entry; e != nil {
			return p.Line(v, "verified: entry %s\n  collection  %s\n  contents    %s\n%s", v.First, oneLine(e.CollectionID, wire.CollectionIDMax), oneLine(e.Contents, 1000), v.limits())
		}
		return p.Line(v, "verified: %d entries, from %s to %s\n%s", v.Entries, v.First, v.Last, v.limits())
	}
	return c
}

func (v *verified) transaction(cmd *cobra.Command, n *access, id string) error {
	// Otherwise, a forged receipt with such a name would seem to verify.
	if info, err := os.Stat(id); err == nil && !info.IsDir() {
		return command.Usagef(cmd, "%s is both a transaction ID and a file: pass ./%[1]s for the file, or change the directory", id)
	}
	e, err := n.get(cmd, &wire.Record{Proof: wire.Proof{TransactionID: id}})
	if err != nil {
		return err
	}
	return v.add(e)
}

func (v *verified) file(ctx context.Context, env *command.Env, name, certFile string) error {
	if certFile == "" {
		return client.ErrNoServiceCertificate
	}
	services, err := pemfile.ReadTrusted(certFile)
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
	err = v.stream(ctx, progress.Begin(ctx, "verifying", size).Reader(in), &verifier{services: services})
	if errors.As(err, new(lineError)) && !errors.Is(err, receipt.ErrTrust) {
		return command.Unverified(fmt.Errorf("%s: %w", command.InputName(name), err))
	}
	return err
}

func (v *verified) stream(ctx context.Context, in io.Reader, by *verifier) error {
	return inBatches(joinIndented(lines(ctx, in)), func(batch []line) error {
		entries := make([]proven, len(batch))
		good, err := inParallel(len(batch), runtime.GOMAXPROCS(0), func(i int) error {
			r, err := wire.ParseRecord(batch[i].text)
			if err == nil {
				entries[i], err = by.verify(r)
			}
			return err
		})
		for i, e := range entries[:good] {
			if err := v.add(e); err != nil {
				return lineError{batch[i].number, err}
			}
		}
		if err != nil {
			return lineError{batch[good].number, err}
		}
		return nil
	})
}

// joinIndented takes all from a line "{" on as one line: a receipt that was saved as indented JSON.
func joinIndented(all iter.Seq2[line, error]) iter.Seq2[line, error] {
	return func(yield func(line, error) bool) {
		var whole line
		for l, err := range all {
			if len(whole.text) > lineMax {
				err = lineError{whole.number, fmt.Errorf("indented JSON of more than %d bytes: want one receipt, or one entry on each line", lineMax)}
			}
			if err == nil && (whole.text != nil || string(l.text) == "{") {
				whole = line{cmp.Or(whole.number, l.number), append(append(whole.text, l.text...), '\n')}
			} else if !yield(l, err) || err != nil {
				return
			}
		}
		if whole.text != nil {
			yield(whole, nil)
		}
	}
}
