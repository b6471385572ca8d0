package gov

import (
	"cmp"

	"synod"
	"synod/app"
	"synod/internal/store/tables"
	"synod/internal/store/tree"
)

// digestJSON is a state digest in the API's format.
type digestJSON struct {
	MemberID    synod.MemberID `json:"memberId"`
	StateDigest string         `json:"stateDigest"`
}

// stateDigest returns the state digest that a member must acknowledge.
func (g *gov) stateDigest(c *app.Context) error {
	id := synod.MemberID(c.RawPath("memberId"))
	ack, ok, err := getAck(c.Tx(), id)
	if err != nil {
		return err
	}
	if !ok {
		return synod.Errorf(404, synod.CodeResourceNotFound, "No ACK record exists for member %s.", id)
	}
	return c.JSON(digestJSON{id, ack.StateDigest})
}

// updateStateDigest sets this digest to the root of the latest signature.
func (g *gov) updateStateDigest(c *app.Context) error {
	id, err := ownPath(c)
	if err != nil {
		return err
	}
	digest, err := renewDigest(c.Tx(), id)
	if err != nil {
		return err
	}
	return c.JSON(digestJSON{id, digest})
}

// renewDigest stores the root of the latest signature as a member's state digest, and
// returns it. The member may have no row yet: constitutions since CCF 7.0.17 write none.
func renewDigest(tx app.Tx, id synod.MemberID) (string, error) {
	ack, _, err := getAck(tx, id)
	if err != nil {
		return "", err
	}
	_, root, err := tree.Last(tx)
	if err != nil {
		return "", errTable(err)
	}
	if root == "" {
		return "", internal("Service has no signatures to ack yet - try again soon.")
	}
	ack.StateDigest = root
	return ack.StateDigest, tables.PutJSON(tx, tables.MemberAcks, []byte(id), ack)
}

func (g *gov) ack(c *app.Context) error {
	if _, err := ownPath(c); err != nil {
		return err
	}
	return g.acknowledge(c)
}

// acknowledge makes a member active that has signed its state digest. If the member takes
// part in recovery, it can also get a recovery share.
func (g *gov) acknowledge(c *app.Context) error {
	id := synod.MemberID(c.Caller.ID)
	ack, ok, err := getAck(c.Tx(), id)
	if err != nil {
		return err
	}
	if !ok {
		return synod.Errorf(403, synod.CodeAuthorizationFailed, "No ACK record exists for member %s.", id)
	}
	// The ledger does not record which API took the message. So both read it as an auditor does.
	var signed struct {
		Dated   *string `json:"stateDigest"`
		Classic *string `json:"state_digest"`
	}
	if err := signedJSON(c, &signed); err != nil {
		return err
	}
	digest := cmp.Or(signed.Dated, signed.Classic)
	if digest == nil {
		return synod.Errorf(400, synod.CodeInvalidInput, "The signed payload has no stateDigest or state_digest")
	}
	if *digest != ack.StateDigest {
		return synod.Errorf(400, synod.CodeStateDigestMismatch,
			"Submitted state digest is not valid.\nExpected\n %s\nReceived\n %s", ack.StateDigest, *digest)
	}
	ack.SignedReq, ack.COSESign1Req = nil, c.Caller.COSE.Envelope
	if err := tables.PutJSON(c.Tx(), tables.MemberAcks, []byte(id), ack); err != nil {
		return err
	}
	if err := g.activate(c.Tx(), id); err != nil {
		return err
	}
	c.Status(204)
	return nil
}

func (g *gov) activate(tx app.Tx, id synod.MemberID) error {
	info, ok, err := tables.GetJSON[tables.MemberInfo](tx, tables.Members, []byte(id))
	if err != nil {
		return internal("Error activating member: %s", err)
	}
	if !ok {
		return internal("Error activating member: Member %s cannot be activated as they do not exist", id)
	}
	fresh := info.Status != tables.MemberActive
	info.Status = tables.MemberActive
	if err := tables.PutJSON(tx, tables.Members, []byte(id), info); err != nil {
		return err
	}
	if fresh && recoveryRole(tx, id, info) != tables.RecoveryNonParticipant {
		if err := g.node.OnMemberActive(tx, id); err != nil {
			return internal("Error issuing new recovery shares: %s", err)
		}
	}
	return nil
}

// recoveryRole returns a member's role in a recovery. Without an explicit role, a member
// with an encryption key is a participant.
func recoveryRole(tx tables.Reader, id synod.MemberID, info tables.MemberInfo) tables.RecoveryRole {
	switch {
	case info.RecoveryRole != "":
		return info.RecoveryRole
	case tx.Has(tables.MemberEncryptionKeys, []byte(id)):
		return tables.RecoveryParticipant
	default:
		return tables.RecoveryNonParticipant
	}
}

func getAck(tx tables.Reader, id synod.MemberID) (tables.MemberAck, bool, error) {
	ack, ok, err := tables.GetJSON[tables.MemberAck](tx, tables.MemberAcks, []byte(id))
	if err != nil {
		return ack, ok, errTable(err)
	}
	return ack, ok, nil
}
