package govcmd

import (
	"bytes"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"time"

	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/base/sha256hex"
	"synod/internal/cli/command"
	"synod/internal/cli/propose"
	"synod/internal/crypto/identity"
	"synod/internal/govwire"
	"synod/internal/ledgerapp/wire"
	"synod/internal/member/replacement"
)

// userLookupWait bounds the search of a ledger's history, so that time is left for the replacement.
const userLookupWait = 15 * time.Second

// planUser returns the proposal that ends the old key's access as a user, or nil if there is none to make. It is a
// proposal of its own, so that the replacement never depends on it.
//
// A failure is only a warning, here and in decideUser: nothing may delay the end of a stolen key's vote.
func (r *memberReplace) planUser(ctx context.Context, cl *client.Client, old client.MemberInfo, keys replacement.Keys) []byte {
	oldCert, errOld := identity.ParseCertPEM([]byte(old.Certificate))
	newCert, errNew := identity.ParseCertPEM([]byte(keys.Certificate))
	if errOld != nil || errNew != nil {
		command.Warn(r.env, "if the old key is also a user, it stays one: %s", errors.Join(errOld, errNew))
		return nil
	}
	ctx, cancel := command.WithTimeout(ctx, userLookupWait)
	defer cancel()
	h := &handover{cmd: r.cmd, conn: r.conn, service: cl}
	defer h.closeAdministrator()
	certs, err := r.userCertificates(ctx, h, oldCert)
	var body []byte
	if err == nil {
		body, err = r.userProposal(ctx, h, certs, newCert)
	}
	if body != nil {
		body, err = client.AddReason(body, reasonForUser(old, keys))
	}
	if err != nil {
		command.Warn(r.env, "no second proposal is made (%s). If the old key is also a user, it stays one until %s", err, r.byHand(h, certs, newCert))
	}
	if body != nil {
		fmt.Fprintln(r.env.Stderr, "a second proposal gives the new key the old key's place as a user, and you vote for both")
	}
	return body
}

// reasonForUser ties the second proposal to the replacement. Its actions have only fingerprints, so a member who has
// rejected the new key would not see that this vote makes the same key a user.
func reasonForUser(old client.MemberInfo, keys replacement.Keys) client.Reason {
	return client.Reason{
		Title: "Vote as on the replacement of member " + command.ShortID(string(old.ID)),
		Description: fmt.Sprintf("This gives the key with the check code %s the old key's place as a user.\n"+
			"If you reject that key as a member, reject this proposal too.", keys.CheckCode()),
	}
}

// byHand says who runs which commands in place of the second proposal. The new key comes first, because the old one
// may be a ledger's only administrator.
func (r *memberReplace) byHand(h *handover, certs []*x509.Certificate, next *x509.Certificate) string {
	if h.isLedger {
		return fmt.Sprintf("an administrator runs these commands, with the old key's roles:\n  synod entry user add %s --role ROLE\n  synod entry user remove %s",
			wire.Fingerprint(next.Raw), wire.Fingerprint(certs[0].Raw))
	}
	text := "members run these commands, with the data that synod user list shows:\n  synod user add " + hint.Quote(r.certificateFile) + " --data DATA"
	for _, cert := range certs {
		text += "\n  synod user remove " + sha256hex.Sum(cert.Raw)
	}
	return text
}

// userCertificates returns the certificates under which the old key may be a user. With an error, it returns the member's own.
func (r *memberReplace) userCertificates(ctx context.Context, h *handover, old *x509.Certificate) ([]*x509.Certificate, error) {
	own := []*x509.Certificate{old}
	err := h.readActors(ctx, propose.MemberNames(r.cmd))
	if err != nil || h.isLedger { // a ledger stores only fingerprints
		return own, err
	}
	certs, err := usersWithKeyOf(ctx, h.service, old)
	if err != nil {
		return own, err
	}
	return certs, nil
}

func (r *memberReplace) userProposal(ctx context.Context, h *handover, certs []*x509.Certificate, next *x509.Certificate) ([]byte, error) {
	if h.isLedger && !h.canDecide() {
		return nil, errors.New("without --as, the ledger's users cannot be read")
	}
	found, rights, err := h.find(ctx, certs...)
	if err != nil || found == nil {
		return nil, err
	}
	if r.offline.Wanted() {
		return nil, errors.New("--digest-out writes only the replacement")
	}
	present, _, err := h.find(ctx, next)
	if err != nil {
		return nil, err
	}
	var actions []client.Action
	if present == nil { // otherwise the new key keeps the rights that it was given
		actions = append(actions, h.grant(next, rights))
	}
	for _, cert := range certs {
		actions = append(actions, h.revoke(cert))
	}
	return client.ProposalBody(actions...)
}

// usersWithKeyOf returns the users' certificates for the key of cert. After synod user renew, they are other ones.
func usersWithKeyOf(ctx context.Context, cl *client.Client, cert *x509.Certificate) ([]*x509.Certificate, error) {
	users, err := govwire.ReadUsers(ctx, cl.Governance)
	if err != nil {
		return nil, err
	}
	var certs []*x509.Certificate
	for _, user := range users {
		other, err := identity.ParseCertPEM([]byte(user.Certificate))
		if err == nil && bytes.Equal(other.RawSubjectPublicKeyInfo, cert.RawSubjectPublicKeyInfo) {
			certs = append(certs, other)
		}
	}
	// All members must make the same proposal.
	slices.SortFunc(certs, func(a, b *x509.Certificate) int { return bytes.Compare(a.Raw, b.Raw) })
	return certs, nil
}

// decideUser votes for the proposal of planUser. It comes before the replacement, which drops the proposals that
// the old key has voted on.
func (r *memberReplace) decideUser(ctx context.Context, cl *client.Client, body []byte) {
	if body == nil {
		return
	}
	var prop *client.Proposal
	members, err := propose.LoadMembers(r.cmd, cl, r.as)
	if err == nil {
		prop, err = propose.DecideBeside(ctx, r.cmd, cl, members, body)
	}
	switch {
	case err != nil:
		command.Warn(r.env, "the old key stays a user, because the second proposal has failed: %s", err)
	case prop.State == client.ProposalOpen:
		command.Warn(r.env, "the old key stays a user until the second proposal passes. Members who do not run this command vote with: synod proposal vote %s",
			command.ShortID(prop.ID))
	default:
		fmt.Fprintf(r.env.Stderr, "the old key is no user any more (transaction %s)\n", prop.TxID)
	}
}
