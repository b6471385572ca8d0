package charter

import (
	"cmp"
	"slices"

	"synod/internal/store/founding"
	"synod/internal/store/tables"
	"synod/internal/trust/evidence"
)

// compareFirst compares the founding statement with the charter. The present state alone is not enough:
// a host can found a service under its own rules, take a share, and then make it look like the charter.
func (c *check) compareFirst() error {
	row := cmp.Or(c.state.founding.Origin, c.state.founding.Current)
	if row == nil {
		c.differs(StagePresent, FieldStatement, "the service has none, like those of 0.1.0, 0.2.0 and CCF, so nothing shows how it was founded")
		return nil
	}
	c.result.FoundedOnHardware = row.Evidence.OnHardware()
	statement, err := founding.Parse(row.Statement)
	if err != nil {
		return err
	}
	if statement.ServiceKey != c.key {
		c.differs(StageFounding, FieldStatement, "it is that of the service with the key %.64q, but your certificate has the key %s", statement.ServiceKey, c.key)
		return nil
	}
	if err := c.compareEvidence(row, statement); err != nil {
		return err
	}
	// A recovered service has its first statement only in its history, and a host can recover a ledger that it has written itself.
	if statement.Kind != founding.Start {
		c.differs(StagePresent, FieldStatement, "the service has been recovered, so its statement does not show how it was founded")
		return nil
	}
	c.first = statement
	if c.state.founding.Origin != nil && !c.charter.wantsSealing() {
		c.differs(StagePresent, FieldSealing, "the service has resumed from sealed files, but the charter wants members to recover it")
	}
	return c.compareDigests(c.first.Tables)
}

// firstConstitution returns the digest of the oldest constitution that the service shows.
func (c *check) firstConstitution() string {
	row := cmp.Or(c.state.founding.Origin, c.state.founding.Current)
	if row != nil {
		statement, err := founding.Parse(row.Statement) // compareFirst reports a malformed one
		if err == nil && statement.Kind == founding.Start {
			return statement.Tables.Constitution
		}
	}
	return founding.ConstitutionDigest(c.state.constitution)
}

// compareEvidence checks the code that made the service's key. That code also decides the first join policy,
// which therefore needs no digest. Without a policy, valid evidence would prove nothing: any code can get some.
func (c *check) compareEvidence(row *tables.Founding, statement *founding.Statement) error {
	if row.Evidence.OnHardware() && !statement.Ceiling && !c.charter.AllowVirtualNodes {
		c.differs(StageFounding, FieldCode, "the first node had attestation.allow_virtual_nodes, so a vote can give the service's key to a virtual node")
	}
	if c.charter.Code == nil {
		return nil
	}
	policy, err := evidence.ParsePolicy(c.charter.Code)
	if err != nil {
		return err
	}
	if !row.Evidence.OfNode() {
		c.differs(StageFounding, FieldCode, "the statement has evidence of the format %.40q, which no node makes", row.Evidence.Format)
		return nil
	}
	// The statement's digest takes the place of a node's ID in the report data.
	options := evidence.Options{Policy: policy, NodeID: founding.Digest(row.Statement), Roots: c.in.Roots, Time: c.in.Time, Stored: true}
	result := evidence.Check(&evidence.Recorded{Quote: row.Evidence.ForVerifier()}, options)
	if !result.Accepted {
		c.differs(StageFounding, FieldCode, "the evidence of the first node is %s", result.Verdict)
	}
	return nil
}

func (c *check) compareDigests(has founding.Digests) error {
	want, err := c.charter.firstRows(nil).digests()
	if err != nil {
		return err
	}
	if has.Constitution != c.charter.Constitution {
		c.differs(StageFounding, FieldConstitution, "the service was founded with %.64s, but the charter has %s", has.Constitution, c.charter.Constitution)
	}
	if has.Rules != want.Rules {
		c.differs(StageFounding, FieldSettings, "the service was founded with another recovery threshold or other limits than the charter has")
	}
	if has.Application != want.Application {
		c.differs(StageFounding, FieldApplication, "the first transaction has installed an application")
	}
	if has.Users != want.Users {
		c.differs(StageFounding, FieldUsers, "the first transaction has added users or token issuers")
	}
	allowed := c.allowedFirstMembers()
	if len(allowed) == 0 && c.activeFounders() > 0 { // a vote can have removed the operator member, or its key
		c.first = nil
		c.differs(StagePresent, FieldStatement, "the operator member's first keys are gone, so the digest of the first members cannot be compared")
		return nil
	}
	for _, members := range allowed {
		want, err := c.charter.firstRows(members).digests()
		if err != nil || has.Members == want.Members {
			return err
		}
	}
	c.differs(StageFounding, FieldMembers, "the service was founded with other members, encryption keys, recovery roles or member data than the charter has")
	return nil
}

// operatorsMax bounds the work that a service with many operator members can cause.
const operatorsMax = 16

// allowedFirstMembers returns the lists of members with which the charter lets a service start. Only
// the operator member's keys come from the service.
func (c *check) allowedFirstMembers() (lists [][]Member) {
	operator := c.charter.Operator
	if operator == nil {
		return [][]Member{c.charter.Members}
	}
	for _, m := range c.others() {
		// A row with a founder's certificate would replace that founder in the list.
		if len(lists) == operatorsMax || !tables.IsOperator(m.Data) || idOf(m.Certificate) != m.ID {
			continue
		}
		if operator.Share && m.EncryptionKey == "" {
			continue
		}
		added := Member{Certificate: m.Certificate, Data: operator.Data}
		if operator.Share {
			added.EncryptionKey = m.EncryptionKey
		}
		lists = append(lists, append(slices.Clone(c.charter.Members), added))
	}
	return lists
}
