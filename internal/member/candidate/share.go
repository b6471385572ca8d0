package candidate

import (
	"context"
	"crypto"
	"errors"
	"fmt"
	"net/http"

	"synod"
	"synod/client"
	"synod/internal/consortium/recovery"
	"synod/internal/store/secrets"
	"synod/internal/verify/report"
)

// ErrUnusableShare is the error of TryShare for a share that the key does not decrypt.
var ErrUnusableShare = errors.New("the member could not use its share in a recovery")

// TryShare decrypts a member's share, and forgets it. It reports whether the member has one.
func TryShare(ctx context.Context, cl *client.Client, member synod.MemberID, encryptionKey crypto.Decrypter) (bool, error) {
	encrypted, err := cl.EncryptedShare(ctx, member)
	if synod.HasStatus(err, http.StatusNotFound) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	if encryptionKey == nil {
		return true, fmt.Errorf("%w: its encryption key is missing", ErrUnusableShare)
	}
	plain, err := client.DecryptBoundShareWith(encryptionKey, encrypted)
	defer clear(plain)
	if err == nil {
		_, err = secrets.ParseShare(plain)
	}
	if err != nil {
		return true, fmt.Errorf("%w: %w", ErrUnusableShare, err)
	}
	return true, nil
}

// ReleaseShare fetches a member's share, decrypts it with encryptionKey, and submits it encrypted for
// the approved candidate. It can be repeated. If this candidate must not get the share, the error is a
// *report.UnverifiedError. A service that needs no more shares responds with status 403.
func ReleaseShare(ctx context.Context, cl *client.Client, member *client.Member, encryptionKey crypto.Decrypter, approval *recovery.Approval) (*client.SubmittedShares, error) {
	encrypted, err := cl.EncryptedShare(ctx, member.ID())
	if err != nil {
		return nil, err
	}
	plain, err := client.DecryptBoundShareWith(encryptionKey, encrypted)
	if err != nil {
		return nil, err
	}
	defer clear(plain)
	// The node chose the bytes. Anything but a share could be another secret that was encrypted for this key.
	share, err := secrets.ParseShare(plain)
	if err != nil {
		return nil, report.Unverified(errors.New("what the node has sent is not a valid recovery share"))
	}
	sealed, err := approval.Seal(member.ID(), share)
	if err != nil {
		return nil, report.Unverified(err)
	}
	return member.SubmitEncryptedShare(ctx, sealed)
}
