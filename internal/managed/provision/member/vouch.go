package member

import (
	"context"

	"synod/client"
	"synod/internal/crypto/identity"
	"synod/internal/verify/delegation"
)

// Vouch publishes the statement that this server has started the recovery with a key.
func (op *Operator) Vouch(ctx context.Context, c *client.Client, candidate string) error {
	cert, err := identity.ParseCertPEM([]byte(op.cert))
	if err != nil {
		return err
	}
	statement, err := delegation.Vouch(cert, candidate)
	if err != nil {
		return err
	}
	tx, err := op.Member(c).SubmitSuccession(ctx, statement)
	if err != nil {
		return err
	}
	return c.WaitCommitted(ctx, tx)
}
