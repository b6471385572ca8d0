package tables

import (
	"encoding/json"
	"slices"
)

// AnyAudience among an issuer's audiences says that members have chosen to leave the check to the application.
const AnyAudience = "*"

// Audiences names the services for which a token is meant. As in the claim aud, JSON has one text or a list (RFC 7519 §4.1.3).
type Audiences []string

// UnmarshalJSON reads any other value as an empty list, which matches nothing. Constitutions store
// an issuer's settings unchecked, and an error would make all issuers unreadable.
func (a *Audiences) UnmarshalJSON(b []byte) error {
	var value any
	err := json.Unmarshal(b, &value)
	if err != nil || value == nil {
		return err
	}
	list, isList := value.([]any)
	if !isList {
		list = []any{value}
	}
	*a = Audiences{}
	for _, element := range list {
		name, isText := element.(string)
		if isText {
			*a = append(*a, name)
		}
	}
	return nil
}

// Accepts reports whether an issuer with the audiences a accepts a token with the claim aud.
func (a Audiences) Accepts(aud Audiences) bool {
	return a == nil || slices.ContainsFunc(a, func(name string) bool { return name == AnyAudience || slices.Contains(aud, name) })
}
