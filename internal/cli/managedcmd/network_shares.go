package managedcmd

import (
	"context"
	"errors"
	"net/http"
	"slices"

	"synod/internal/base/hint"
	"synod/internal/managed/armclient"
)

func (p *networkProperties) membersHoldShares() bool {
	return slices.ContainsFunc(p.Members, func(m memberResource) bool { return m.EncryptionKey != "" })
}

// checkShares refuses a new network whose only recovery share would be the operator's, unless the founder has chosen
// that. The server has the same rule, but it is the party that gains the share.
func checkShares(ctx context.Context, cl *armclient.Client, path string, p networkProperties) error {
	hasPeople := len(p.Members)+len(p.CertUsers)+len(p.EntraUsers) > 0 // else the server says what is missing
	if p.AllowOperatorShare || p.membersHoldShares() || !hasPeople {
		return nil
	}
	_, err := cl.Do(ctx, armclient.Call{Method: http.MethodGet, Path: path}, nil)
	if !missing(err) { // the request may repeat the one that has created the network
		return err
	}
	return hint.Add(errors.New("no member has an encryption key, so the operator would hold the only recovery share, and could read all data"),
		"add encryption-key:NAME_enc_pubk.pem to each of --members; synod member keygen writes that file. If you want the operator to hold the share, pass --allow-operator-share")
}
