package govcmd

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/member/pemfile"
	"synod/internal/store/keyfile"
)

func newKeygen(env *command.Env, who string) *cobra.Command {
	c := &cobra.Command{
		Use:   "keygen --name NAME",
		Short: "Make a " + who + "'s key and certificate",
		Long: `Writes NAME_privk.pem and NAME_cert.pem. A member also gets the RSA key
NAME_enc_privk.pem and its public half NAME_enc_pubk.pem, with which it can hold
a recovery share. Private keys are readable by their owner only; existing files
are never overwritten.

--encrypt protects the private keys with a passphrase. Commands ask for it.
Scripts set SYNOD_KEY_PASSPHRASE_FILE or SYNOD_KEY_PASSPHRASE.

With --key-helper, the keys are already in an HSM or a KMS. The command tests
them, and writes only the certificate and the public encryption key. It saves
the helper in your configuration, so that --as NAME uses it from then on.`,
		Example: "  synod " + who + " keygen --name " + who + "0",
		Args:    command.Args(cobra.NoArgs),
	}
	p := command.NewPrinter(env, c)
	f := c.Flags()
	name := f.String("name", "", "name of the "+who+", and beginning of the files' names")
	dir := f.String("dir", ".", "directory for the files")
	curve := f.String("curve", "secp384r1", "secp384r1 or secp256r1")
	enc := f.Bool("enc-key", who == "member", "also make an encryption key")
	encrypt := f.Bool("encrypt", false, "protect the private keys with a passphrase")
	addKeyHelper(c)
	life := addValidFor(c)
	c.RunE = func(cmd *cobra.Command, _ []string) error {
		if *name == "" || filepath.Base(*name) != *name {
			return command.Usagef(cmd, "--name: want a name without a path")
		}
		if certificate, _ := keyfile.Names(*name); !filepath.IsLocal(certificate) {
			return command.Usagef(cmd, "--name %q: this system does not allow it in the name of a file", *name)
		}
		cv, err := command.ParseCurve(cmd, *curve)
		if err != nil {
			return err
		}
		helper, err := keyHelperOf(cmd)
		if err != nil {
			return err
		}
		options := keyfile.Options{Curve: cv, Encryption: *enc, Life: time.Duration(*life)}
		var made *keyfile.Made
		switch {
		case helper != nil && (*encrypt || f.Changed("curve")):
			return command.Usagef(cmd, "--key-helper uses keys that exist already: leave out --encrypt and --curve")
		case helper != nil:
			made, err = writeForHelper(env, *dir, *name, helper, options)
		case *encrypt:
			made, err = writeEncrypted(env, *dir, *name, options)
		default:
			made, err = keyfile.WriteWith(*dir, *name, options)
		}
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

// passphraseMin is in characters, and equals the portal's PASSPHRASE_MIN.
const passphraseMin = 8

func writeEncrypted(env *command.Env, dir, name string, options keyfile.Options) (made *keyfile.Made, err error) {
	options.Protect, err = newProtection(env)
	if err != nil {
		return nil, err
	}
	return keyfile.WriteWith(dir, name, options)
}

// newProtection asks for a new passphrase, and returns the function that encrypts a private key with it.
func newProtection(env *command.Env) (func(key string) (string, error), error) {
	passphrase, err := env.Keys().NewPassphrase()
	if err != nil {
		return nil, err
	}
	if utf8.RuneCount(passphrase) < passphraseMin {
		return nil, fmt.Errorf("the passphrase is too short, so nothing was written: use at least %d characters. Five random words are better", passphraseMin)
	}
	return func(key string) (string, error) { return pemfile.Encrypt(key, passphrase) }, nil
}

// writeForHelper writes the public files last, so that nobody can propose a member whose keys do not work.
func writeForHelper(env *command.Env, dir, name string, words []string, options keyfile.Options) (*keyfile.Made, error) {
	helper, err := env.Keys().Helper(words, name)
	if err != nil {
		return nil, err
	}
	keys := keyTrial{helper: words}
	keys.signer, err = helper.Signer()
	if err != nil {
		return nil, err
	}
	var encryptionKey string
	if options.Encryption {
		keys.decrypter, err = helper.Decrypter()
		if err != nil {
			return nil, hint.Add(fmt.Errorf("get the encryption key: %w", err), "if the helper only signs, pass --enc-key=false, and keep the encryption key in a file")
		}
		encryptionKey, err = pemfile.PublicPEM(keys.decrypter.Public())
		if err != nil {
			return nil, err
		}
	}
	err = keys.run(env)
	if err != nil {
		return nil, err
	}
	return keyfile.WritePublic(dir, name, keys.signer, encryptionKey, options.Life)
}
