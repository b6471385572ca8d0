package candidate

import (
	"context"
	"errors"

	"synod/client"
	"synod/internal/store/founding"
	"synod/internal/store/secrets"
	"synod/internal/verify/report"
)

// ReleaseShare fetches a member's share, decrypts it with encryptionKey (PEM), and submits it encrypted for
// the checked candidate. It can be repeated. If this candidate must not get the share, the error is a
// *report.UnverifiedError. A service that needs no more shares responds with status 403.
func ReleaseShare(ctx context.Context, cl *client.Client, member *client.Member, encryptionKey []byte, checked *founding.Checked) (*client.SubmittedShares, error) {
	encrypted, err := cl.EncryptedShare(ctx, member.ID())
	if err != nil {
		return nil, err
	}
	plain, err := client.DecryptBoundShare(encryptionKey, encrypted)
	if err != nil {
		return nil, err
	}
	defer clear(plain)
	// The node chose the bytes. Anything but a share could be another secret that was encrypted for this key.
	share, err := secrets.ParseShare(plain)
	if err != nil {
		return nil, report.Unverified(errors.New("what the node has sent is not a valid recovery share"))
	}
	sealed, err := checked.Seal(member.ID(), share)
	if err != nil {
		return nil, report.Unverified(err)
	}
	return member.SubmitEncryptedShare(ctx, sealed)
}
