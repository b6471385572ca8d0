package govcmd

import (
	"context"
	"crypto/x509"
	"fmt"
	"os"
	"slices"

	"github.com/spf13/cobra"

	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/cli/propose"
	"synod/internal/govwire"
	"synod/internal/ledgerapp/wire"
	"synod/internal/store/userkeys"
)

// userRemoval is the user that synod user remove names: by an ID, or by a certificate.
type userRemoval struct {
	env  *command.Env
	id   string
	file string
	cert *x509.Certificate
}

func newUserRemove(env *command.Env) *cobra.Command {
	r := &userRemoval{env: env}
	spec := removalOf("user", `Ends the access of a user's key, under each certificate that was made for it: as
a user of the application, and in a ledger's roles. Name the user by its ID, its
name, or the file of a certificate. If the key is a member's too, it keeps its
vote: synod member remove ends everything.`)
	spec.Use = "remove ID|CERTIFICATE"
	spec.Action, spec.Plan = r.read, r.plan
	return propose.NewCommand(env, spec)
}

func (r *userRemoval) read(c *cobra.Command, a []string) (client.Action, string, error) {
	info, err := os.Stat(a[0])
	if err == nil && !info.IsDir() {
		r.file = a[0]
		r.cert, err = readLeaf(r.file)
		return client.Action{}, "the user with the key of " + r.file + " removed", err
	}
	err = resolveEntity(c, "user", a)
	r.id = a[0]
	return removeUser(r.id), "user " + r.id + " removed", err
}

func (r *userRemoval) plan(ctx context.Context, c *cobra.Command, cl *client.Client, named client.Action) ([]client.Action, error) {
	if cl == nil && r.cert == nil && !command.ConnOf(c).Given() {
		return nil, hint.Add(command.Usagef(c, "no service is named, so the other certificates of the user's key cannot be found"),
			"name the service with --context, or with --url and --service-cert")
	}
	if cl == nil {
		ctx, dialed, done, err := command.ConnOf(c).Dial(ctx)
		if err != nil {
			return nil, err
		}
		defer done()
		return r.plan(ctx, c, dialed, named)
	}
	users, err := govwire.ReadUsers(ctx, cl.Governance)
	if err != nil {
		return nil, err
	}
	isLedger, err := hasLedgerActions(ctx, cl)
	if err != nil {
		return nil, err
	}
	if r.cert == nil {
		r.cert = certificateOfUser(users, r.id)
	}
	if r.cert == nil && isLedger {
		r.cert, err = command.CertificateOf(ctx, cl, r.id)
	}
	if err != nil {
		return nil, err
	}
	if r.cert == nil && isLedger {
		return nil, hint.Add(fmt.Errorf("nothing was proposed, because members do not know the key of %s, so its other certificates would keep their roles", r.id),
			"pass the file of a certificate. To remove only this one, run: synod proposal create --action "+wire.SetUserAction+" --arg user_id="+r.id+" --arg 'roles=[]' --vote")
	}
	if r.cert == nil {
		return []client.Action{named}, nil
	}
	actions := endKey(users, r.cert, isLedger)
	if len(actions) == 0 {
		return nil, hint.Add(fmt.Errorf("no user has the key of %s", r.file), "it may have been removed or replaced already: see synod user list")
	}
	member, err := memberWithKeyOf(ctx, cl, r.cert)
	if member != "" {
		command.Note(r.env, "this key is also member %s, and keeps its vote. To end that too, run: synod member remove %[1]s", command.ShortID(member))
	}
	return actions, err
}

// certificateOfUser returns the present certificate of the user with an ID or a fingerprint, or nil.
func certificateOfUser(users []govwire.User, id string) *x509.Certificate {
	for _, user := range users {
		certs := userkeys.Certificates([]byte(user.Certificate))
		isNamed := user.ID == id || slices.ContainsFunc(certs, func(c *x509.Certificate) bool { return fingerprintOf(c) == id })
		if isNamed && len(certs) > 0 {
			return certs[0]
		}
	}
	return nil
}

// endKey returns the actions that end all access of a certificate's key as a user.
func endKey(users []govwire.User, cert *x509.Certificate, isLedger bool) []client.Action {
	var actions []client.Action
	for _, user := range usersWithKeyOf(users, cert) {
		actions = append(actions, removeUser(user.ID))
	}
	if isLedger {
		actions = append(actions, endRoles(cert))
	}
	return actions
}

// memberWithKeyOf returns the ID of the member that has a certificate's key, or "".
func memberWithKeyOf(ctx context.Context, cl *client.Client, cert *x509.Certificate) (string, error) {
	members, err := cl.Members(ctx)
	for _, m := range members {
		certs := userkeys.Certificates([]byte(m.Certificate))
		if len(certs) > 0 && userkeys.SameKey(certs[0], cert) {
			return string(m.ID), nil
		}
	}
	return "", err
}
