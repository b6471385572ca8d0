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

// sentEntry is what the response to an append needs of the request's body. The handler may have run on another node.
type sentEntry struct {
	contents     []byte   // a JSON string, or nil
	droppedNames []string // the first ones, as the header has them
	dropped      int64
}

// readSentEntry reads the body of an entry that was written. So that is a JSON object.
func readSentEntry(req *app.Request) (e sentEntry) {
	w := jsonwalk.New(jsonOf(req))
	w.Enter()
	for w.More() {
		name := w.Key()
		value := w.Value()
		switch {
		case string(value) == "null":
		case bytes.EqualFold(name, []byte("contents")): // the last one counts, as in encoding/json
			e.contents = value
		case isDropped(req, name, value):
			e.dropped++
			if e.dropped <= droppedNamesMax {
				e.droppedNames = append(e.droppedNames, cmp.Or(url.QueryEscape(string(name[:min(len(name), droppedNameMax)])), `""`))
			}
		}
	}
	return e
}

func (f *front) reportDropped(e sentEntry, resp *app.Response) {
	if e.dropped == 0 {
		return
	}
	names := strings.Join(e.droppedNames, ", ")
	if e.dropped > droppedNamesMax {
		names += fmt.Sprintf(", (%d more)", e.dropped-droppedNamesMax)
	}
	resp.Header.Set(droppedHeader, names)
	f.counters.droppedFields.Add(e.dropped)
}

// isDropped reports whether a further field of an accepted newEntry had no effect. Names match as in encoding/json.
func isDropped(req *app.Request, name, value []byte) bool {
	is := func(field string) bool { return bytes.EqualFold(name, []byte(field)) }
	switch {
	case is("tags"), is("preHooks"), is("postHooks"):
		return given(value)
	case is("collectionId"):
		inQuery, ok := req.QueryValue("collectionId")
		inBody := string(jsonwalk.Unquote(value))
		return ok && inBody != "" && inBody != inQuery
	}
	return true
}
