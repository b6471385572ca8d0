package govcmd

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/crypto/identity"
	"synod/internal/store/keyfile"
)

// curves are the names that --curve takes (CCF: python/utils/keygenerator.sh).
var curves = map[string]identity.Curve{
	"secp384r1": "Secp384R1",
	"secp256r1": "Secp256R1",
}

func newKeygen(env *command.Env, who string) *cobra.Command {
	c := &cobra.Command{
		Use:   "keygen --name NAME",
		Short: "Make a " + who + "'s key and certificate",
		Long: `Writes NAME_privk.pem and NAME_cert.pem, with --enc-key also the RSA key
NAME_enc_privk.pem and its public half NAME_enc_pubk.pem, which makes a member
a holder of a recovery share. Private keys are readable by their owner only;
existing files are never overwritten.`,
		Example: "  synod " + who + " keygen --name " + who + "0",
		Args:    command.Args(cobra.NoArgs),
	}
	p := command.NewPrinter(env, c)
	f := c.Flags()
	name := f.String("name", "", "name of the "+who+", and beginning of the files' names")
	dir := f.String("dir", ".", "directory for the files")
	curve := f.String("curve", "secp384r1", "secp384r1 or secp256r1")
	enc := f.Bool("enc-key", false, "also make an encryption key")
	life := addValidFor(c)
	c.RunE = func(cmd *cobra.Command, _ []string) error {
		if *name == "" || filepath.Base(*name) != *name {
			return command.Usagef(cmd, "--name: want a name without a path")
		}
		if certificate, _ := keyfile.Names(*name); !filepath.IsLocal(certificate) {
			return command.Usagef(cmd, "--name %q: this system does not allow it in the name of a file", *name)
		}
		cv, ok := curves[*curve]
		if !ok {
			return command.Usagef(cmd, "--curve %q: want secp384r1 or secp256r1", *curve)
		}
		made, err := keyfile.WriteWith(*dir, *name, keyfile.Options{Curve: cv, Encryption: *enc, Life: time.Duration(*life)})
		if errors.Is(err, os.ErrExist) {
			return hint.Add(err, "choose another --name or --dir, or move the old files away")
		}
		if err != nil {
			return err
		}
		return p.Line(made, "%s %s: wrote %s", who, made.ID, strings.Join(made.Files, ", "))
	}
	return c
}
