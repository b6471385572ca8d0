package recoverycmd

import (
	"context"
	"crypto"
	"encoding/json"
	"net/http"

	"github.com/spf13/cobra"

	"synod"
	"synod/client"
	"synod/internal/base/textfile"
	"synod/internal/cli/command"
	"synod/internal/cli/propose"
	"synod/internal/store/wholefile"
)

// New makes the command synod recovery.
func New(env *command.Env) *cobra.Command {
	return command.NewGroup("recovery", "Recover a service from its ledger, with members' recovery shares",
		newRecoveryApprove(env), newRecoveryStatus(env), newRecoveryOffers(env), newRecoveryOpen(env), newRecoveryLift(env), newRecoveryImport(env),
		command.NewGroup("share", "A member's recovery share", newShareGet(env), newShareSubmit(env)))
}

// decrypterOf returns the encryption key that --as and --encryption-key name.
func decrypterOf(env *command.Env, name, file string) (crypto.Decrypter, error) {
	key, err := env.Keys().Open(name)
	if err != nil {
		return nil, err
	}
	return key.Decrypter(file)
}

// shareOf fetches and decrypts a member's share.
func shareOf(ctx context.Context, env *command.Env, cl *client.Client, name, key string) ([]byte, client.Signer, error) {
	signer, err := env.Keys().Signer(name)
	if err != nil {
		return nil, nil, err
	}
	private, err := decrypterOf(env, name, key)
	if err != nil {
		return nil, nil, err
	}
	sealed, err := cl.EncryptedShare(ctx, signer.ID())
	if err != nil {
		return nil, nil, err
	}
	share, err := client.DecryptBoundShareWith(private, sealed)
	return share, signer, err
}

// sealedShare is the file with a share that only the nodes of a checked recovery can read.
type sealedShare struct {
	Encrypted []byte `json:"encryptedShare"`
}

func newShareGet(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "get --as MEMBER --out FILE",
		Short: "Fetch and decrypt a member's recovery share",
		Long: `Writes the member's share to a file that only its owner can read.
Keep the file secret: enough shares decrypt the service's private data. To
recover a service, use synod recovery share submit, which needs no file.` + checkHelp + `
After the check, the file has the share encrypted for this recovery, in JSON.`,
		Example: "  synod recovery share get --as keys/member0 --out share.bin --service-cert service_cert.pem",
		Args:    command.Args(cobra.NoArgs),
	}
	p, n := command.NewPrinter(env, c), command.NewConn(env, c)
	as := c.Flags().String("as", "", propose.AsHelp)
	key := c.Flags().String("encryption-key", "", "the member's private encryption key (default NAME_enc_privk.pem)")
	out := c.Flags().String("out", "", "file to write, which must not exist")
	check := &recoveryCheck{}
	check.addFlags(env, c)
	c.RunE = func(cmd *cobra.Command, _ []string) error {
		if *as == "" || *out == "" {
			return command.Usagef(cmd, "pass a member with --as and a file with --out")
		}
		ctx, cl, done, err := n.Dial(cmd.Context())
		if err != nil {
			return err
		}
		defer done()
		share, signer, err := shareOf(ctx, env, cl, *as, *key)
		if err != nil {
			return err
		}
		sealed, err := check.seal(ctx, cmd, n, cl, signer, share)
		if err == nil && sealed != nil {
			share, err = json.Marshal(sealedShare{sealed})
		}
		if err != nil {
			return err
		}
		err = wholefile.Create(*out, share, 0o600)
		if err != nil {
			return err
		}
		return p.Line(map[string]string{"member_id": string(signer.ID()), "file": *out},
			"wrote %s: the recovery share of member %s; keep it secret, and delete it after use", *out, command.ShortID(string(signer.ID())))
	}
	return c
}

func newShareSubmit(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "submit --as MEMBER",
		Short: "Submit a member's recovery share",
		Long: `Fetches the member's share, decrypts it in memory and sends it, signed. The
recovery of private data begins when enough shares are submitted. A share can be
submitted again.` + checkHelp + `
After the check, the share is sent encrypted for the key in the statement.` + signHelp + `
Typed in a terminal, it waits for the shares of other members.`,
		Example: "  synod recovery share submit --as keys/member0 --service-cert service_cert.pem",
		Args:    command.Args(cobra.NoArgs),
	}
	p, n := command.NewPrinter(env, c), command.NewConn(env, c)
	as := c.Flags().String("as", "", propose.AsHelp)
	key := c.Flags().String("encryption-key", "", "the member's private encryption key (default NAME_enc_privk.pem)")
	file := c.Flags().String("share", "", "file with the decrypted share, or from synod recovery share get (default: fetch and decrypt it)")
	check := &successionSigner{}
	check.addFlags(env, c)
	c.RunE = func(cmd *cobra.Command, _ []string) error {
		if *as == "" {
			return command.Usagef(cmd, "pass a member with --as")
		}
		ctx, cl, done, err := n.Dial(cmd.Context())
		if err != nil {
			return err
		}
		defer done()
		var share []byte
		var signer client.Signer
		if *file != "" {
			if share, err = textfile.ReadBytes(*file, textfile.SizeMax); err == nil {
				signer, err = env.Keys().Signer(*as)
			}
		} else {
			share, signer, err = shareOf(ctx, env, cl, *as, *key)
		}
		if err != nil {
			return err
		}
		var sealed sealedShare
		// Only a member's own file counts as encrypted already: the node chose the other bytes.
		if *file == "" || json.Unmarshal(share, &sealed) != nil || len(sealed.Encrypted) == 0 {
			if sealed.Encrypted, err = check.seal(ctx, cmd, n, cl, signer, share); err != nil {
				return err
			}
		}
		member := client.NewMember(cl, signer)
		submit := member.SubmitShare
		if sealed.Encrypted != nil {
			submit, share = member.SubmitEncryptedShare, sealed.Encrypted
		}
		response, err := submit(ctx, share)
		if synod.HasStatus(err, http.StatusForbidden) {
			// The share may have come after the threshold, but the signature still counts.
			check.afterwards(cmd, n, []string{*as}, false)
		}
		if err != nil {
			return err
		}
		err = p.Line(response, "%s", response.Message)
		if !cmd.Flags().Changed("wait") {
			check.wait = env.Interactive()
		}
		check.afterwards(cmd, n, []string{*as}, response.Enough())
		return err
	}
	return c
}
