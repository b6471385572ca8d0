package propdiff

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
)

func TestVotersAreWarnedOfAReleaseThatIsTooOldForTheApplication(t *testing.T) {
	for _, c := range []struct{ release, needs, want string }{
		{"synod-0.6.0-abcdef", `["rows1"]`, "would fail requests: the application needs Synod 0.7.0 or later, because it uses synod:db"},
		{"synod-0.6.0-abcdef", "", "could not be read"},
		{"synod-0.6.0-abcdef", `["range"]`, ""},
		{"synod-0.7.0-abcdef", `["rows1"]`, ""},
		{"spring", "", ""},
	} {
		read := func(_ context.Context, _ string, out any) error {
			if c.needs == "" {
				return errors.New("no response")
			}
			return json.Unmarshal(fmt.Appendf(nil, `{"endpoints":{"/x":{"GET":{"openapi":{"x-synod-needs":%s}}}}}`, c.needs), out)
		}
		body := fmt.Appendf(nil, `{"actions":[{"name":"approve_release","args":{"release":%q}}]}`, c.release)
		got := strings.Join(NodeWarnings(t.Context(), read, body), "\n")
		if !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
