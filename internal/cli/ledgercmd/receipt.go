package ledgercmd

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"synod"
	"synod/internal/base/hint"
	"synod/internal/base/textfile"
	"synod/internal/cli/command"
	"synod/internal/cli/verdict"
	"synod/internal/crypto/trusted"
	"synod/internal/verify/report"
	"synod/receipt"
)

// NewReceipt makes the command synod receipt.
func NewReceipt(env *command.Env) *cobra.Command {
	return command.NewGroup("receipt", "Fetch receipts, and verify them offline",
		newReceiptGet(env), newReceiptVerify(env), newVerifyRoot(env), newVerifyFork(env))
}

func newReceiptGet(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "get TRANSACTION",
		Short: "Fetch the receipt of a transaction",
		Long: `Waits until the transaction is committed, fetches its receipt, verifies it
against the service's certificate and prints it as JSON, or writes it to --out.`,
		Example: "  synod receipt get 2.17 --service-cert service_cert.pem --out receipt.json",
		Args:    command.Args(cobra.ExactArgs(1)),
	}
	p, n := command.NewPrinter(env, c), command.NewConn(env, c)
	out := c.Flags().String("out", "", "write the receipt to this file")
	as := c.Flags().String("as", "", "use the client certificate NAME_cert.pem with NAME_privk.pem")
	c.RunE = func(cmd *cobra.Command, a []string) error {
		id, err := synod.ParseTxID(a[0])
		if err != nil {
			return command.Usagef(cmd, "%w", err)
		}
		opts, err := env.Keys().ClientCertificate(*as)
		if err != nil {
			return err
		}
		ctx, cl, done, err := n.Dial(cmd.Context(), opts...)
		if err != nil {
			return err
		}
		defer done()
		if err := cl.WaitCommitted(ctx, id); err != nil {
			return err
		}
		v, err := cl.Receipt(ctx, id, receipt.Options{})
		if err != nil {
			if errors.As(err, new(*synod.Error)) || command.Unreachable(err) {
				return err
			}
			return hint.Add(command.Unverified(err), report.Hint(err))
		}
		body := append(bytes.TrimSpace(v.JSON), '\n')
		if *out == "" {
			_, err := p.Raw().Write(body)
			return err
		}
		if err := command.Save(env.Stderr, *out, body); err != nil {
			return err
		}
		service, err := trusted.Parse(cl.ServiceCertificate())
		if err != nil {
			return err
		}
		what := fmt.Sprintf("the receipt of %s, verified", id)
		if v.Result.IsSignature {
			what = fmt.Sprintf("a signed root, which proves no transaction: the node says that %s is a signature", id)
		}
		return p.Line(map[string]any{"transaction_id": id.String(), "file": *out, "is_signature": v.Result.IsSignature, "trusted": service.Fingerprint()},
			"wrote %s: %s\ntrusted key %s", *out, what, service.Fingerprint())
	}
	return c
}

// entryFileMax bounds the file of --entry, in bytes. CCF can be set to write larger entries than Synod.
const entryFileMax = 256 << 20

func newReceiptVerify(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "verify RECEIPT --service-cert FILE",
		Short: "Verify a receipt offline",
		Long: `Verifies a receipt, JSON or COSE ("-" for standard input), against the service's
certificate, without network access. It reads what the portal and the clients
save. Of a saved result, it verifies only the receipt.
--claim, --claim-file and --claim-digest also check the application's claim;
--tx checks the transaction. Prints each step; "not reached": not checked,
because an earlier step failed. The certificate file may contain several
certificates, as written by "synod identity history"; the receipt must verify
with one of them, which the output names.
A trust file (--policy) replaces the certificate. For a receipt from after a
later recovery, add --successions.
Exit code 3: verification failed.`,
		Example: "  synod receipt verify receipt.json --service-cert service_cert.pem --claim 'Hello'",
		Args:    command.Args(cobra.ExactArgs(1)),
	}
	p := command.NewPrinter(env, c)
	f := c.Flags()
	trust := receiptTrustFlags(env, c)
	claim := f.String("claim", "", "text whose SHA-256 the application claimed")
	claimFile := f.String("claim-file", "", "file whose SHA-256 the application claimed")
	claimDigest := f.String("claim-digest", "", "claims digest, 64 hex digits")
	tx := f.String("tx", "", "transaction that the receipt must prove")
	entry := f.String("entry", "", "file with the ledger entry that the receipt must prove")
	endorsements := f.String("endorsements", "", "for COSE receipts from before a recovery: JSON with the service's endorsements")
	c.RunE = func(cmd *cobra.Command, a []string) error {
		services, err := trust.Keys(cmd.Context())
		if err != nil {
			return err
		}
		opts := receipt.Options{}
		if opts.Claims, err = claims(cmd, *claim, *claimFile, *claimDigest); err != nil {
			return err
		}
		if *entry != "" {
			if opts.Entry, err = textfile.ReadBytes(*entry, entryFileMax); err != nil {
				return fmt.Errorf("read entry: %w", err)
			}
			if len(opts.Entry) == 0 {
				return command.Unverified(fmt.Errorf("--entry: %s is empty, and no receipt proves an empty entry", *entry))
			}
		}
		if *tx != "" {
			if opts.TxID, err = synod.ParseTxID(*tx); err != nil {
				return command.Usagef(cmd, "--tx: %w", err)
			}
		}
		if *endorsements != "" {
			if opts.Endorsements, err = readEndorsements(*endorsements); err != nil {
				return err
			}
		}
		body, err := command.ReadInput(env, a[0])
		if err != nil {
			return fmt.Errorf("read receipt: %w", err)
		}
		v, err := report.VerifyReceipt(body, services, opts)
		if errors.Is(err, receipt.ErrTrust) {
			return fmt.Errorf("%s: %w", cmp.Or(trust.ServiceCert, trust.Policy), err)
		}
		v.Hint = trust.KeysHint(err, v.Hint)
		if perr := printVerdict(p, v); perr != nil {
			return perr
		}
		if err != nil {
			return hint.Add(command.Unverified(fmt.Errorf("%s: %w", command.InputName(a[0]), err)), v.Hint)
		}
		return nil
	}
	return c
}

