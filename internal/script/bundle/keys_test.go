package bundle

import (
	"fmt"
	"strings"
	"testing"
)

func TestKeysOfAppJSONThatWouldBeLostAreNamed(t *testing.T) {
	for key, want := range map[string]string{
		`"x-note":1,"openapi_hidden":true`: "warnings []",
		`"forwarding_requierd":"never"`:    `unknown field "forwarding_requierd" in "endpoints./x.get"; did you mean forwarding_required?]`,
		`"x-synod-feed":{"maps":["a"]}`:    `"x-synod-feed" has no effect here`,
		`"authn_policies":["jwt"]`:         `key "authn_policies" in "endpoints./x.get" appears twice`,
	} {
		text := strings.Replace(manifest("main.js", "f"), `"mode"`, key+`,"mode"`, 1)
		res, err := Build(unpack(t, "-- app.json --\n"+text+"\n-- src/main.js --\nexport function f() {}\n"))
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprint("warnings ", res.Warnings)
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", key, got, want)
		}
	}
}
