package managedcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"synod/internal/base/hint"
	"synod/internal/base/printable"
	"synod/internal/cli/command"
	"synod/internal/managed/armclient"
	"synod/internal/managed/azure"
	"synod/internal/managed/portal"
	"synod/internal/member/replacement"
)

// Activation is govcmd.AddActivation.
type Activation func(env *command.Env, c *cobra.Command, as func() []string) *command.Printer

func newNetworkJoin(env *command.Env, addActivation Activation) *cobra.Command {
	c := &cobra.Command{
		Use:   "join [LINK] --as MEMBER",
		Short: "Accept an invitation, and finish joining after the members' vote",
		Long: `With a link, it accepts an invitation, or the replacement of your key. It sends
your certificate and your public encryption key to the server in the link, and
proves with a signature that you hold the key, which may be in an HSM.

It prints a check code, which you read to the person who invited you, and an
address that signs you in to the portal once. synod portal --as prints another.

After the members' vote, run it without the link. It then does what synod member
activate does, with the same checks and flags, at the service that your context
or your flags name. That needs no managed service.`,
		Example: "  synod network join 'LINK' --as contoso --server-ca ca.pem\n  synod network join --as contoso",
		Args:    command.Args(cobra.MaximumNArgs(1)),
	}
	as := c.Flags().String("as", "", "`name` of the key that joins")
	p := addActivation(env, c, func() []string { return []string{*as} })
	finish := c.RunE
	n := &control{env: env, data: command.ServerData(env), timeout: defaultTimeout}
	c.Flags().StringVar(&n.ca, "server-ca", env.Getenv("SYNOD_SERVER_CA"), serverCAHelp)
	c.RunE = func(cmd *cobra.Command, argv []string) error {
		if len(argv) == 0 {
			return finish(cmd, argv)
		}
		unused := flagForFinishing(cmd)
		if unused != "" {
			return command.Usagef(cmd, "--%s has no effect with a link: pass it after the members' vote, without the link", unused)
		}
		link, err := url.Parse(argv[0])
		if err != nil || link.Scheme != "https" || link.Fragment == "" {
			return command.Usagef(cmd, "invalid link: pass all of https://HOST/portal/invite#SECRET, in quotes")
		}
		if *as == "" {
			return command.Usagef(cmd, "pass your key with --as; synod member keygen makes one")
		}
		err = env.KeepOutputPrivate()
		if err != nil {
			return err
		}
		n.url = "https://" + link.Host
		keys, made, err := n.signInWithKey(cmd.Context(), *as, link.Fragment)
		refused, ok := errors.AsType[*armclient.Error](err)
		if ok && refused.Code == azure.CodeInvitationAccepted {
			return hint.Add(err, "if you have accepted it, "+stepsToFinish(portal.KeyCode{}, *as))
		}
		if err != nil {
			return err
		}
		share := "with"
		if !made.Recovery {
			keys.EncryptionKey = ""
			share = "without"
		}
		address := n.signInAddress(made.Code)
		code := keys.CheckCode()
		err = p.Brief().Line(map[string]any{"memberId": keys.ID(), "checkCode": code, "checkWords": command.CheckWords(code), "recovery": made.Recovery, "url": address},
			"accepted as %.100q, %s a recovery share\nnew key     %s\ncheck code  %s\nportal      %s", made.Name, share, string(keys.ID()), env.CheckCode(code), address)
		fmt.Fprintf(env.Stderr, "next: read the check code to the person who invited you, and %s\n", stepsToFinish(made, *as))
		return err
	}
	return c
}

// stepsToFinish names the commands that follow the link. The server may tell the network's address, but not whom to
// trust there: the trust file must come from a member.
func stepsToFinish(made portal.KeyCode, as string) string {
	wanted := "the network's trust file, trust.json"
	if made.AppURI == "" {
		wanted = "the network's ADDRESS and its trust file, trust.json"
	}
	name, address := cmp.Or(made.Network, "NAME"), cmp.Or(made.AppURI, "ADDRESS")
	return fmt.Sprintf("ask a member for %s. After the members' vote, finish joining without the link: "+
		"synod context create %s --url %s --policy trust.json --as %s && synod network join --context %[2]s",
		wanted, quoteForeign(name), quoteForeign(address), hint.Quote(as))
}

// quoteForeign makes one word of a command from a server's text.
func quoteForeign(text string) string {
	return hint.Quote(printable.OneLine(fmt.Sprintf("%.300s", strings.TrimLeft(text, "-"))))
}

// flagForFinishing returns a flag that the user has passed, and that only the activation reads, or "".
func flagForFinishing(cmd *cobra.Command) (name string) {
	cmd.Flags().Visit(func(f *pflag.Flag) {
		if f.Name != "as" && f.Name != "server-ca" && f.Name != "output" {
			name = f.Name
		}
	})
	return name
}

func (n *control) signInAddress(code string) string {
	return n.address() + "/portal/#code=" + url.QueryEscape(code)
}

// signInWithKey gets a sign-in code for a member's key. With the secret of an invitation, the key accepts it first.
func (n *control) signInWithKey(ctx context.Context, name, invitation string) (keys replacement.Keys, made portal.KeyCode, err error) {
	err = n.withProof(ctx, name, func(ctx context.Context, cl *armclient.Client, proof azure.KeyProof) error {
		keys = replacement.Keys{Certificate: proof.Certificate, EncryptionKey: proof.EncryptionKey}
		_, err := cl.Do(ctx, armclient.Call{Method: http.MethodPost, Path: "/portal/v1/key-codes", In: map[string]any{"member": proof, "invitation": invitation}}, &made)
		return err
	})
	return keys, made, err
}

// withProof has a member's key sign a challenge of the server. The proof is valid for one request.
func (n *control) withProof(ctx context.Context, name string, use func(context.Context, *armclient.Client, azure.KeyProof) error) error {
	keys, signer, err := command.OwnKeys(n.env, name)
	if err != nil {
		return err
	}
	origin := strings.TrimSuffix(n.address(), "/")
	cl, err := n.connect(withoutToken)
	if err != nil {
		return err
	}
	defer cl.Close()
	ctx, cancel := command.WithTimeout(ctx, n.timeout)
	defer cancel()
	var got struct{ Challenge string }
	response, err := cl.Do(ctx, armclient.Call{Method: http.MethodGet, Path: "/portal/v1/challenge"}, &got)
	if err != nil {
		return err
	}
	// A hostile server could pass on another server's challenge, and sign in there with the signature.
	challenge := portal.BindChallenge(got.Challenge, response.TLS)
	proof := azure.KeyProof{Certificate: keys.Certificate, EncryptionKey: keys.EncryptionKey, Origin: origin, Challenge: challenge}
	proof.Signature, err = replacement.SignText(signer, proof.Text())
	if err != nil {
		return err
	}
	return use(ctx, cl, proof)
}
