package nodeapi

import (
	"strings"

	"synod"
	"synod/app"
	"synod/internal/store/tables"
)

// changedMapsMax is the maximum number of maps in one feed.
const changedMapsMax = 32

// apiChanges is a feed of the committed writes to public maps. Everybody can follow the
// maps of governance and of the node. The maps of an application are only for members, who
// may audit the ledger; the application can offer its own feeds.
func (n *API) apiChanges(c *app.Context) error {
	text, _ := c.Query("maps")
	maps := strings.Split(text, ",")
	if text == "" || len(maps) > changedMapsMax {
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
