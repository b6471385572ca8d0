package ledgerapp

import (
	"bytes"

	"synod"
	"synod/app"
	"synod/internal/base/jsonwalk"
)

// refuseOtherFields fails for a field of an entry's body that would not be stored. An entry cannot be corrected.
// The body has been decoded as a newEntry, so it is a JSON object.
func refuseOtherFields(req *app.Request) error {
	w := jsonwalk.New(jsonOf(req))
	w.Enter()
	for w.More() {
		name := w.Key()
		value := w.Value()
		if string(value) != "null" && !isKnownField(name) && !isEchoedID(name, value) {
			return synod.Errorf(400, synod.CodeInvalidInput,
				"Nothing was written: the body has the field %.40q, but an entry has only contents. Put all data into contents, or send the whole object to /app%s.", name, batchPath)
		}
	}
	return nil
}

// isKnownField matches names as encoding/json does. newEntry.entry judges their values.
func isKnownField(name []byte) bool {
	for _, field := range []string{"contents", "collectionId", "tags", "preHooks", "postHooks"} {
		if bytes.EqualFold(name, []byte(field)) {
			return true
		}
	}
	return false
}

// isEchoedID reports whether a field has the ID of an earlier entry, or none. Azure's SDKs send it back with an entry
// that they have read. Any other value is the caller's own data, such as the ID of a payment.
func isEchoedID(name, value []byte) bool {
	if !bytes.EqualFold(name, []byte("transactionId")) || value[0] != '"' {
		return false
	}
	id := string(jsonwalk.Unquote(value))
	_, err := synod.ParseTxID(id)
	return id == "" || err == nil
}

// sentContents returns the contents in the body of an entry that was written. The handler may have run on another node.
func sentContents(req *app.Request) string {
	var contents []byte
	w := jsonwalk.New(jsonOf(req))
	w.Enter()
	for w.More() {
		name := w.Key()
		value := w.Value()
		if string(value) != "null" && bytes.EqualFold(name, []byte("contents")) { // the last one counts, as in encoding/json
			contents = value
		}
	}
	return string(jsonwalk.Unquote(contents))
}
