package charter

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"synod/internal/base/sha256hex"
	"synod/internal/consortium/genesis"
	"synod/internal/store/founding"
	"synod/internal/store/tables"
)

// compare notes a difference between a present value and the charter's.
func (c *check) compare(field, what string, has, want any) {
	if has != want {
		c.differs(StagePresent, field, "%s is %s, but the charter has %s", what, short(fmt.Sprint(has)), short(fmt.Sprint(want)))
	}
}

// short cuts a long value. It adds the digest, so that a member who accepts one value does not accept another.
func short(text string) string {
	const most = 200
	if len(text) <= most {
		return text
	}
	return fmt.Sprintf("%.*s… (SHA-256 %s)", most, text, sha256hex.Sum([]byte(text)))
}

// comparePresent compares all of the present state but members and code.
func (c *check) comparePresent() error {
	has, limits := c.state.info.Limits(), c.charter.Limits.withDefaults()
	c.compare(FieldThreshold, "the number of shares that open the data", uint64(c.state.info.Settings().Threshold), c.charter.Threshold)
	c.compare(FieldConstitution, "the SHA-256 of the text in force", founding.ConstitutionDigest(c.state.constitution), c.charter.Constitution)
	c.compare(FieldSettings, "maximum_node_certificate_validity_days", has.NodeCertificateDays, limits.NodeCertificateDays)
	c.compare(FieldSettings, "maximum_service_certificate_validity_days", has.ServiceCertificateDays, limits.ServiceCertificateDays)
	c.compare(FieldSettings, "recent_cose_proposals_window_size", has.RecentProposals, limits.RecentProposals)
	c.compare(FieldSettings, "the service's data", canonical(c.state.info.Data), canonical(c.charter.ServiceData))
	c.compareSealing()
	for _, user := range c.state.users.Value {
		c.differs(StagePresent, FieldUsers, "user %.64s is not in the charter (data %s)", user.ID, short(canonical(user.Data)))
	}
	c.compareApplication()
	c.compareLedger()
	c.compareIssuers()
	return c.compareAnchor()
}

func (c *check) compareApplication() {
	const none = "none"
	native := c.state.version.Application == "native"
	has, want := cmp.Or(c.state.application, none), none
	if c.charter.Application != nil {
		want = c.charter.Application.Digest
	}
	switch {
	case native && want != none:
		c.differs(StageFounding, FieldApplication, "the node runs a native application, but the charter has %s", c.charter.Application.Name)
	case !native && len(c.charter.LedgerSetup) > 0:
		c.differs(StageFounding, FieldApplication, "the node runs JavaScript applications, but the charter is that of a ledger")
	case has == none && c.state.info.Status == tables.ServiceOpening: // the constitution has yet to install it
	default:
		c.compare(FieldApplication, "its digest", has, want)
	}
}

// compareLedger names what differs in a ledger's setup. It also ties the list in the charter, which
// people review, to the constitution's digest, which they cannot.
func (c *check) compareLedger() {
	if c.charter.Operator == nil && len(c.charter.LedgerSetup) == 0 {
		return
	}
	setup, _ := cutSetup(c.state.constitution)
	has, want := texts(setup), texts(c.charter.LedgerSetup)
	for _, action := range has {
		if !slices.Contains(want, action) {
			c.differs(StagePresent, FieldLedger, "the constitution's setup has %s, which is not in the charter", short(action))
		}
	}
	for _, action := range want {
		if !slices.Contains(has, action) {
			c.differs(StagePresent, FieldLedger, "the constitution's setup lacks %s", short(action))
		}
	}
}

func texts(setup []Action) (all []string) {
	for _, action := range setup {
		all = append(all, action.String())
	}
	return all
}

// compareIssuers finds token issuers and their CA certificates that the charter's setup does not add.
func (c *check) compareIssuers() {
	type issuer struct {
		Name        string `json:"issuer"`
		AutoRefresh bool   `json:"auto_refresh"`
		Bundle      string `json:"ca_cert_bundle_name"`
	}
	type bundle struct {
		Name         string `json:"name"`
		Certificates string `json:"cert_bundle"`
	}
	has := c.state.tokens
	issuers := argsOf[issuer](c.charter.LedgerSetup, "set_jwt_issuer")
	for _, name := range slices.Sorted(maps.Keys(has.Issuers)) {
		if !slices.Contains(issuers, issuer{name, has.Issuers[name].AutoRefresh, has.Issuers[name].CACertBundleName}) {
			c.differs(StagePresent, FieldIssuers, "the issuer %s is not in the charter, or has other settings there", short(name))
		}
	}
	bundles := argsOf[bundle](c.charter.LedgerSetup, "set_ca_cert_bundle")
	for _, name := range slices.Sorted(maps.Keys(has.CACertBundles)) {
		if !slices.Contains(bundles, bundle{name, has.CACertBundles[name]}) {
			c.differs(StagePresent, FieldIssuers, "the CA certificates %s (SHA-256 %s) are not in the charter", short(name), sha256hex.Sum([]byte(has.CACertBundles[name])))
		}
	}
}

// compareAnchor compares the tables that no route shows, by the digests that an open service has of them.
func (c *check) compareAnchor() error {
	anchor := c.state.founding.Anchor
	if anchor == nil || c.first == nil {
		if c.first == nil || c.activeFounders() > 0 {
			c.notCompared("what votes have written to other tables, such as a ledger's users: synod ledger verify --governance lists all votes")
		}
		return nil
	}
	if c.charter.Code == nil && anchor.Tables.JoinPolicy != c.first.Tables.JoinPolicy {
		c.differs(StagePresent, FieldCode, "the join policy has changed since the founding, and has the digest %.64s", anchor.Tables.JoinPolicy)
	}
	expected := c.charter.firstRows(nil)
	if c.charter.Application != nil || len(c.charter.LedgerSetup) > 0 {
		expected.addSetup(c.charter.LedgerSetup)
	}
	if c.charter.Operator != nil && c.charter.wantsSealing() {
		expected.putJSON(tables.GovPrefix+"synod.setup", genesis.SealedSetupKey, true)
	}
	if c.state.sealing.Allowed { // compareSealing has judged it
		expected.putJSON(tables.SealedResume, string(tables.UnitKey()), tables.SealedResumePolicy{Allowed: true})
	}
	want, err := expected.digests()
	if anchor.Tables.Rules != want.Rules && anchor.Tables.Rules != c.first.Tables.Rules {
		c.differs(StagePresent, FieldSettings, "settings, a ledger's users or the constitution's own tables have changed since the founding, and have the digest %.64s", anchor.Tables.Rules)
	}
	return err
}
