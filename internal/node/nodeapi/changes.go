package nodeapi

import (
	"strings"

	"synod"
	"synod/app"
	"synod/internal/node/nodewire"
	"synod/internal/store/tables"
)

// changedMapsMax is the maximum number of maps in one feed.
const changedMapsMax = 32

func (n *API) changeRoutes(a *app.App) {
	describe(a.Get("/changes", changes, app.MemberCert, app.NoAuth), text{
		summary:     "Feed of committed writes to public maps",
		description: "Maps of an application need a member's certificate.",
		query:       []parameter{{"maps", "names of maps, separated by commas; required"}},
	}).Historical()
	get(a, "/governance", n.governance, text{
		summary:     "Page of the committed writes to all tables of governance",
		description: "Its cost does not depend on the transactions of applications. Status 503 while the node is busy, is being recovered, or lacks a ledger file.",
		query:       []parameter{{"after", "seqno after which the page begins"}},
	}).NoTx().Hide()
}

func (n *API) governance(c *app.Context) (*nodewire.GovernancePage, error) {
	after, err := sizeIn(c, "after")
	if err != nil {
		return nil, err
	}
	page, err := n.History.Governance(c.Context(), after)
	return page, notYet(c, err)
}

// changes is a feed of the committed writes to public maps. Everybody can follow the
// maps of governance and of the node. The maps of an application are only for members, who
// may audit the ledger; the application can offer its own feeds.
func changes(c *app.Context) error {
	list, _ := c.Query("maps")
	maps := strings.Split(list, ",")
	if list == "" || len(maps) > changedMapsMax {
		return synod.Errorf(400, synod.CodeInvalidQueryParameterValue,
			"Query parameter 'maps' must name 1 to %d maps, separated by commas: maps=public:records", changedMapsMax)
	}
	for _, name := range maps {
		kind := tables.Access(name)
		switch {
		case !kind.Public:
			return synod.Errorf(403, synod.CodeAuthorizationFailed, "The map %s is private: only its application can serve it.", name)
		case kind.Category == tables.Application && c.Caller.Policy != app.MemberCert.Name():
			return synod.Errorf(403, synod.CodeAuthorizationFailed,
				"The map %s belongs to the application: use a member's certificate, or ask the application.", name)
		}
	}
	return app.ServeChanges(c, app.Feed{Maps: maps})
}
