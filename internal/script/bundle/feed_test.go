package bundle

import (
	"fmt"
	"strings"
	"testing"
)

func withOpenAPI(members string) string {
	return `{"endpoints":{"/x":{"get":{"js_module":"main.js","js_function":"f","mode":"readonly","authn_policies":[],"openapi":{` + members + `}}}}}`
}

func TestNoFeedIsUnfilteredByMistake(t *testing.T) {
	for feed, want := range map[string]string{
		`{"maps":["a"],"event":"g"}`:       `"x-synod-feed":{"maps":["a"],"event":"g"},"x-synod-needs":["feed-event"]`,
		`{"event_maps":["a"],"event":"g"}`: `"x-synod-feed":{"event_maps":["a"],"event":"g"},"x-synod-needs":["feed-event"]`,
		`{"maps":["public:a"]}`:            `[] ` + withOpenAPI(`"x-synod-feed":{"maps":["public:a"]}`),
		`{"maps":["a"]}`:                   "refused: ",
		`{"maps":["a"]},"event":"g"`:       "does not say who gets which rows",
		`{"maps":["a"],"every_row":true}`:  `[] ` + withOpenAPI(`"x-synod-feed":{"maps":["a"],"every_row":true}`),
		`{"maps":["public:a"],"evnt":"h"}`: `did you mean event?`,
		`{"maps":["a"],"filter":"g"}`:      "x-synod-feed.filter: is not known",
		`{"maps":["a"],"event":"h"}`:       `has no export "h"`,
		`{"maps":["a"],"event":true}`:      "event must be the name",
	} {
		res, err := Build(unpack(t, "-- app.json --\n"+withOpenAPI(`"x-synod-feed":`+feed)+"\n-- src/main.js --\nexport function f() {}\nexport function g() {}\n"))
		got := fmt.Sprint("refused: ", err)
		if err == nil {
			got = fmt.Sprintf("%s %s", res.Warnings, res.Bundle.Metadata)
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", feed, got, want)
		}
	}
}
