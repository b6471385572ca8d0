package origins

import (
	"encoding/json"
	"fmt"
	"net/url"
	"strings"
)

const (
	// Any allows the pages of all origins, but not with a client certificate.
	Any = "*"
	// Extension is the key of a Setting in an endpoint's openapi object. Constitutions store only the
	// endpoints of app.json, and keep this object as it is, CCF's too.
	Extension = "x-synod-cors"
)

// Setting is the value of cors in app.json.
type Setting struct {
	Origins []string `json:"origins"`
}

// Of returns the origins in an endpoint's openapi object, which may be any JSON.
func Of(operation json.RawMessage) []string {
	var members map[string]json.RawMessage
	var s Setting
	if json.Unmarshal(operation, &members) != nil || json.Unmarshal(members[Extension], &s) != nil {
		return nil
	}
	return s.Origins
}

// Check accepts Any, and an origin as browsers send it. No other spelling would ever match.
func Check(origin string) error {
	if origin == Any {
		return nil
	}
	u, err := url.Parse(strings.ToLower(origin))
	switch {
	case strings.Contains(origin, "*"):
		return fmt.Errorf("the origin %q is a pattern: name each origin, or use * alone", origin)
	case err != nil || u.Scheme == "" || u.Hostname() == "": // also null, which any page can send
		return fmt.Errorf("%q is not an origin: use the form https://shop.example or http://localhost:5173", origin)
	case strings.ContainsFunc(u.Host, func(r rune) bool { return r > '~' }):
		return fmt.Errorf("the origin %q is not ASCII: use the host's Punycode form (xn--…)", origin)
	}
	usual := map[string]string{"http": ":80", "https": ":443"}[u.Scheme]
	if sent := u.Scheme + "://" + strings.TrimSuffix(strings.TrimSuffix(u.Host, usual), ":"); sent != origin {
		return fmt.Errorf("browsers do not send the origin %q: use %q", origin, sent)
	}
	return nil
}
