package keeper

import (
	"context"
	"crypto"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"synod"
	"synod/client"
	"synod/internal/base/expiry"
	"synod/internal/consortium/delegation"
	"synod/internal/consortium/signing"
	"synod/internal/crypto/identity"
	"synod/internal/member/monitor"
	"synod/internal/member/records"
	"synod/internal/store/founding"
)

const (
	// upkeepEvery is the number of rounds after which the keeper looks at its own files again.
	upkeepEvery = 12
	// floorAgeMax keeps the floor and the record recent, because nodes need the ledger files since then for a proof.
	floorAgeMax = 7 * 24 * time.Hour
)

// upkeep has the last result of keepUp.
type upkeep struct {
	subject string // the service's key and members then
	rounds  int    // since then
	failed  bool
}

// keepUp finds now what would stop the keeper in the next recovery, and moves its files on with the service.
func (k *Keeper) keepUp(ctx context.Context, cl *client.Client, poll monitor.Outcome) error {
	anchor := &poll.Baseline.Anchor
	subject := anchor.ServiceKey + anchor.Tables.Members
	k.upkeep.rounds++
	if k.upkeep.subject == subject && k.upkeep.rounds < upkeepEvery && !k.upkeep.failed {
		return nil
	}
	k.signed = nil // Accept may have removed the record
	ctx, cancel := context.WithTimeout(ctx, k.settings.Timeout)
	defer cancel()
	result := errors.Join(checkEncryptionKey(ctx, cl, k.signer.ID(), k.encryptionKey), k.moveOn(ctx, cl, poll), k.testHelper(ctx, cl))
	seen, err := k.seen(poll.State, "")
	result = errors.Join(result, err)
	isOfAnotherKey := func(a *founding.Anchor) bool { return a.ServiceKey != anchor.ServiceKey }
	if result == nil && slices.ContainsFunc(seen, isOfAnotherKey) {
		result = refuse(delegation.RemedySign, "the keeper or the member has signed a different recovery than that of the running service")
	}
	k.upkeep = upkeep{subject: subject, failed: result != nil}
	return result
}

// isOfTrustFile tells a client's warnings about an outdated trust file from those about certificates that end.
func isOfTrustFile(warning string) bool { return !expiry.IsOfService(warning) }

// moveOn renews the records and the trust file. Former members and revoked keepers keep their authority over an old one.
func (k *Keeper) moveOn(ctx context.Context, cl *client.Client, poll monitor.Outcome) error {
	written, err := os.Stat(k.options.path(trustFile))
	if err != nil {
		return err
	}
	other, err := k.otherSigned(poll.State)
	if err != nil {
		return errors.Join(errRecords, err)
	}
	recovered := k.trust.Service[0].Value != poll.Baseline.Anchor.ServiceKey
	isOutdated := slices.ContainsFunc(poll.Warnings, isOfTrustFile) || time.Since(written.ModTime()).Abs() >= floorAgeMax
	if !recovered && !isOutdated && other == "" {
		return nil
	}
	if recovered {
		// A majority has signed, so a refusal does no harm. But a trust file may demand more signatures.
		err = k.sign(ctx, cl, poll.State)
		if err != nil && !errors.As(err, new(*refusal)) {
			return err
		}
	}
	own := records.Member{State: k.options.ownState(), Client: cl, ID: k.signer.ID(), Policy: k.trust}
	_, err = own.Begin(ctx, nil)
	reason := signing.ReasonOf(err)
	contradicts := reason == signing.ReasonLoss || reason == signing.ReasonNoPrevious
	if contradicts && other == "" {
		return refuse(delegation.RemedyAccept, "the members have chosen another history than the one that the keeper has saved")
	}
	if err != nil && !contradicts {
		return err
	}
	err = k.renewTrustFile(ctx, cl)
	if err != nil || !contradicts {
		return err
	}
	return k.leave(ctx, other, poll.State)
}

func (k *Keeper) renewTrustFile(ctx context.Context, cl *client.Client) error {
	file, err := records.TrustFile(ctx, cl, k.trust)
	if err != nil {
		return fmt.Errorf("the keeper's trust file is not renewed (see synod trust status): %w", err)
	}
	err = k.options.writePolicy(trustFile, file.Policy)
	if err != nil {
		return err
	}
	k.trust = file.Policy
	return nil
}

// rereadTrustFile notices that Accept has replaced the file while the keeper runs.
func (k *Keeper) rereadTrustFile(state *monitor.State) error {
	if k.trust.Service[0].Value == monitor.Fingerprint(state.Verified) {
		return nil
	}
	file, err := k.options.readPolicy(trustFile)
	if err != nil {
		return err
	}
	k.trust = file
	return nil
}

// checkEncryptionKey refuses a key with which the member's share cannot be read. A member without a share needs none.
func checkEncryptionKey(ctx context.Context, cl *client.Client, id synod.MemberID, private crypto.Decrypter) error {
	members, err := cl.Members(ctx)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(members, func(m client.MemberInfo) bool { return m.ID == id })
	switch {
	case i < 0:
		return refuse(delegation.RemedySetup, "the member has left the service")
	case members[i].PublicEncryptionKey != "" && !isKeyOf(private, members[i].PublicEncryptionKey):
		return refuse(delegation.RemedySetup, "the keeper lacks the member's current encryption key")
	}
	return nil
}

func isKeyOf(private crypto.Decrypter, publicPEM string) bool {
	public, err := identity.ParsePublicKeyPEM([]byte(publicPEM))
	if private == nil || err != nil {
		return false
	}
	own, ok := private.Public().(interface{ Equal(crypto.PublicKey) bool })
	return ok && own.Equal(public)
}
