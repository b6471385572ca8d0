package charter

import (
	"encoding/json"

	"synod/internal/base/oldest"
	"synod/internal/consortium/rules"
	"synod/internal/store/founding"
)

// shippedFounding has the digests with which a release founds a network for one first application.
type shippedFounding struct {
	application         string
	bundle              string
	constitution        string
	sealingConstitution string // with sealed resume
}

// shippedFoundings has what synod charter write --request of the last release, oldest.Release, writes. An example
// states the release that has built it, so its constitution changes with each release, even if its code does not.
var shippedFoundings = []shippedFounding{
	{
		"", "",
		"cf002ff230d5ca2f07f041d360a804584cfa1f38e4ac1f68d4f7a6e14dfeef38",
		"86e8324f37ddf786468f255726babcfb45fa96db68bba42ffb02e90798cd2e31",
	},
	{
		"sample", "1494eb239daa9fd1d812f20838aeb45863440fb4a55589e4eb4aa50259d7f1b4",
		"110d2760e5eda1ccdec8566c83a68d9f1dfeae985b4d92de6f46dfc437bc7774",
		"bcd21e208395086127bb617e0d49e8c389d346f5f4e3bcbfb5a5667bcd1e9b34",
	},
	{
		"four-eyes", "99dd4ed49796b1d9d082ef6d3eeb00cf658f84c7e22c719a8a4c0555d774001e",
		"7048257edc88d05f56fbc72d584c7fc5215ac1e254ab12ce80a19ad5a8d8aada",
		"22fb74ec37482d8ce67c52c36c988129992a4f225537eab50bf85d784f5c849a",
	},
	{
		"registry", "f22d2c28de041f44d830ae628657aaddd410383a72ba2e5a273e4892db02e7de",
		"e79b126753e058502e8fac1d1b7c96d8a4bacb5f75b4dd66f7e19efb20dcc043",
		"ce468d155f544b136cb3521f115db41d8ad56aecbbd374d56a39b62fceb23d0a",
	},
	{
		"shared-risk", "b2a8c8bf77ad1a9cc12202658b1ca40e24184db663f08f97fd2d026d3a93ad51",
		"4b95a56a34a116c1406b26a336332d4cc667a1f07e218fb938a23c090dde14e7",
		"0bc7e7b2060d488647934fb9eca2a3201f56d034de030310ac1afad691fb694f",
	},
}

// takesLastRelease reports whether the charter leaves the constitution to the server's release. A charter that names
// code does not: its founders distrust the server, which could choose the older rules.
func (c *check) takesLastRelease() bool {
	return c.charter.Operator != nil && c.charter.OwnConstitution == "" && c.charter.Code == nil
}

// allowShippedFounding makes the charter expect what a server of the last release founds for the same request, if the
// service has exactly that constitution. A hostile server can choose these older rules too, so the member is warned.
func (c *check) allowShippedFounding() {
	first := c.firstConstitution()
	if !c.takesLastRelease() || len(c.charter.LedgerSetup) > 0 || first == c.charter.Constitution {
		return
	}
	application := ""
	if c.charter.Application != nil {
		application = c.charter.Application.Name
	}
	for _, f := range shippedFoundings {
		want := f.constitution
		if c.charter.wantsSealing() {
			want = f.sealingConstitution
		}
		if f.application != application || first != want {
			continue
		}
		c.charter.Constitution = want
		if c.charter.Application != nil {
			c.charter.Application.Digest = f.bundle
		}
		c.excuse("the network was founded with the constitution and first application of %s, and is compared with those. "+
			"To get the present ones, have the server upgraded and create the network again", oldest.Release)
		return
	}
}

// allowShippedLedger is allowShippedFounding for a ledger, whose text has its first users, and so no digest that could be listed.
// Its constitution must be the charter's, but with the files that a release has shipped.
func (c *check) allowShippedLedger(release string) {
	if !c.takesLastRelease() || len(c.charter.LedgerSetup) == 0 || founding.ConstitutionDigest(c.state.constitution) != c.firstConstitution() {
		return
	}
	// The list comes from the charter, so that the service's own is still compared.
	list, err := json.MarshalIndent(c.charter.LedgerSetup, "", "  ")
	if err != nil {
		return
	}
	before, _, after := splitSetup(c.state.constitution)
	expected := before + string(list) + after
	upgrade, err := rules.UpgradeOf(expected)
	if err != nil || upgrade.From != release || founding.ConstitutionDigest(upgrade.Text) != c.charter.Constitution {
		return
	}
	c.charter.Constitution = founding.ConstitutionDigest(expected)
	c.excuse("the ledger was founded with the constitution of %s, and is compared with that. To get the present one, run synod constitution upgrade", upgrade.From)
}
