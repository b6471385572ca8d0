package gov

import (
	"slices"

	"synod"
	"synod/app"
	"synod/internal/crypto/note"
	"synod/internal/store/tables"
)

// serviceWithPrivateTables fails during a recovery: notes and CI keys are in private tables, which are not restored yet.
func serviceWithPrivateTables(tx app.Tx) (tables.ServiceInfo, error) {
	info, _, err := tables.GetJSON[tables.ServiceInfo](tx, tables.Service, tables.UnitKey())
	if err != nil {
		return info, errTable(err)
	}
	if info.Status != tables.ServiceOpen && info.Status != tables.ServiceOpening {
		return info, synod.Errorf(403, synod.CodeAuthorizationFailed,
			"The service is %s. Comments, source statements and CI keys are available when the recovery is complete.", info.Status)
	}
	return info, nil
}

// noteSigners returns the active members with their CI keys.
func noteSigners(tx app.Tx) ([]note.Member, error) {
	members := []note.Member{}
	err := each(tx, tables.Members, func(id string, info tables.MemberInfo) error {
		if info.Status != tables.MemberActive {
			return nil
		}
		cert, _ := tx.Get(tables.MemberCerts, []byte(id))
		ciKey, _, err := tables.GetJSON[[]byte](tx, tables.CIKeys, []byte(id))
		members = append(members, note.Member{ID: synod.MemberID(id), Certificate: string(cert), Data: info.MemberData, CIKey: ciKey})
		return err
	})
	if err != nil {
		return nil, errTable(err)
	}
	return members, nil
}

// ciKeys returns the active members that have named or revoked a CI key.
func ciKeys(tx app.Tx) ([]note.Member, error) {
	_, err := serviceWithPrivateTables(tx)
	if err != nil {
		return nil, err
	}
	members, err := noteSigners(tx)
	return slices.DeleteFunc(members, func(m note.Member) bool { return m.CIKey == nil }), err
}

func (g *gov) listCIKeys(c *app.Context) error {
	members, err := ciKeys(c.Tx())
	if err != nil {
		return err
	}
	return c.JSON(values(members))
}

// setCIKey names or revokes a member's CI key. It needs no vote: the key can do only a part of what its member can.
func (g *gov) setCIKey(c *app.Context) error {
	next := note.Member{ID: synod.MemberID(c.Caller.ID), CIKey: c.Caller.COSE.Envelope}
	m, _, err := note.ParseCIKey(next.CIKey)
	if err != nil {
		return synod.Errorf(400, synod.CodeInvalidInput, "Cannot set the CI key: %s.", err)
	}
	members, err := ciKeys(c.Tx())
	if err != nil {
		return err
	}
	// Certificates are public. A proposer must not make another member's statements its own by naming their key.
	key := next.CIKeyID()
	taken := slices.ContainsFunc(members, func(other note.Member) bool { return other.ID != next.ID && other.CIKeyID() == key })
	if key != "" && (taken || c.Tx().Has(tables.Members, []byte(key))) {
		return synod.Errorf(400, synod.CodeInvalidInput, "The certificate %s is a member's, or that of another member's CI key. Make a new key.", key)
	}
	stored, _, err := tables.GetJSON[[]byte](c.Tx(), tables.CIKeys, []byte(next.ID))
	if err != nil {
		return errTable(err)
	}
	c.Status(204)
	if isCopy(stored, m) {
		return nil
	}
	err = g.checkNewer(stored, m)
	if err != nil {
		return err
	}
	return tables.PutJSON(c.Tx(), tables.CIKeys, []byte(next.ID), next.CIKey)
}
