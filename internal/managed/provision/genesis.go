package provision

import (
	"fmt"

	"synod/constitutions"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/driver"
	"synod/internal/managed/provision/member"
	"synod/internal/store/tables"
)

// genesisOf returns the initial constitution and members of a new network's service.
func genesisOf(d model.Desired, op *member.Operator, entra Entra) (driver.Genesis, error) {
	g := driver.Genesis{Constitution: d.Constitution, Threshold: 1}
	var err error
	switch {
	case g.Constitution != "" && d.HasFirstApp():
		return g, &model.Error{
			Code: model.CodeInvalidContent, Target: model.TargetApplication,
			Message: "The " + d.AppSourceURI + " application needs the shipped constitution. Remove the constitution from the request, or deploy an application by proposal.",
		}
	case d.Kind == model.KindLedger:
		if g.Constitution, err = ledgerConstitution(d, entra); err != nil {
			return g, err
		}
	case g.Constitution != "":
	case d.AppSourceURI == model.AppSample:
		if g.Constitution, err = sampleConstitution(); err != nil {
			return g, err
		}
	case d.HasFirstApp():
		if g.Constitution, err = exampleConstitution(built, d.AppSourceURI); err != nil {
			return g, err
		}
	default:
		g.Constitution = constitutions.Managed()
	}
	holders := 0
	for i, m := range d.Members {
		if tables.IsOperator(m.Tags) {
			return g, &model.Error{
				Code: model.CodeInvalidContent, Target: fmt.Sprintf("%s[%d].tags", model.TargetMembers, i),
				Message: "Tag is_operator is reserved for the operator, whose votes do not count. Remove it.",
			}
		}
		g.Members = append(g.Members, driver.GenesisMember{Certificate: m.Certificate, EncryptionKey: m.EncryptionKey, Data: m.Tags})
		if m.EncryptionKey != "" {
			holders++
		}
	}
	if holders > 0 {
		g.Threshold = holders/2 + 1
	}
	own, err := op.GenesisMember(holders == 0)
	g.Members = append(g.Members, own)
	return g, err
}
