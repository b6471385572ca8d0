package charter

import (
	"encoding/json"

	"synod/internal/consortium/rules"
	"synod/internal/store/founding"
)

// shippedFounding has the digests with which a release founds a network for one first application.
type shippedFounding struct {
	release, application string
	bundle               string
	constitution         string
	sealingConstitution  string // with sealed resume
}

// shippedFoundings has what synod charter write --request of each release writes, since 0.4.0. An example states
// the release that has built it, so its constitution changes with each release, even if its code does not.
// A founding that several releases share has the newest one's number.
var shippedFoundings = []shippedFounding{
	{
		"0.5.0", "", "",
		"307b9ea729b8df1d66a0993cbf678b066621ab2e742b8d3df20e9bd03f437b65",
		"b60ec02a70ee54ec83bd10d032a480b2db3da00eda6332ea705d388e139be902",
	},
	{
		"0.5.0", "sample", "1494eb239daa9fd1d812f20838aeb45863440fb4a55589e4eb4aa50259d7f1b4",
		"720620253270c4924524a711ed5a4a51fe6d4a81a48d8681e892affcb66ab792",
		"6247116bbb8d61b90f300fb30a54bba1bca35ae9105487e79f1dee87eec62de4",
	},
	{
		"0.4.0", "four-eyes", "ecd75c014c345db1d465eae92013e648f5d76cfd09474c9a8e2827a4117f61f2",
		"68f3f31f4e300543d7007c45ecbceae9e7b0571d2e30b4ce3b4ac42f0a4602f0",
		"866d858e5e56de3faa6b380d8a8cb3d537edb77f772e25751fab471f409f062e",
	},
	{
		"0.4.0", "registry", "21c783610a753a35752fad716a3f7e3b24dd5343fe77a9c355cff87b66abb0cb",
		"fe509fcba01d7588f18cc0f906422c7fe3aea0e2de7a76c7c2839527140cf719",
		"83d82866c3e1f9ca6eb9facf18aa13cf92a57c1b7045c8114a314931fc36db40",
	},
	{
		"0.4.0", "shared-risk", "f9b1e68ae5cea15e9f0a597dfcf08c3515376a61b049f196029fa656354a5f26",
		"ce8a506df8ffa69fc53e528d74f395edeea2f8f052490cd94029d2a21b1d021d",
		"9b19687ba7c9b42a1a15f6904b5698b5842a1fc31ebb2e06f43b9c8ad9fb130f",
	},
	{
		"0.5.0", "four-eyes", "011d9fd98630b5482b2fa5e70d35d0bfbd36d4f17d54b34e166ac7e60e320263",
		"dad8881eaa1e09481b56c5eb2ef6081af814beffa62d3cadac22291812d043ce",
		"93ad875d240994054db629f088d0cb12d4a13ba040b68e1d8a9c4a09975cfe61",
	},
	{
		"0.5.0", "registry", "7b3e29cc865990f427a71f7b1419db8b42d2d7b5cd270fa899bf97f778ad9840",
		"0add3bfe8ed2408ebd1786a0b4318a6d449719d67e514f54012afe393abe5bc6",
		"6bfae08455afb2b4757dad6c172796e8a2fc41137788c083cfddaca45c9c00af",
	},
	{
		"0.5.0", "shared-risk", "08e292d18ab79499ac69e6b65324074653aa93f90ff1c68ed12fc160840f992e",
		"2d0430f486e8d588b0fc616e4a9b57698ece2b2935347ea16f4596349b7c9163",
		"fcd22967d2411ef24efd8058df70ecd0d881e4034e3deda084c732c8627aa63e",
	},
}

// allowShippedFounding makes the charter expect what an earlier release with charters founds for the same request,
// if the service has exactly that constitution. A hostile server can choose older rules too, so the member is warned.
func (c *check) allowShippedFounding() {
	isShipped := c.charter.Operator != nil && c.charter.OwnConstitution == "" && len(c.charter.LedgerSetup) == 0
	first := c.firstConstitution()
	if !c.lenient() || !isShipped || first == c.charter.Constitution {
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
			"To get the present ones, have the server upgraded and create the network again", f.release)
		return
	}
}

// allowShippedLedger is allowShippedFounding for a ledger, whose text has its first users, and so no digest that could be listed.
// Its constitution must be the charter's, but with the files that an earlier release with charters has shipped.
func (c *check) allowShippedLedger() {
	isShipped := c.charter.Operator != nil && c.charter.OwnConstitution == "" && len(c.charter.LedgerSetup) > 0
	if !c.lenient() || !isShipped || founding.ConstitutionDigest(c.state.constitution) != c.firstConstitution() {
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
	if err != nil || upgrade.From < "0.4.0" || founding.ConstitutionDigest(upgrade.Text) != c.charter.Constitution {
		return
	}
	c.charter.Constitution = founding.ConstitutionDigest(expected)
	c.excuse("the ledger was founded with the constitution of %s, and is compared with that. To get the present one, run synod constitution upgrade", upgrade.From)
}
