package ledgercmd

import (
	"cmp"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"synod/internal/base/hint"
	"synod/internal/base/textfile"
	"synod/internal/cli/command"
	"synod/internal/verify/report"
	"synod/receipt"
)

// rootVerdict is the JSON of verify-root and verify-fork.
type rootVerdict struct {
	Verified      bool         `json:"verified"`
	Root          rootSummary  `json:"root"`
	Older         *rootSummary `json:"older,omitempty"`
	report.Signer              // of Root
}

type rootSummary struct {
	TransactionID string `json:"transaction_id"`
	Root          string `json:"root"`
	report.Signer
}

func shownRoot(r *receipt.SignedRoot, by report.Signer) rootSummary {
	return rootSummary{TransactionID: r.TxID.String(), Root: hex.EncodeToString(r.Root[:]), Signer: by}
}

func newVerifyRoot(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "verify-root ROOT [ROOT] --service-cert FILE",
		Short: "Verify a signed root offline, or that one extends another",
		Long: `Verifies that the service has signed a root. With two roots, also verifies that
the newer one extends the older one. A file may be a signed root, a response of
/node/root, or a client's state file. The proof comes from --proof, or else from
the response of /node/root?since=. For roots from both sides of a recovery, the
certificate file needs both certificates, or a trust file (--policy) needs
--successions. Exit code 3: verification failed.`,
		Example: "  synod receipt verify-root old.json new.json --proof proof.json --service-cert service_cert.pem",
		Args:    command.Args(cobra.RangeArgs(1, 2)),
	}
	p, trust := command.NewPrinter(env, c), receiptTrustFlags(env, c)
	proofFile := c.Flags().String("proof", "", "file with the response of /node/consistency")
	c.RunE = func(cmd *cobra.Command, a []string) error {
		if *proofFile != "" && len(a) == 1 {
			return command.Usagef(cmd, "--proof needs two roots")
		}
		services, err := trust.Keys(cmd.Context())
		if err != nil {
			return err
		}
		var roots []*rootFile
		for _, name := range a {
			r, err := readRoot(env, name)
			if err != nil {
				return err
			}
			if r.signer, err = report.VerifyRoot(r.Root, services); err != nil {
				return refusedRoot(trust, name, err)
			}
			roots = append(roots, r)
		}
		slices.SortFunc(roots, func(a, b *rootFile) int { return cmp.Compare(a.Root.TxID.SeqNo, b.Root.TxID.SeqNo) })
		older, newer := roots[0].Root, roots[len(roots)-1]
		verdict := rootVerdict{Verified: true, Root: shownRoot(newer.Root, newer.signer), Signer: newer.signer}
		signers := newer.signer.Describe()
		if len(roots) == 1 {
			return p.Line(verdict, "verified: root %x of %s\n%s", older.Root, older.TxID, signers)
		}
		proof, err := proofBetween(env, *proofFile, older, newer)
		if err != nil {
			return err
		}
		twoKeys := roots[0].signer.Describe() != signers
		if twoKeys {
			signers = fmt.Sprintf("%s: %s\n%s: %s", older.TxID, roots[0].signer.Describe(), newer.Root.TxID, signers)
		}
		err = receipt.Consistent(older, newer.Root, proof)
		if twoKeys && errors.Is(err, receipt.ErrFork) {
			return hint.Add(command.Unverified(err), "different keys signed these roots: they are of two services, or a recovery has lost transactions")
		}
		if err != nil {
			return hint.Add(command.Unverified(err), consistencyHint(err, older, newer.Root))
		}
		verdict.Older = new(shownRoot(older, roots[0].signer))
		return p.Line(verdict, "verified: %s extends %s\n%s", newer.Root.TxID, older.TxID, signers)
	}
	return c
}

