package portal

import (
	"fmt"
	"strings"
	"testing"

	"synod/internal/managed/model"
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
		if got := fmt.Sprint(loadFaults(t.Context(), []byte(`{"actions":[`+actions+`]}`), nil)); !strings.HasPrefix(got, want) {
			t.Errorf("%s: got %s, want %s", actions, got, want)
		}
	}
}

func TestPreviewNamesNodesThatAreTooOld(t *testing.T) {
	const proposal = `{"actions":[{"name":"set_js_app","args":{"bundle":{"metadata":{"endpoints":{}},"modules":[{"name":"synod/db.js","module":""}]}}}]}`
	got := loadFaults(t.Context(), []byte(proposal), []model.NodeStatus{{Release: "synod-0.6.0-ab"}, {Ordinal: 1, Release: "synod-0.3.0-cd"}})
	if len(got) != 1 || !strings.HasPrefix(got[0], "Node 1 runs synod-0.3.0-cd, but the application needs") {
		t.Errorf("got %q", got)
	}
}
