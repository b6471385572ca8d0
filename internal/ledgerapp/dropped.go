package ledgerapp

import (
	"bytes"
	"cmp"
	"fmt"
	"net/url"
	"strings"

	"synod/app"
	"synod/internal/base/jsonwalk"
)

// droppedHeader names the fields in the body of an entry that were not stored. Azure ignores them too, so they
// cannot be refused.
const droppedHeader = "x-synod-dropped-fields"

// The header has at most droppedNamesMax names, and droppedNameMax bytes of each.
const (
	droppedNamesMax = 16
	droppedNameMax  = 64
)

// reportDropped completes the response to an entry that was written. So the body is a JSON object.
func (f *front) reportDropped(req *app.Request, resp *app.Response) {
	var names []string
	var count int64
	w := jsonwalk.New(jsonOf(req))
	w.Enter()
	for w.More() {
		name := w.Key()
		if !isDropped(req, name, w.Value()) {
			continue
		}
		count++
		if count <= droppedNamesMax {
			names = append(names, cmp.Or(url.QueryEscape(string(name[:min(len(name), droppedNameMax)])), `""`))
		}
	}
	if count == 0 {
		return
	}
	if count > droppedNamesMax {
		names = append(names, fmt.Sprintf("(%d more)", count-droppedNamesMax))
	}
	resp.Header.Set(droppedHeader, strings.Join(names, ", "))
	f.counters.droppedFields.Add(count)
}

// isDropped reports whether a field of an accepted newEntry had no effect. Names match as in encoding/json.
func isDropped(req *app.Request, name, value []byte) bool {
	is := func(field string) bool { return bytes.EqualFold(name, []byte(field)) }
	switch {
	case is("contents"), string(value) == "null":
		return false
	case is("tags"), is("preHooks"), is("postHooks"):
		return given(value)
	case is("collectionId"):
		inQuery, ok := req.QueryValue("collectionId")
		inBody := string(jsonwalk.Unquote(value))
		return ok && inBody != "" && inBody != inQuery
	}
	return true
}
