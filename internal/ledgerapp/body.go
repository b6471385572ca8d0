package ledgerapp

import (
	"bytes"
	"encoding/json"
	"errors"
	"strings"

	"synod"
	"synod/app"
	"synod/internal/base/jsonwalk"
	"synod/internal/base/textfile"
	"synod/internal/ledgerapp/wire"
)

// The limits of a body with users or roles. The largest valid one has rolesMax roles with all their actions.
const (
	listMax   = rolesMax
	valuesMax = rolesMax * (roleActionsMax + 10)
)

// jsonOf returns a body as UTF-8, or nil if the endpoint refuses its encoding. That can take many times its size
// in memory, so the caller must be authorized first.
func jsonOf(req *app.Request) []byte {
	text, _ := textfile.JSONBody(req.Body)
	return text
}

// checkLists counts the values in a body with users or roles. Decoded, they can need a hundred times their size.
// The lists in other bodies are never decoded.
func checkLists(req *app.Request) error {
	if req.Method != "PUT" && req.Method != "PATCH" {
		return nil
	}
	text := jsonOf(req)
	if offset, found := findLongList(text); found {
		return synod.Errorf(400, synod.CodeInvalidInput,
			"The list at %s has more than %d elements. Send several requests.", position(text, offset), listMax)
	}
	if wire.HasMoreValues(text, valuesMax) {
		return synod.Errorf(400, synod.CodeInvalidInput, "The body has more than %d JSON values. Send several requests.", valuesMax)
	}
	return nil
}

// findLongList returns the start of a list with more than listMax elements, among the first valuesMax values.
func findLongList(text []byte) (offset int, found bool) {
	type container struct{ offset, values int }
	var open []container
	w := jsonwalk.New(text)
	for range valuesMax {
		for len(open) > 0 && !w.More() {
			open = open[:len(open)-1]
		}
		if len(open) > 0 {
			inner := &open[len(open)-1]
			inner.values++
			if inner.values > listMax && text[inner.offset] == '[' {
				return inner.offset, true
			}
		}
		switch w.Peek() {
		case 0:
			return 0, false
		case '[', '{':
			open = append(open, container{offset: w.Offset()})
			w.Enter()
		default:
			w.Value()
		}
	}
	return 0, false
}

// explainBody improves the error for a body that package app could not decode.
func explainBody(req *app.Request, resp *app.Response) {
	e := errorIn(resp)
	if e.Code != synod.CodeInvalidInput || !strings.HasPrefix(e.Message, "The request body ") {
		return
	}
	cause, likeBatch := faultOf(req.Body)
	if cause == "" {
		return
	}
	e.Message = cause
	if likeBatch && req.Method == "POST" {
		e.Message += " This route takes one entry, without compression. Send arrays, JSON Lines and gzip to /app" + batchPath + "."
	}
	fail(resp, e)
}

// faultOf says why a body is not one JSON object, and whether it looks like a batch. For an object, cause is "".
func faultOf(body []byte) (cause string, likeBatch bool) {
	if bytes.HasPrefix(body, []byte(gzipMagic)) {
		return "The request body is compressed with gzip.", true
	}
	text, err := textfile.Decode(body)
	if err != nil {
		return "The request body is not UTF-8: " + err.Error() + ".", false
	}
	w := jsonwalk.New(text)
	isList := w.Peek() == '['
	w.Value()
	switch end := w.Offset(); {
	case !json.Valid(text[:end]):
		offset, why := syntaxError(text)
		return "The request body is not JSON at " + position(text, offset) + ": " + why + ".", false
	case isList:
		return "The request body is a JSON array, and must be an object.", true
	case !json.Valid(text):
		offset, _ := syntaxError(text)
		return "The request body has data after its JSON value, at " + position(text, offset) + ".", true
	}
	return "", false
}

// syntaxError returns the offset and the cause of the first fault in a text that is not JSON.
func syntaxError(text []byte) (offset int, cause string) {
	fault, ok := errors.AsType[*json.SyntaxError](json.Unmarshal(text, new(json.RawMessage)))
	if !ok {
		return 0, "unknown cause"
	}
	return max(int(fault.Offset)-1, 0), fault.Error()
}
