package portal

import (
	"fmt"
	"strings"
	"testing"
)

func TestPreviewNamesTheExceptionOfAProposedApplication(t *testing.T) {
	deploy := func(source string) string {
		return fmt.Sprintf(`{"name":"set_js_app","args":{"bundle":{"modules":[{"name":"a.js","module":%q}],
			"metadata":{"endpoints":{"/x":{"get":{"js_module":"a.js","js_function":"f","mode":"readonly","authn_policies":[]}}}}}}}`, source)
	}
	good, bad := deploy("export function f() {}"), deploy("export function f() {}\nnull.x")
	for actions, want := range map[string]string{
		good: "[]", bad + "," + good: "[]", `{"name":"trigger_snapshot"}`: "[]",
		good + "," + bad: "[a.js:2: the module does not load: TypeError",
	} {
		if got := fmt.Sprint(loadFaults(t.Context(), []byte(`{"actions":[`+actions+`]}`))); !strings.HasPrefix(got, want) {
			t.Errorf("%s: got %s, want %s", actions, got, want)
		}
	}
}
