package textfile_test

import (
	"encoding/json"
	"net/netip"
	"testing"

	"synod/internal/base/textfile"
)

// ownReader decodes its JSON itself, so encoding/json counts offsets from its start.
type ownReader struct{}

func (*ownReader) UnmarshalJSON(text []byte) error {
	return json.Unmarshal(text, new(struct {
		Size int `json:"size"`
	}))
}

func TestWrongValueIsNamedUnlessItMayBeASecret(t *testing.T) {
	type member struct {
		Name string `json:"name"`
		Port uint16 `json:"port"`
	}
	for _, c := range [][2]string{
		{"{\"members\": [{},\n {\"name\": 1.10}]}", `line 2, column 11: "members[1].name" is 1.10, want a text in quotes`},
		{`{"members": [{"port": 70000}]}`, `line 1, column 23: "members[0].port" is 70000, want a whole number without quotes, from 0 to 65535`},
		{`{"members": {"name": 1}}`, `line 1, column 13: "members" is an object, want a list`},
		{`{"on": "yes"}`, `line 1, column 8: "on" is "yes", want true or false, without quotes`},
		{`{"data": "no base64"}`, `line 1, column 10: "data" is "no base64", want base64 in quotes`},
		{`{"address": 1}`, `line 1, column 13: "address" is 1, want a text in quotes`},
		{`{"address": "1.2"}`, `line 1, column 13: "address": ParseAddr("1.2"): IPv4 address too short`},
		{`{"on": true, "own": {"size": "s"}}`, `line 1, column 21: "own.size" is a text, want a whole number without quotes`},
		{` [1]`, `line 1, column 2: the JSON is a list, want an object`},
		{`123456`, `line 1, column 1: the JSON is a number, want an object`},
		{`{"password": 123456}`, `line 1, column 14: "password" is a number, want a text in quotes`},
		{`{"members": "s3://a:b@c"}`, `line 1, column 13: "members" is a text, want a list`},
		{`{"on": "0123456789abcdef0123456789abcdef"}`, `line 1, column 8: "on" is a text, want true or false, without quotes`},
	} {
		var v struct {
			Members  []member   `json:"members"`
			On       *bool      `json:"on"`
			Data     []byte     `json:"data"`
			Address  netip.Addr `json:"address"`
			Own      ownReader  `json:"own"`
			Password string     `json:"password"`
		}
		err := textfile.Unmarshal([]byte(c[0]), &v)
		if err == nil || err.Error() != c[1] {
			t.Errorf("%s:\n got %v\nwant %s", c[0], err, c[1])
		}
	}
}
