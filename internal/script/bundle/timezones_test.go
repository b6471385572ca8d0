package bundle

import (
	"regexp"
	"testing"

	"synod/internal/script/webapi"
)

func TestMembersSeeTimeZonesWithTheirVersion(t *testing.T) {
	res, err := buildWith(t, `import "./other.js"`, "-- src/other.js --\nimport \"synod:timezones\"\n")
	if err != nil {
		t.Fatal(err)
	}
	source, _, err := res.Source(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	version := regexp.MustCompile(`^tzdata 20\d\d[a-z] sha256:`)
	if len(source.Dependencies) != 1 || !version.MatchString(source.Dependencies[webapi.TimeZones]) {
		t.Errorf("got the dependencies %v", source.Dependencies)
	}
	if size := len(res.Bundle.Texts()["synod/web/timezones.js"]); size == 0 || size > 150_000 {
		t.Errorf("the module has %d bytes, want up to 150 KB", size)
	}
}
