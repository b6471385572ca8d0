package keeper

import (
	"context"
	"crypto/ecdsa"

	"synod/client"
	"synod/internal/crypto/cose"
	"synod/internal/node/nodewire"
)

// ownEntries is what a delegation adds to the ledger: itself, and a signature.
const ownEntries = 2

// Delegate names a member's keeper so that each trust file counts it, and returns the delegation.
//
// A trust file counts the keepers that it lists, and those whose delegation names a transaction from its floor on. If
// the service has gone on while the member was signing, a file from that time does neither. That is common at a founding,
// where one party sets its keeper up while another writes its file. So the member signs again: a file whose floor is
// after the transaction of that second delegation lists the keeper.
func Delegate(ctx context.Context, cl *client.Client, member *client.Member, key *ecdsa.PublicKey) ([]byte, error) {
	message, err := member.SetKeeper(ctx, key)
	if err != nil {
		return nil, err
	}
	first, err := cose.ParseDelegation(message)
	if err != nil {
		return nil, err
	}
	commit, err := nodewire.ReadCommit(ctx, cl.Get)
	if err != nil || commit.SeqNo <= first.Since+ownEntries {
		return message, err
	}
	return member.SetKeeper(ctx, key)
}
