package managedcmd

import (
	"cmp"
	"context"
	"net/http"
	"strings"

	"github.com/spf13/cobra"

	"synod/constitutions"
	"synod/internal/base/reboot"
	"synod/internal/base/textfile"
	"synod/internal/cli/command"
	"synod/internal/cli/propose"
	"synod/internal/consortium/margins"
	"synod/internal/managed/armclient"
)

func newNetworkCreate(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "create [NAME]",
		Short: "Create a network",
		Long: `Creates a network and waits until its address responds with its certificate.

Each member is
{certificate:FILE,identifier:TEXT,group:TEXT,encryption-key:FILE}; --members may
be repeated. "synod member keygen" writes the files. Members with an encryption
key get a recovery share. If no member has one, the operator would hold the only
share, so the command needs --allow-operator-share.

--file reads the request from a file, in JSON or YAML, with the names of the
API: location, tags, properties. Options override the file.

With --kind ledger, the members are the first administrators, unless the file has
certBasedSecurityPrincipals or aadBasedSecurityPrincipals.

--after-reboot chooses what happens when all nodes have stopped. Without it, the
network stays down until its members have approved a recovery.

The command saves a charter, which it makes from your input. synod member
activate finds it, and refuses a service that the server has founded otherwise.

` + azureCLIHelp,
		Example: "  synod network create bank --members '{certificate:member0_cert.pem,identifier:member0,encryption-key:member0_enc_pubk.pem}' --node-count 3 --after-reboot keepers\n  synod network create bank --file network.yaml --no-wait",
	}
	p := command.NewPrinter(env, c)
	n, name := newNetworkControl(env, c)
	f := c.Flags()
	file := f.StringP("file", "f", "", "file with the request, JSON or YAML")
	noWait := f.Bool("no-wait", false, "do not wait for the end of the operation")
	w := newNetworkFlags(c)
	kind := newKindFlags(c)
	members := f.StringArray("members", nil, "a member, or a list of members")
	constitution := f.String("constitution", "", "file with the members' own constitution, instead of the shipped one")
	allowOperatorShare := f.Bool("allow-operator-share", false, "if no member has an encryption key, give the operator the only recovery share, with which it can read all data")
	founder := newFounder(n, c)
	f.StringVar(&founder.out, "charter-out", "", "also write the charter to this `file`, for the other founders")
	c.RunE = func(cmd *cobra.Command, argv []string) error {
		rest := w.takeWords(argv, members)
		if len(rest) > 1 {
			return command.Usagef(cmd, "more than one name: %s", strings.Join(rest, " "))
		}
		path, err := name.path(cmd, rest)
		if err != nil {
			return err
		}
		var body networkResource
		if *file != "" {
			if err := readRequest(env, *file, &body); err != nil {
				return err
			}
		}
		if err := cmp.Or(w.apply(cmd, &body), kind.apply(cmd, &body.Properties)); err != nil {
			return err
		}
		if len(*members) > 0 {
			if body.Properties.Members, err = readMembers(cmd, *members); err != nil {
				return err
			}
		}
		if *constitution != "" {
			text, err := textfile.Read(*constitution)
			if err != nil {
				return err
			}
			body.Properties.Constitution = string(text)
		}
		body.Location = cmp.Or(body.Location, defaultLocation)
		body.Properties.AllowOperatorShare = body.Properties.AllowOperatorShare || *allowOperatorShare
		ctx, cl, done, err := n.dial(cmd.Context())
		if err != nil {
			return err
		}
		defer done()
		err = checkShares(ctx, cl, path, body.Properties)
		if err != nil {
			return err
		}
		if err := n.ensureGroup(ctx, cl, body.Location); err != nil {
			return err
		}
		showFoundingMargins(env, body.Properties)
		var made networkResource
		if err := founder.create(ctx, cl, path, body, body, *noWait, &made); err != nil {
			return err
		}
		if founder.saved != nil {
			cmd.PrintErrf("charter: %s (synod member activate finds it; founders on other machines pass a copy with --charter)\n", founder.saved.File())
		}
		cmd.PrintErr(explainChoice(made.Properties))
		if made.Properties.AfterReboot == reboot.Keepers {
			cmd.PrintErrln("When the network is open, each member runs synod keeper setup. Until then, members must approve the recovery after a reboot.")
		}
		return p.Line(made, "%s: %s%s", made.Name, made.Properties.state(), command.Prefixed(" at ", made.Properties.AppURI))
	}
	return c
}

// showFoundingMargins prints how many lost keys a network will survive.
func showFoundingMargins(env *command.Env, p networkProperties) {
	if len(p.Members) == 0 {
		return // the server says what is missing
	}
	holders := 0
	for _, m := range p.Members {
		if m.EncryptionKey != "" {
			holders++
		}
	}
	propose.PrintMargins(env.Stderr, margins.Founding(len(p.Members), holders, cmp.Or(p.Constitution, constitutions.Managed())))
}

// ensureGroup makes the resource group if there is none: the API, like Azure,
// requires it to exist first.
func (n *control) ensureGroup(ctx context.Context, c *armclient.Client, location string) error {
	path := n.groupPath() + "?api-version=2021-04-01"
	_, err := c.Do(ctx, armclient.Call{Method: http.MethodGet, Path: path}, nil)
	if !missing(err) {
		return err
	}
	_, err = c.Do(ctx, armclient.Call{Method: http.MethodPut, Path: path, In: map[string]string{"location": location}}, nil)
	return err
}
