package chart

import (
	"regexp"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"
)

func TestReleaseNamesTheLedger(t *testing.T) {
	digest := strings.Repeat("0c", 32)
	c := read(t).WithLedger(map[string]string{"amd64": digest})
	usual := "--ledger-image=localhost/synod-ledger:0.2.0 --ledger-host-data=" + digest
	for _, tt := range []struct{ name, values, want string }{
		{"defaults", "{}", usual},
		{"own image", "images: {ledger: {name: audit, tag: one}}", "--ledger-image=localhost/audit:one --ledger-host-data=" + digest},
		{"only the keys of 0.2.0", "{images: {ledger: null}, release: {ledger: null}}", ""},
		{"these and host data", "images: {ledger: null}", usual},
		{"no binary", "release: {architecture: arm64}", ""},
		{"hardware for nodes only", "release: {allow: {a: [b]}}", ""},
		{"hardware for both", "release: {allow: {a: [b]}, ledger: {allow: {a: [c]}}}", usual + ` --ledger-allow={\"a\":[\"c\"]}"`},
	} {
		values := map[string]any{}
		if err := yaml.Unmarshal([]byte(tt.values), &values); err != nil {
			t.Fatal(err)
		}
		objects, err := c.Render("synod", "synod", values)
		all := strings.Join(objects, "")
		got := strings.Join(regexp.MustCompile(`--ledger-.*`).FindAllString(all, -1), " ")
		if err != nil || got != tt.want || !strings.Contains(all, "- --host-data=") {
			t.Errorf("%s: got %q (%v), want a release with %q", tt.name, got, err, tt.want)
		}
	}
}