func receiptTrustFlags(env *command.Env, c *cobra.Command) *command.Trust {
	return command.NewOfflineTrust(env, c, "the service's certificate, or all its certificates before and after recoveries, PEM")
}

// claims is the digest that the flags ask for, or nil.
func claims(cmd *cobra.Command, text, file, digest string) (*[32]byte, error) {
	given := 0
	for _, s := range []string{text, file, digest} {
		if s != "" {
			given++
		}
	}
	if given > 1 {
		return nil, command.Usagef(cmd, "--claim, --claim-file and --claim-digest exclude each other")
	}
	var d [32]byte
	switch {
	case text != "":
		d = sha256.Sum256([]byte(text))
	case file != "":
		f, err := os.Open(file) //nolint:gosec // the user names the file
		if err != nil {
			return nil, fmt.Errorf("read claim: %w", err)
		}
		h := sha256.New()
		_, err = io.Copy(h, f) // it may be larger than the memory
		if err = errors.Join(err, f.Close()); err != nil {
			return nil, fmt.Errorf("read claim: %w", err)
		}
		d = [32]byte(h.Sum(nil))
	case digest != "":
		b, err := hex.DecodeString(strings.TrimSpace(digest))
		if err != nil || len(b) != len(d) {
			return nil, command.Usagef(cmd, "--claim-digest: want 64 hex digits")
		}
		copy(d[:], b)
	default:
		return nil, nil
	}
	return &d, nil
}

// readEndorsements reads the response of a service: {"endorsements":[base64, …]}.
func readEndorsements(file string) ([][]byte, error) {
	b, err := textfile.Read(file)
	if err != nil {
		return nil, fmt.Errorf("read endorsements: %w", err)
	}
	var body struct {
		Endorsements [][]byte `json:"endorsements"`
	}
	if err := textfile.UnmarshalUnique(b, &body); err != nil {
		return nil, fmt.Errorf("%s: invalid JSON of endorsements: %w", file, err)
	}
	if unknown, _ := textfile.CheckKeys(b, &body); body.Endorsements == nil && len(unknown) > 0 {
		return nil, fmt.Errorf("%s: %w", file, unknown[0])
	}
	return body.Endorsements, nil
}

// printVerdict prints what became of a receipt, and each step that led there.
func printVerdict(p *command.Printer, v *report.Receipt) error {
	if p.WantsJSON() {
		return p.JSON(v)
	}
	if v.Verified {
		fmt.Fprintf(p.Out, "%s\n%s\n", receiptText(v), v.Describe())
	} else {
		fmt.Fprintln(p.Out, "NOT verified")
	}
	for _, s := range v.Steps {
		if _, err := fmt.Fprintf(p.Out, "%-11s  %s%s\n", s.Result, s.Name, command.Prefixed(": ", verdict.OneLine(s.Value))); err != nil {
			return err
		}
	}
	return nil
}

// receiptText is the first line for an accepted receipt. Anybody can cut a receipt down to its leaf,
// so such a one does not begin with "verified".
func receiptText(v *report.Receipt) string {
	if v.IsSignature {
		return fmt.Sprintf("verified: %s receipt of a signature over root %s. It proves no transaction", v.Kind, v.Root)
	}
	if v.TransactionID.IsZero() {
		return fmt.Sprintf("signed hash only: %s receipt of a hash under root %s. It proves no transaction ID and no claims", v.Kind, v.Root)
	}
	return fmt.Sprintf("verified: %s receipt of transaction %s", v.Kind, v.TransactionID)
}
