package gov

import (
	"synod"
	"synod/app"
	"synod/internal/store/tables"
)

// Members, their state digests and their recovery shares in the classic API's format.
type (
	classicMember struct {
		Cert                string              `json:"cert"` // PEM
		MemberData          any                 `json:"member_data"`
		PublicEncryptionKey any                 `json:"public_encryption_key"` // PEM or null
		Status              tables.MemberStatus `json:"status"`
	}
	classicDigest struct {
		StateDigest string `json:"state_digest"`
	}
	classicShare struct {
		EncryptedShare tables.Bytes `json:"encrypted_share"`
	}
	classicMessage struct {
		Message string `json:"message"`
	}
)

func classicMembers(c *app.Context) (map[string]classicMember, error) {
	all := map[string]classicMember{}
	err := each(c.Tx(), tables.Members, func(id string, info tables.MemberInfo) error {
		m, err := describeMember(c.Tx(), synod.MemberID(id), info)
		shown := classicMember{Cert: m.Certificate, MemberData: m.MemberData, Status: m.Status}
		if m.PublicEncryptionKey != "" {
			shown.PublicEncryptionKey = m.PublicEncryptionKey
		}
		all[id] = shown
		return err
	})
	if err != nil {
		return nil, errTable(err)
	}
	return all, nil
}

func classicUpdateDigest(c *app.Context) error {
	digest, err := renewDigest(c.Tx(), synod.MemberID(c.Caller.ID))
	if err != nil {
		return err
	}
	return c.JSON(classicDigest{digest})
}

func classicShareOf(c *app.Context) (classicShare, error) {
	share, err := shareOf(c.Tx(), synod.MemberID(c.RawPath("member_id")))
	return classicShare{share}, err
}

func classicOwnShare(c *app.Context) error {
	share, err := shareOf(c.Tx(), synod.MemberID(c.Caller.ID))
	if err != nil {
		return err
	}
	return c.JSON(classicShare{share})
}

func (g *gov) classicRecover(c *app.Context) error {
	if err := g.checkWaiting(c); err != nil {
		return err
	}
	return g.takeShare(c, func(r recoveryJSON) any { return classicMessage{r.Message} })
}
