package govcmd

import (
	"context"
	"crypto/x509"
	"errors"

	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/crypto/identity"
	"synod/internal/govwire"
	"synod/internal/ledgerapp/wire"
	"synod/internal/member/replacement"
)

// userActions returns the actions that give the new key the old key's place as a user.
//
// A failure is only a warning, because nothing may delay the end of a stolen key. Nodes end the access
// of a removed member's key by themselves.
func (r *memberReplace) userActions(ctx context.Context, cl *client.Client, old client.MemberInfo, keys replacement.Keys) []client.Action {
	var asUser, inLedger []client.Action
	oldCert, errOld := identity.ParseCertPEM([]byte(old.Certificate))
	newCert, errNew := identity.ParseCertPEM([]byte(keys.Certificate))
	if errOld == nil && errNew == nil {
		asUser, errOld = r.passUserOn(ctx, cl, oldCert, newCert)
		inLedger, errNew = r.passRolesOn(ctx, cl, oldCert, newCert)
	}
	err := errors.Join(errOld, errNew)
	if err != nil {
		command.Warn(r.env, "if the old key is also a user, the new key does not take its place: %s", err)
	}
	return append(asUser, inLedger...)
}

func (r *memberReplace) passUserOn(ctx context.Context, cl *client.Client, old, next *x509.Certificate) ([]client.Action, error) {
	all, err := govwire.ReadUsers(ctx, cl.Governance)
	users := usersWithKeyOf(all, old)
	if err != nil || len(users) == 0 {
		return nil, err
	}
	if len(usersWithKeyOf(all, next)) > 0 { // the new key keeps the ID and the data that it was given
		return endKey(users, old, false), nil
	}
	err = checkNodesKeepIDs(ctx, r.cmd, cl)
	if err != nil {
		command.Warn(r.env, "the old key ends as a user too, but the new key does not take its place yet: %s. Later, run: synod user add %s --id %s --data %s",
			err, hint.Quote(r.certificateFile), users[0].ID, hint.Quote(dataArgument(users[0])))
		return endKey(users, old, false), nil
	}
	return append(passID(users[0].ID, dataOf(users[0]), next), endKey(users[1:], old, false)...), nil
}

// dataArgument returns a user's data as --data takes it.
func dataArgument(user govwire.User) string {
	if dataColumn(dataOf(user)) == "-" {
		return "{}"
	}
	return string(dataOf(user))
}

func (r *memberReplace) passRolesOn(ctx context.Context, cl *client.Client, old, next *x509.Certificate) ([]client.Action, error) {
	isLedger, err := hasLedgerActions(ctx, cl)
	if err != nil || !isLedger {
		return nil, err
	}
	revoke := setRoles(old, []string{})
	users, err := ledgerUsers(ctx, cl)
	roles := users[wire.Fingerprint(old.Raw)].Roles
	switch {
	case len(users[wire.Fingerprint(next.Raw)].Roles) > 0: // the new key keeps the roles that it was given
	case len(roles) > 0:
		return []client.Action{setRoles(next, roles), revoke}, nil
	default: // a ledger cannot tell which of its other fingerprints belong to the old key
		command.Note(r.env, "the new key gets no role in the ledger. To give it one, run: synod proposal create --action %s --arg user_id=%s --arg roles='[\"ROLE\"]' --as MEMBER --vote",
			wire.SetUserAction, wire.Fingerprint(next.Raw))
	}
	return []client.Action{revoke}, err
}
