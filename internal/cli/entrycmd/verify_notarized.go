package entrycmd

import (
	"context"
	"errors"
	"fmt"
	"io/fs"

	"github.com/spf13/cobra"

	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/ledgerapp/entries"
)

func newVerifyFile(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "verify-file FILE --receipt RECEIPT",
		Short: "Verify a notarized file against its receipt, offline",
		Long: `Verifies the receipt, and that its entry is the digest of the file ("-" for standard
input). It needs no ledger and no user: only a trust file (--policy) or --service-cert.
Exit code 3: the file or the receipt differs.`,
		Example: `  synod entry verify-file contract.pdf --receipt contract.receipt.json --service-cert service_cert.pem
  synod entry verify-file consent.pdf --receipt consent.receipt.json --salt consent.salt --policy trust.json`,
		Args: command.Args(cobra.ExactArgs(1)),
	}
	p, trust := newPrinter(env, c), command.NewOfflineTrust(env, c, command.CertUsage)
	receipt := c.Flags().String("receipt", "", "the file's receipt")
	readSalt := addSaltFile(c)
	c.RunE = func(cmd *cobra.Command, a []string) error {
		file := a[0]
		if *receipt == "" {
			return command.Usagef(cmd, "pass the file's receipt with --receipt. `synod entry find` names its transaction, and `synod entry get TRANSACTION --receipt FILE --metadata` saves it")
		}
		if *receipt == "-" && file == "-" {
			return command.Usagef(cmd, "only one of the file and its receipt can be standard input")
		}
		salt, err := readSalt()
		if err != nil {
			return err
		}
		v, err := verifyOneReceipt(cmd.Context(), env, *receipt, trust)
		if err != nil {
			return err
		}
		d, _, err := digestOfFile(cmd.Context(), env, file, salt)
		if err != nil {
			return err
		}
		if err := entries.MatchFile(*v.Entry, d); err != nil {
			return command.Unverified(fmt.Errorf("the receipt does not prove %s: %w", command.InputName(file), err))
		}
		out := newNotarized(file, d, *v.Entry, v.Trusted)
		out.Receipt = *receipt
		text := describe(*v.Entry)
		if out.Writer == "" {
			text += "The receipt has no metadata, so it proves no writer, time or tags.\n"
		}
		return p.Line(out, "verified: %s is notarized by entry %s\n%s%s", oneLine(command.InputName(file), 1000), out.TransactionID, text, v.Signers[0].Describe())
	}
	return c
}

// verifyOneReceipt verifies a file that must prove exactly one entry, with its contents.
func verifyOneReceipt(ctx context.Context, env *command.Env, name string, trust *command.Trust) (*entries.Verified, error) {
	var v entries.Verified
	err := verifyFile(ctx, &v, env, name, trust)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, hint.Add(err, "check --receipt, and --service-cert or --policy")
	case err != nil:
		return nil, err
	case v.Entry != nil:
		return &v, nil
	case v.Complete != nil:
		err = fmt.Errorf("%s is a complete export, not a receipt", command.InputName(name))
	case v.Entries == 1:
		err = fmt.Errorf("%s hides its entry, so no file can be compared with it", command.InputName(name))
	default:
		err = fmt.Errorf("%s has %d entries, not one", command.InputName(name), v.Entries)
	}
	return nil, hint.Add(command.Unverified(err), "pass a receipt from `synod entry notarize --receipt` or `synod entry get --receipt`")
}
