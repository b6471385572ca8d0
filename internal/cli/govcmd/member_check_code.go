package govcmd

import (
	"github.com/spf13/cobra"

	"synod/internal/cli/command"
	"synod/internal/member/replacement"
)

func newMemberCheckCode(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "check-code --as NAME",
		Short: "Print the code by which voters recognise your new keys",
		Long: `Signs a test message with the key, and prints its member ID and its check code.
The code covers the certificate and the encryption key. Read it to the members
who vote on adding you, or on replacing your key. It needs no service.

On a terminal, the code is twelve words. Its digits stand below them, for a
member who sees no words. A pipe gets only the digits, and -o json has both.`,
		Example: "  synod member check-code --as carol2",
		Args:    command.Args(cobra.NoArgs),
	}
	p := command.NewPrinter(env, c)
	as := c.Flags().String("as", "", "`name` of the new key")
	noShare := c.Flags().Bool("no-share", false, "leave out the encryption key, for a member without a recovery share")
	c.RunE = func(cmd *cobra.Command, _ []string) error {
		if *as == "" {
			return command.Usagef(cmd, "pass the new key with --as")
		}
		keys, signer, err := command.OwnKeys(env, *as)
		if err != nil {
			return err
		}
		if err := keys.CheckSigner(signer); err != nil {
			return err
		}
		if *noShare {
			keys = replacement.Keys{Certificate: keys.Certificate}
		}
		code := keys.CheckCode()
		return p.Brief().Line(map[string]any{"memberId": keys.ID(), "checkCode": code, "checkWords": command.CheckWords(code)},
			"new key     %s\ncheck code  %s", string(keys.ID()), env.CheckCode(code))
	}
	return c
}