func newVerifyFork(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "verify-fork FORK --service-cert FILE",
		Short: "Verify offline that a service has signed two histories",
		Long: `Verifies a fork file, as clients and "synod monitor" write it ("-" for standard
input): one key of the service has signed both roots, and the newer root does
not extend the older one. Exit code 0: the file proves a fork. Exit code 3: it
does not.`,
		Example: "  synod receipt verify-fork fork.json --service-cert service_cert.pem",
		Args:    command.Args(cobra.ExactArgs(1)),
	}
	p, trust := command.NewPrinter(env, c), receiptTrustFlags(env, c)
	c.RunE = func(cmd *cobra.Command, a []string) error {
		body, err := command.ReadInput(env, a[0])
		if err != nil {
			return fmt.Errorf("read fork: %w", err)
		}
		fork, err := receipt.ParseFork(body)
		if err != nil {
			return unverifiedFile(a[0], err)
		}
		services, err := trust.Keys(cmd.Context())
		if err != nil {
			return err
		}
		signer, err := report.VerifyFork(fork, services)
		if err != nil {
			return refusedRoot(trust, a[0], err)
		}
		return p.Line(rootVerdict{Verified: true, Root: shownRoot(fork.Newer, signer), Older: new(shownRoot(fork.Older, signer)), Signer: signer},
			"verified: the service has signed two histories\n%s has root %x\n%s has root %x, which does not extend it\n%s",
			fork.Older.TxID, fork.Older.Root, fork.Newer.TxID, fork.Newer.Root, signer.Describe())
	}
	return c
}

func unverifiedFile(name string, err error) error {
	return command.Unverified(fmt.Errorf("%s: %w", command.InputName(name), err))
}

// refusedRoot explains why the root or the fork in the file name does not verify.
func refusedRoot(trust *command.Trust, name string, err error) error {
	switch {
	case errors.Is(err, receipt.ErrTrust):
		return fmt.Errorf("%s: %w", cmp.Or(trust.ServiceCert, trust.Policy), err)
	case errors.Is(err, receipt.ErrWrongService):
		return hint.Add(unverifiedFile(name, err), trust.KeysHint(err, `a recovery changes the certificate: "synod identity history" writes all of them`))
	}
	return unverifiedFile(name, err)
}

// rootFile has what counts in a response of /node/root or /node/consistency, or in a state file.
type rootFile struct {
	Root  *receipt.SignedRoot      `json:"root"`
	Proof receipt.ConsistencyProof `json:"proof"`

	signer report.Signer // set once Root is verified
}

func readRootFile(env *command.Env, name string) (*rootFile, error) {
	body, err := command.ReadInput(env, name)
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", command.InputName(name), err)
	}
	var fields map[string]json.RawMessage
	if body, err = textfile.Decode(body); err == nil {
		err = textfile.UnmarshalUnique(body, &fields)
	}
	f := &rootFile{}
	switch {
	case err != nil:
	case fields["signature"] != nil:
		f.Root, err = receipt.ParseRoot(body)
	default:
		err = textfile.Unmarshal(body, f)
	}
	if err != nil {
		return nil, unverifiedFile(name, err)
	}
	return f, nil
}

func readRoot(env *command.Env, name string) (*rootFile, error) {
	f, err := readRootFile(env, name)
	if err == nil && f.Root == nil {
		err = unverifiedFile(name, errors.New("it has no signed root: use a response of /node/root, or a state file"))
	}
	return f, err
}

// proofBetween returns the proof in a file, or else the one that came with the newer root.
func proofBetween(env *command.Env, file string, older *receipt.SignedRoot, newer *rootFile) (receipt.ConsistencyProof, error) {
	if file != "" {
		f, err := readRootFile(env, file)
		if err != nil {
			return nil, err
		}
		return f.Proof, nil
	}
	if older.TxID.SeqNo == newer.Root.TxID.SeqNo {
		return nil, nil // a proof in its file is for a third root
	}
	return newer.Proof, nil
}

func consistencyHint(err error, older, newer *receipt.SignedRoot) string {
	if errors.Is(err, receipt.ErrFork) {
		return "keep these files: the service was forked or rolled back, or a recovery has lost transactions"
	}
	return fmt.Sprintf("--proof needs the response of /node/consistency?from=%d&to=%d, from a node that has the newer root", older.TxID.SeqNo, newer.TxID.SeqNo)
}
