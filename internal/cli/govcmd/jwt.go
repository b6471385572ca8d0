package govcmd

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/cli/propose"
	"synod/internal/govwire"
)

// NewJWT makes the command synod jwt.
func NewJWT(env *command.Env) *cobra.Command {
	return command.NewGroup("jwt", "Issuers of bearer tokens that a service trusts",
		newJWTAdd(env), newJWTKeys(env), newJWTList(env), newJWTShow(env), newJWTRemove(env))
}

func newJWTAdd(env *command.Env) *cobra.Command {
	var jwks, bundle string
	var audiences []string
	var refresh bool
	c := propose.NewCommand(env, propose.Spec{
		Use: "add ISSUER --audience AUDIENCE", Short: "Propose a token issuer, and vote for it",
		Long: `Proposes set_jwt_issuer: tokens whose keys are in the JWKS of --jwks are accepted
where an endpoint's policy is jwt. A token's iss claim must be ISSUER, or what its
key names as "issuer" in the JWKS. Its aud claim must name an --audience: that is
the ID under which the issuer knows your application.

With --auto-refresh the primary fetches the keys from the OpenID provider at the
URL ISSUER, at once and then every jwt.key_refresh_interval of its
configuration. --ca-bundle names a CA bundle that set_ca_cert_bundle added to
the service. It must contain the CA certificate of the provider's server, or the
server's own certificate.`,
		Example: "  synod jwt add https://login.example.com --audience notes --jwks keys.json --as keys/member0 --as keys/member1\n" +
			"  synod jwt add https://login.example.com --audience notes --auto-refresh --ca-bundle login --as keys/member0 --as keys/member1",
		Args: cobra.ExactArgs(1),
		Action: func(c *cobra.Command, a []string) (client.Action, string, error) {
			if len(audiences) == 0 || slices.Contains(audiences, "") {
				return client.Action{}, "", command.Usagef(c, "pass --audience with the claim aud of your application's tokens: "+
					"otherwise the issuer's other applications could call the service as their users")
			}
			act := map[string]any{"issuer": a[0], "audiences": audiences, "auto_refresh": refresh}
			if bundle != "" {
				act["ca_cert_bundle_name"] = bundle
			}
			if jwks != "" {
				keys, err := jsonArgument(c, "--jwks", jwks)
				if err != nil {
					return client.Action{}, "", err
				}
				act["jwks"] = keys
			}
			return client.Action{Name: "set_jwt_issuer", Args: act}, "issuer " + a[0] + " added", nil
		},
	})
	c.Flags().StringArrayVar(&audiences, "audience", nil, "accept only tokens with this claim aud; may be repeated. With '*', the application must check the claim")
	c.Flags().StringVar(&jwks, "jwks", "", "JSON Web Key Set of the issuer: a file, or JSON")
	c.Flags().StringVar(&bundle, "ca-bundle", "", "name of a CA bundle that the service knows")
	c.Flags().BoolVar(&refresh, "auto-refresh", false, "let the primary fetch the issuer's keys")
	return c
}

func newJWTKeys(env *command.Env) *cobra.Command {
	return propose.NewCommand(env, propose.Spec{
		Use: "keys ISSUER JWKS", Short: "Propose new keys for a token issuer, and vote for it",
		Long:    "Proposes set_jwt_public_signing_keys: the keys of the JWKS, a file or JSON, replace the issuer's.",
		Example: "  synod jwt keys https://login.example.com keys.json --as keys/member0 --as keys/member1",
		Args:    cobra.ExactArgs(2),
		Action: func(c *cobra.Command, a []string) (client.Action, string, error) {
			keys, err := jsonArgument(c, "JWKS", a[1])
			return client.Action{Name: "set_jwt_public_signing_keys", Args: map[string]any{"issuer": a[0], "jwks": keys}},
				"keys of issuer " + a[0] + " set", err
		},
	})
}

func newJWTRemove(env *command.Env) *cobra.Command {
	return propose.NewCommand(env, propose.Spec{
		Use: "remove ISSUER", Short: "Propose to remove a token issuer, and vote for it",
		Long:    "Proposes remove_jwt_issuer, which removes the issuer's keys as well.",
		Example: "  synod jwt remove https://login.example.com --as keys/member0 --as keys/member1",
		Args:    cobra.ExactArgs(1),
		Action: func(_ *cobra.Command, a []string) (client.Action, string, error) {
			return client.Action{Name: "remove_jwt_issuer", Args: map[string]any{"issuer": a[0]}}, "issuer " + a[0] + " removed", nil
		},
	})
}

func newJWTList(env *command.Env) *cobra.Command {
	return command.NewQuery(env, &cobra.Command{
		Use:     "list",
		Short:   "List the token issuers that a service trusts, and their keys",
		Example: "  synod jwt list --service-cert service_cert.pem",
		Args:    command.Args(cobra.NoArgs),
	}, func(ctx context.Context, cl *client.Client, p *command.Printer, _ []string) error {
		trust, err := govwire.ReadTokens(ctx, cl.Governance)
		if err != nil {
			return err
		}
		keys := map[string]int{}
		for issuer := range trust.Issuers {
			keys[issuer] = 0
		}
		for _, of := range trust.Keys {
			for _, k := range of {
				keys[k.Issuer]++
			}
		}
		rows := [][]string{}
		for _, issuer := range slices.Sorted(maps.Keys(keys)) {
			rows = append(rows, []string{issuer, strconv.Itoa(keys[issuer])})
		}
		return p.Table(trust, []string{"issuer", "keys"}, rows)
	})
}

func newJWTShow(env *command.Env) *cobra.Command {
	return command.NewQuery(env, &cobra.Command{
		Use:     "show ISSUER",
		Short:   "Show a token issuer's settings, and the IDs of its keys",
		Example: "  synod jwt show https://login.example.com",
		Args:    command.Args(cobra.ExactArgs(1)),
	}, func(ctx context.Context, cl *client.Client, p *command.Printer, a []string) error {
		trust, err := govwire.ReadTokens(ctx, cl.Governance)
		if err != nil {
			return err
		}
		issuer := a[0]
		settings, known := trust.Issuers[issuer]
		if !known {
			return hint.Add(fmt.Errorf("there is no issuer %q", issuer), "see synod jwt list")
		}
		ids := []string{}
		for _, id := range slices.Sorted(maps.Keys(trust.Keys)) {
			for _, k := range trust.Keys[id] {
				if k.Issuer == issuer {
					ids = append(ids, id)
				}
			}
		}
		text, _ := json.Marshal(settings) // it has only texts and a truth value
		return p.Line(map[string]any{"issuer": issuer, "settings": settings, "keys": ids}, "issuer:    %s\nsettings:  %s\nkeys:      %s",
			issuer, text, strings.Join(ids, ", "))
	})
}
