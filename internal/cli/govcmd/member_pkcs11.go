package govcmd

import (
	"github.com/spf13/cobra"

	"synod/internal/cli/command"
	"synod/internal/member/keyhelper"
)

func newPKCS11Helper(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "pkcs11-helper --module FILE --token LABEL --id HEX OPERATION",
		Short: "Be the key helper for an HSM or another PKCS #11 token",
		Long: `Do not run this command yourself. Name it in --key-helper, without OPERATION,
and synod runs it whenever it needs your keys. It needs OpenSC's pkcs11-tool.

synod asks for the token's PIN. Scripts set SYNOD_KEY_PIN_FILE or SYNOD_KEY_PIN.
See docs/govern/keys.md.`,
		Example: "  synod member keygen --name north --key-helper 'synod member pkcs11-helper --module /usr/lib/softhsm/libsofthsm2.so --token north --id 01 --enc-id 02'",
		Args:    command.Args(cobra.ExactArgs(1)),
	}
	var token keyhelper.PKCS11
	f := c.Flags()
	f.StringVar(&token.Module, "module", "", "absolute path of the vendor's PKCS #11 library")
	f.StringVar(&token.TokenLabel, "token", "", "label of the token")
	f.StringVar(&token.SigningID, "id", "", "ID of the ECDSA key pair that signs, in hex")
	f.StringVar(&token.EncryptionID, "enc-id", "", "ID of the RSA key pair that decrypts recovery shares, in hex")
	f.BoolVar(&token.OAEP, "oaep", false, "decrypt with the token's RSA-OAEP instead of raw RSA; bound shares then fail")
	c.RunE = func(cmd *cobra.Command, a []string) error {
		if token.Module == "" || token.TokenLabel == "" || token.SigningID == "" {
			return command.Usagef(cmd, "pass --module, --token and --id")
		}
		token.Getenv = env.Getenv
		output, err := token.Serve(cmd.Context(), a[0], env.Stdin)
		if err != nil {
			return err
		}
		_, err = env.Raw().Write(output)
		return err
	}
	return c
}
