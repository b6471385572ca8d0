package app

import (
	"bytes"
	"encoding/json"
	"unicode/utf8"

	"synod"
	"synod/internal/base/textfile"
)

// Decode reads the body as JSON into v. An empty body means {}. The text is UTF-8, with or without a
// byte-order mark, or UTF-16 with one. Other text, and data after the value, are refused; unknown fields
// are ignored, as CCF does. The error is 400 InvalidInput.
func (c *Context) Decode(v any) error {
	body, err := c.jsonBody()
	if err != nil {
		return err
	}
	return decodeBody(body, v)
}

// jsonBody returns the text that Decode reads.
func (c *Context) jsonBody() ([]byte, error) {
	body, err := textfile.JSONBody(c.Request.Body)
	if err != nil {
		return nil, synod.Errorf(400, synod.CodeInvalidInput, "The request body is not UTF-8: %s.", err)
	}
	if len(body) == 0 {
		return []byte("{}"), nil
	}
	return body, nil
}

func decodeBody(body []byte, v any) error {
	if !utf8.Valid(body) { // encoding/json would replace the characters
		return synod.Errorf(400, synod.CodeInvalidInput, "The request body is not UTF-8. Save or send it as UTF-8.")
	}
	err := json.Unmarshal(body, v)
	if err == nil && textfile.LoneSurrogate(body) != "" {
		return synod.Errorf(400, synod.CodeInvalidInput, `The request body has half a surrogate pair (\ud800 to \udfff), which is not UTF-8 text.`)
	}
	if err == nil {
		return nil
	}
	if !json.Valid(body) {
		// A decoder stops after the first value, and so tells the two faults apart.
		if err = json.NewDecoder(bytes.NewReader(body)).Decode(v); err == nil {
			return synod.Errorf(400, synod.CodeInvalidInput, "The request body has data after its JSON value.")
		}
	}
	return synod.Errorf(400, synod.CodeInvalidInput, "The request body does not have the JSON form of this endpoint: %s", err)
}
