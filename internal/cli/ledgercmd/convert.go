package ledgercmd

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/crypto/cose"
	"synod/internal/crypto/trusted"
	"synod/internal/store/check"
	"synod/internal/store/ledger"
	"synod/internal/store/snapshot"
	"synod/internal/store/wholefile"
	"synod/internal/verify/ledgercheck"
	"synod/receipt"
)

func newLedgerConvertSnapshot(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "convert-snapshot FILE DIR... --out DIR",
		Short: "Copy a snapshot, with a COSE receipt in place of its JSON receipt",
		Long: `Writes a copy of a snapshot that has a COSE receipt, for releases of CCF that
read no other. The service's signature comes from the ledger in the directories,
which needs the files from the snapshot's evidence to the signature after it.
The snapshot and its copy must verify with the service's certificate. The copy
has the same name, and no file is replaced.

Nodes write COSE receipts themselves while signatures are COSE-only.`,
		Example: "  synod ledger convert-snapshot snapshots/snapshot_8_9.committed ledger --out converted --service-cert service_cert.pem",
		Args:    command.Args(cobra.MinimumNArgs(2)),
	}
	p := command.NewPrinter(env, c)
	trust := command.NewOfflineTrust(env, c, "certificate of the service that made the snapshot, PEM")
	out := c.Flags().String("out", "", "directory for the copy")
	c.RunE = func(cmd *cobra.Command, a []string) error {
		if *out == "" || !trust.Given() {
			return command.Usagef(cmd, "pass --out and --service-cert or --policy")
		}
		name, ok := ledger.ParseSnapshotName(filepath.Base(a[0]))
		if !ok || !name.Committed {
			return command.Usagef(cmd, "%s is not named like snapshot_8_9.committed: pass a complete snapshot under its own name", a[0])
		}
		keys, err := trust.Keys(cmd.Context())
		if err != nil {
			return err
		}
		dirs, done, err := command.OpenLedger(cmd.Context(), env, a[1:])
		if err != nil {
			return err
		}
		defer done()
		v := &conversion{path: a[0], name: name, dirs: dirs}
		err = v.verify(keys)
		if err != nil {
			return err
		}
		copied := filepath.Join(*out, name.String())
		err = v.write(cmd.Context(), copied)
		if err != nil {
			return err
		}
		signer := v.signer.Fingerprint()
		return p.Line(map[string]any{"file": copied, "trusted": signer}, "wrote %s with a COSE receipt of the trusted key %s", copied, signer)
	}
	return c
}

// conversion gives one snapshot a COSE receipt.
type conversion struct {
	path string
	name ledger.SnapshotName
	dirs []string // of the ledger

	// These are set by verify.
	signer trusted.Identity
	proof  *snapshot.Proof
}

// verify finds the trusted key that has signed the snapshot.
func (v *conversion) verify(keys trusted.List) error {
	var refused error
	for _, key := range keys {
		proof, err := verifySnapshot(v.path, snapshot.Trust{Service: key.PEM(), Name: v.name})
		if err == nil {
			v.signer, v.proof = key, proof
			return nil
		}
		refused = errors.Join(refused, err)
	}
	return snapshotError(fmt.Errorf("%s: %w", v.path, refused),
		"pass the certificate that the service had when it made the snapshot, or take another copy of the snapshot")
}

// snapshotError marks a failed verification. A file that cannot be read is none.
func snapshotError(err error, advice string) error {
	if err == nil || errors.As(err, new(*os.PathError)) {
		return err
	}
	return hint.Add(command.Unverified(err), advice)
}

// write writes the copy. It gets its name only after it has verified, because a node would use it.
func (v *conversion) write(ctx context.Context, to string) error {
	_, err := os.Lstat(to)
	if err == nil {
		return hint.Add(fmt.Errorf("%s already exists", to), "name another directory with --out")
	}
	if v.proof.Signer == "" {
		return hint.Add(fmt.Errorf("%s already has a COSE receipt", v.path), "use it as it is")
	}
	from, err := os.Open(v.path)
	if err != nil {
		return err
	}
	defer from.Close()
	text, err := io.ReadAll(io.NewSectionReader(from, v.proof.Size, snapshot.ReceiptMax))
	if err != nil {
		return err
	}
	signed, evidence, err := v.coseReceipt(ctx, text)
	if err != nil {
		return err
	}
	partial := to + ".partial"
	err = writeSnapshot(partial, io.NewSectionReader(from, 0, v.proof.Size), signed)
	if err == nil {
		_, err = verifySnapshot(partial, snapshot.Origin{Service: string(v.signer.PEM()), Evidence: evidence}.Trust(v.name))
		err = snapshotError(err, "pass the ledger of the service that made the snapshot")
	}
	if err != nil {
		_ = os.Remove(partial) // it may not exist
		return err
	}
	return wholefile.Rename(partial, to)
}

// errFound ends the visit of a ledger.
var errFound = errors.New("found")

// coseReceipt returns the COSE receipt with the proof of a JSON receipt, and the entry that it is for.
func (v *conversion) coseReceipt(ctx context.Context, text []byte) (signed []byte, evidence *ledger.Entry, err error) {
	old, err := receipt.Parse(text)
	if err != nil {
		return nil, nil, err
	}
	leaf := old.LeafComponents
	if leaf == nil {
		return nil, nil, snapshot.ErrSignatureReceipt
	}
	proof := cose.InclusionProof{WriteSetDigest: leaf.WriteSetDigest, CommitEvidence: leaf.CommitEvidence, ClaimsDigest: leaf.ClaimsDigest, Path: old.Proof}
	visit := func(e ledgercheck.Entry) error {
		if e.TxID == v.proof.Evidence {
			evidence = e.Entry
		}
		root, known := e.RootAt(e.TxID.SeqNo - 1)
		if evidence == nil || !known || root != old.Root() {
			return nil
		}
		var err error
		signed, err = cose.Receipt(check.Decode(e.Entry).ServiceSignature(), proof)
		if err != nil {
			return fmt.Errorf("transaction %s has no signature of the service, as in ledgers from before CCF 6: %w", e.TxID, err)
		}
		return errFound
	}
	// Whose ledger this is does not matter: the finished copy is verified with the trusted key.
	options := ledgercheck.Options{Part: &ledgercheck.Part{First: v.name.Evidence}, Sparse: true, Visit: visit}
	_, err = ledgercheck.Inspect(ctx, options, v.dirs...)
	switch {
	case signed != nil:
		return signed, evidence, nil
	case err != nil:
		return nil, nil, command.LedgerError(err)
	}
	return nil, nil, hint.Add(fmt.Errorf("the ledger lacks transaction %s, or the signature of its receipt", v.proof.Evidence),
		"add this service's ledger files from that transaction on, or run synod ledger download again")
}

// writeSnapshot writes a snapshot's entry and its receipt to disk.
func writeSnapshot(path string, entry io.Reader, signed []byte) error {
	err := wholefile.MkdirAll(filepath.Dir(path), 0o700)
	if err != nil {
		return err
	}
	return wholefile.CreateFunc(path, 0o600, func(f *os.File) error {
		_, err := io.Copy(f, io.MultiReader(entry, bytes.NewReader(signed)))
		return err
	})
}
