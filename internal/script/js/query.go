package js

import "encoding/json"

// rawQueryExtension, if true in an endpoint's openapi object, leaves request.query undecoded,
// as in CCF since 7.0.10. Applications for earlier releases of CCF and of Synod expect the
// decoded query, and nothing in a bundle tells for which release it was written.
const rawQueryExtension = "x-synod-raw-query"

func wantsRawQuery(operation json.RawMessage) bool {
	var members map[string]json.RawMessage
	_ = json.Unmarshal(operation, &members) // it may be anything
	return string(members[rawQueryExtension]) == "true"
}

// query returns the query of the request in the form that its endpoint wants.
func (c *call) query() string {
	if c.rawQuery {
		return c.app.Request.Query
	}
	return c.app.Request.DecodedQuery()
}
