package gov

import (
	"bytes"
	"slices"

	"synod"
	"synod/app"
	"synod/internal/base/holders"
	"synod/internal/crypto/cose"
	"synod/internal/store/successors"
	"synod/internal/store/tables"
)

// submitSuccession stores a member's signed statement about the service's key or its members. The node
// only carries it to verifiers, who do not take the service's word. It reads the payload only to count signatures.
func (g *gov) submitSuccession(c *app.Context) error {
	signed := c.Caller.COSE
	key := tables.SuccessionsKey(c.Caller.ID, byKeeper(c))
	if len(signed.Envelope) > tables.SuccessionSizeMax {
		return synod.Errorf(413, synod.CodeRequestBodyTooLarge, "The message has %d bytes, and may have at most %d.", len(signed.Envelope), tables.SuccessionSizeMax)
	}
	row, _, err := tables.GetJSON[tables.SignedStatements](c.Tx(), tables.Successions, key)
	if err != nil {
		return errTable(err)
	}
	c.Status(204)
	// Anybody can send a message again, also with another unprotected header. Copies must not push others out.
	stored := slices.ContainsFunc(row, func(message tables.Bytes) bool {
		m, err := cose.Parse(message)
		return err == nil && bytes.Equal(m.Payload, signed.Content)
	})
	if stored {
		return nil
	}
	err = tables.PutJSON(c.Tx(), tables.Successions, key, row.With(signed.Envelope))
	if err != nil || !holders.HasPermits(c.Tx()) {
		return err
	}
	return successors.NoteSigned(c.Tx())
}

// listSuccessions also returns the messages of former members, which old trust files need.
func (g *gov) listSuccessions(c *app.Context) error {
	err := c.JSON(nil) // refuses a client that does not accept JSON
	if err != nil {
		return err
	}
	// The rows grow with each recovery, and already have the form of the response. So they are joined, not decoded.
	parts := [][]byte{[]byte(`{"value":[`)}
	var separator []byte
	c.Tx().ForEach(tables.Successions, func(_, row []byte) bool {
		messages := bytes.TrimSuffix(bytes.TrimPrefix(row, []byte("[")), []byte("]"))
		if len(messages) > 0 {
			parts = append(parts, separator, messages)
			separator = []byte(",")
		}
		return true
	})
	c.Bytes("application/json", bytes.Join(append(parts, []byte("]}")), nil))
	return nil
}
