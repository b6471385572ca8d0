package cli

import (
	"regexp"
	"strings"
	"testing"
)

// masks replace what differs between runs, machines or releases. They apply in this order.
var masks = []struct {
	pattern *regexp.Regexp
	with    string
}{
	// A command shows progress only after two seconds, so these lines depend on the machine's load.
	{regexp.MustCompile(`(?m)^[a-z][^:\n]*: (\d+ % of )?(\d+\.\d [MG]B|\d+ entries)(, about \S+ left)?\n`), ""},
	{regexp.MustCompile(`\b\d{4}-\d\d-\d\d([T ]\d\d:\d\d(:\d\d(\.\d+)?)?(Z| UTC|[+-]\d\d:\d\d)?)?`), "<time>"},
	{regexp.MustCompile(`\b[0-9a-f]{4,}…[0-9a-f]{4,}\b|\b[0-9a-f]{7,}\b`), "<hex>"},
	{regexp.MustCompile(`\b[0-9a-f]{4}([ -][0-9a-f]{4}){3,}\b`), "<code>"},
	{regexp.MustCompile(`(?m)^(check code|service) +[a-z ]+\n +[a-z ]+\nin digits`), "$1  <words>\nin digits"},
	{regexp.MustCompile(`\b[0-9A-F]{2}(:[0-9A-F]{2}){3,}\b`), "<id>"},
	{regexp.MustCompile(`\b\d+\.\d+\.\d+\.\d+:\d+\b`), "<address>"},
	{regexp.MustCompile(`\bv?\d+\.\d+\.\d+\b`), "<version>"},
	{regexp.MustCompile(`\b(\d+(\.\d+)?(ns|µs|ms|s|m|h))+\b`), "<duration>"},
	// Many numbers depend on when a node has signed. A number that matters is behaviour, and needs a pattern.
	{regexp.MustCompile(`(\b|_)\d+(\.\d+)*\b`), "${1}<n>"},
	// The width of a column depends on the numbers in it.
	{regexp.MustCompile(`(\S)  +`), "$1  "},
	{regexp.MustCompile(`(?m) +$`), ""},
}

// masked returns an output without what varies. It ends with a newline, as a section of a script must.
func masked(output string) string {
	for _, mask := range masks {
		output = mask.pattern.ReplaceAllString(output, mask.with)
	}
	if output == "" || strings.HasSuffix(output, "\n") {
		return output
	}
	return output + "\n"
}

func TestMasksHideWhatVaries(t *testing.T) {
	for output, want := range map[string]string{
		"":                                              "",
		"member0 proposed 0123456789ab in 2.17":         "member0 proposed <hex> in <n>\n",
		"https://127.0.0.1:40123 after 1m2.5s":          "https://<address> after <duration>\n",
		"synod-0.5.0 at 2026-01-02T03:04:05Z":           "synod-<version> at <time>\n",
		"  ledger_31-59.committed     whole":            "  ledger_<n>-<n>.committed  whole\n",
		"check code 0123 77af ec34 d589":                "check code <code>\n",
		"user 01234567…9abc":                            "user <hex>\n",
		"writer EA:9A:21:5F":                            "writer <id>\n",
		"hashing: 0.1 MB\nwarning: 1 key\n":             "warning: <n> key\n",
		"importing: 5 % of 80 entries, about 2s left\n": "",
	} {
		got := masked(output)
		if got != want {
			t.Errorf("%q: got %q, want %q", output, got, want)
		}
	}
}
