package textfile_test

import (
	"encoding/json"
	"fmt"
	"testing"

	"synod/internal/base/textfile"
)

func TestKeysThatWouldBeLostAreNamed(t *testing.T) {
	type member struct {
		Key  string  `json:"encryptionkey"`
		Next *member `json:"next"`
	}
	for text, want := range map[string]string{
		`{"Listen":"a","tags":{"a":1,"A":1},"raw":{"any":1e999},"nodes":{"members":[{},{"next":{}}]}}`: "<nil>",
		"{\"listen\":\"a\",\n\"listen\":\"b\"}":                                                        `line 2, column 8: key "listen" appears twice: remove one`,
		`{"listen":"a","LISTEN":"b"}`:                                                                  `line 1, column 22: key "LISTEN" appears twice: remove one`,
		`{"raw":[{"a":1,"\u0061":2}]}`:                                                                 `line 1, column 23: key "a" in "raw[0]" appears twice: remove one`,
		`{"litsen":1}`:                                                                                 `line 1, column 9: unknown field "litsen"; did you mean listen?`,
		`{"count":1}`:                                                                                  `line 1, column 8: unknown field "count"; did you mean nodes.count?`,
		`{"nodes":{"members":[{"encryption-key":"k"}]}}`:                                               `line 1, column 38: unknown field "encryption-key" in "nodes.members[0]"; did you mean encryptionkey?`,
		`{"nodes":{"zzz":1}}`:                                                                          `line 1, column 15: unknown field "zzz" in "nodes"; known here: count, members`,
	} {
		var v struct {
			Listen string          `json:"listen"`
			Tags   map[string]int  `json:"tags"`
			Raw    json.RawMessage `json:"raw"`
			Nodes  struct {
				Count   int      `json:"count"`
				Members []member `json:"members"`
			} `json:"nodes"`
		}
		if got := fmt.Sprint(textfile.UnmarshalStrict([]byte(text), &v)); got != want {
			t.Errorf("%s:\n got %s\nwant %s", text, got, want)
		}
	}
}

func TestLoneSurrogateIsFound(t *testing.T) {
	for text, want := range map[string]string{
		`"\ud83d\uDE00 \\ud800 \u00e9\n"`: "",
		`"\uD83D"`:                        `\uD83D`,
		`"\\\ud83d\n"`:                    `\ud83d`,
		`"\ude00\ud83d"`:                  `\ude00`,
		`"\ud83d\ude00\ude01"`:            `\ude01`,
	} {
		if got := textfile.LoneSurrogate([]byte(text)); got != want {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}
