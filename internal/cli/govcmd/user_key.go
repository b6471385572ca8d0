package govcmd

import (
	"context"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/base/holders"
	"synod/internal/base/sha256hex"
	"synod/internal/cli/command"
	"synod/internal/crypto/identity"
	"synod/internal/govwire"
	"synod/internal/ledgerapp/wire"
	"synod/internal/member/state"
	"synod/internal/script/needs"
	"synod/internal/store/founding"
	"synod/internal/store/tables"
	"synod/internal/store/userkeys"
)

// usersWithKeyOf returns the users that have the key of cert. The user with this very certificate is the first.
// The order is the same for all members, so that they make the same proposal.
func usersWithKeyOf(users []govwire.User, cert *x509.Certificate) []govwire.User {
	var exact, others []govwire.User
	for _, user := range users {
		certs := userkeys.Certificates([]byte(user.Certificate))
		switch {
		case slices.ContainsFunc(certs, cert.Equal):
			exact = append(exact, user)
		case len(certs) > 0 && userkeys.SameKey(certs[0], cert):
			others = append(others, user)
		}
	}
	slices.SortFunc(others, func(a, b govwire.User) int { return strings.Compare(a.ID, b.ID) })
	return append(exact, others...)
}

// dataOf returns a user's data. As in CCF, the service shows the table's whole row.
func dataOf(user govwire.User) json.RawMessage {
	var row tables.UserInfo
	_ = json.Unmarshal(user.Data, &row) // without a row, there is no data
	return row.UserData
}

func removeUser(id string) client.Action {
	return client.Action{Name: "remove_user", Args: map[string]any{"user_id": id}}
}

// passID returns the actions that give the user with an ID other certificates, all of one key.
func passID(id string, data json.RawMessage, certs ...*x509.Certificate) []client.Action {
	var text strings.Builder
	for _, cert := range certs {
		text.WriteString(identity.CertPEM(cert.Raw))
	}
	args := map[string]any{"cert": text.String(), "replaces": id}
	if len(data) > 0 && string(data) != "null" {
		args["user_data"] = data
	}
	return []client.Action{{Name: "set_user", Args: args}, removeUser(id)}
}

// setRoles names only the fingerprint, because proposals are public and a certificate can name a person.
func setRoles(cert *x509.Certificate, roles []string) client.Action {
	return client.Action{Name: wire.SetUserAction, Args: wire.Grant{UserID: wire.Fingerprint(cert.Raw), Roles: roles}}
}

// endRoles returns the action that ends a key's roles in a ledger, under cert and under all its other certificates.
func endRoles(cert *x509.Certificate) client.Action {
	args := map[string]any{"user_id": wire.Fingerprint(cert.Raw), "roles": []string{}, "ends_key": userkeys.KeyID(cert)}
	return client.Action{Name: wire.SetUserAction, Args: args}
}

// ledgerUsers returns the users of a ledger, by fingerprint. Nodes show them only to a member's key, and up to 0.6.0 to nobody.
func ledgerUsers(ctx context.Context, cl *client.Client) (map[string]holders.LedgerUser, error) {
	response, err := state.Get(ctx, cl, "/node/founding?rows="+holders.Group)
	if err != nil {
		return nil, err
	}
	var answer founding.Answer
	err = json.Unmarshal(response.Body, &answer)
	if err != nil || answer.Holders == nil {
		return nil, err
	}
	return answer.Holders.Ledger, nil
}

// versionsWait bounds the wait for silent nodes, so that time is left for the proposal.
const versionsWait = 10 * time.Second

// checkNodesKeepIDs returns an error unless all nodes can pass an ID on. An older primary would give the new
// certificate another ID, and any older node would still accept the first certificate.
func checkNodesKeepIDs(ctx context.Context, cmd *cobra.Command, cl *client.Client) error {
	var older, unknown []string
	for _, n := range command.ServingNodes(ctx, cl, versionsWait) {
		isOlder, isKnown := needs.IsBefore(n.Version, 0, 7, 0)
		switch {
		case isOlder:
			older = append(older, n.Name+" runs "+n.Version)
		case !isKnown:
			unknown = append(unknown, n.Name)
		}
	}
	const rule = "a user keeps its ID only if all nodes run Synod 0.7.0 or later"
	if len(older) > 0 {
		return hint.Add(fmt.Errorf("%s, but %s", rule, strings.Join(older, ", ")), "upgrade or retire these nodes first")
	}
	if len(unknown) > 0 && cmd.Flag("yes").Value.String() != "true" {
		return hint.Add(fmt.Errorf("%s, and the release of %s is unknown", rule, strings.Join(unknown, ", ")),
			"if a node has stopped for good, retire it: synod proposal create --action remove_node --arg node_id=ID --vote. "+
				"Otherwise run the command where each node's published address can be reached, or ask the operator for the releases, and pass --yes")
	}
	return ctx.Err()
}

// checkNodesAt is checkNodesKeepIDs for a command that has no client, because it writes a request for a key that is elsewhere.
func checkNodesAt(ctx context.Context, cmd *cobra.Command, cl *client.Client) error {
	if cl != nil {
		return checkNodesKeepIDs(ctx, cmd, cl)
	}
	ctx, cl, done, err := command.ConnOf(cmd).Dial(ctx)
	if err != nil {
		return err
	}
	defer done()
	return checkNodesKeepIDs(ctx, cmd, cl)
}

func fingerprintOf(cert *x509.Certificate) string { return sha256hex.Sum(cert.Raw) }
