package ledgerapp

import (
	"encoding/hex"

	"synod"
	"synod/app"
	"synod/internal/base/sha256hex"
	"synod/internal/ledgerapp/wire"
)

// The service's own tables (docs/reference/tables.md).
var (
	constitutionText = app.ValueWith("public:ccf.gov.constitution", app.JSONCodec[string]())
	memberCerts      = app.MapOf[string, string]("public:ccf.gov.members.certs")
	nodes            = app.MapOf[string, nodeRow]("public:ccf.gov.nodes.info")
)

type nodeRow struct {
	Status      string `json:"status"`
	Measurement string `json:"code_digest"`
	Evidence    struct {
		Format string `json:"format"`
		Quote  []byte `json:"quote"`
	} `json:"quote_info"`
}

func about(c *app.Context, _ versioned) (wire.About, error) {
	u, err := callerOf(c)
	caller := wire.User{UserID: u.id, AssignedRoles: u.Roles}
	return wire.About{LedgerType: typeOf(c), Collections: c.Tx().Len(mapsOf(c).logs), Caller: caller, Horizon: c.Horizon().SeqNo}, err
}

type script struct {
	Digest string `json:"digest"`
	Script string `json:"script"`
}

func constitution(c *app.Context, _ versioned) (script, error) {
	text, _, err := constitutionText.Get(c.Tx())
	return script{sha256hex.Sum([]byte(text)), text}, err
}

type member struct {
	Certificate string `json:"certificate"`
	ID          string `json:"id"`
}

type consortium struct {
	Members []member `json:"members"`
}

func members(c *app.Context, _ versioned) (out consortium, err error) {
	out.Members = []member{} // the only member may be the operator, whom applications do not see
	err = memberCerts.ForEach(c.Tx(), func(id, cert string) bool {
		out.Members = append(out.Members, member{cert, id})
		return true
	})
	return out, err
}

type quote struct {
	Measurement string `json:"mrenclave,omitempty"`
	NodeID      string `json:"nodeId"`
	Format      string `json:"quoteVersion"`
	Raw         string `json:"raw"`
}

type enclaves struct {
	Current synod.NodeID     `json:"currentNodeId"`
	Quotes  map[string]quote `json:"enclaveQuotes"`
}

func quotes(c *app.Context, _ versioned) (enclaves, error) {
	out := enclaves{c.Node().ID(), map[string]quote{}}
	err := nodes.ForEach(c.Tx(), func(id string, n nodeRow) bool {
		if n.Status == "Trusted" {
			out.Quotes[id] = quote{n.Measurement, id, n.Evidence.Format, hex.EncodeToString(n.Evidence.Quote)}
		}
		return true
	})
	return out, err
}
