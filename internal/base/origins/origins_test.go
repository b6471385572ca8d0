package origins

import (
	"slices"
	"strings"
	"testing"
)

func TestCheck(t *testing.T) {
	for origin, want := range map[string]string{
		"*": "", "https://a.example": "", "http://localhost:5173": "", "http://[::1]:8080": "", "https://a.example:80": "", "tauri://localhost": "",
		"https://a.example/":     `use "https://a.example"`,
		"https://A.example":      `use "https://a.example"`,
		"https://a.example:443":  `use "https://a.example"`,
		"http://u@a.example:80/": `use "http://a.example"`,
		"https://*.example":      "pattern",
		"https://bücher.example": "Punycode",
		"a.example":              "not an origin",
		"localhost:5173":         "not an origin",
		"null":                   "not an origin",
		"":                       "not an origin",
		"https://a.example\r\nx": "not an origin",
	} {
		if err := Check(origin); (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", origin, err, want)
		}
	}
}

func TestOf(t *testing.T) {
	for operation, want := range map[string][]string{
		`{"x-synod-cors":{"origins":["*"]}}`: {"*"},
		`{"X-Synod-Cors":{"origins":["*"]}}`: nil, // a reviewer would not search for this spelling
		`{"x-synod-cors":["*"]}`:             nil,
		`null`:                               nil,
		``:                                   nil,
	} {
		if got := Of([]byte(operation)); !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", operation, got, want)
		}
	}
}
