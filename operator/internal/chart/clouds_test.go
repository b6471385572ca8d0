package chart

import (
	"strings"
	"testing"
)

func TestValuesAboutTheClusterReachBothComponents(t *testing.T) {
	type values = map[string]any
	for _, c := range []struct {
		values values
		counts map[string]int
	}{
		{nil, map[string]int{
			"runAsUser: 65532": 2, "--cluster-domain=cluster.local\n": 2, "--assigned-user": 0, "pull-secrets": 0,
			"resources: [secrets]\n  verbs: [get, create, update]": 1, "sync-options: Prune=false,Delete=false": 16,
		}},
		{values{"openShift": true}, map[string]int{"65532": 0, "runAsNonRoot: true": 2, "- --assigned-user\n": 1}},
		{values{"clusterDomain": "corp.example", "proxy": values{"https": "http://proxy.test"}}, map[string]int{"--cluster-domain=corp.example\n": 2, ".svc,.corp.example,": 2}},
		{values{"images": values{"pullSecrets": []any{"a", "b"}, "copyPullSecrets": true}}, map[string]int{
			"- --pull-secrets=a,b\n": 1, "- --copy-pull-secrets\n": 1, "resources: [secrets]\n  verbs: [get, create, update]": 2,
		}},
	} {
		objects, err := read(t).Render("synod", "synod", c.values)
		if err != nil {
			t.Fatal(err)
		}
		for text, want := range c.counts {
			if got := strings.Count(strings.Join(objects, ""), text); got != want {
				t.Errorf("%v: got %q %d times, want %d", c.values, text, got, want)
			}
		}
	}
}
