package chart

import (
	"bytes"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"helm.sh/helm/v4/pkg/chart/v2/loader"
	appsv1 "k8s.io/api/apps/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	"sigs.k8s.io/yaml"

	"synod/internal/lab/testkit"
)

func read(t *testing.T) Chart {
	t.Helper()
	c, err := Read("../../chart")
	if err != nil {
		t.Fatal(err)
	}
	return c.Release("0.2.0", map[string]string{"amd64": strings.Repeat("0a", 32), "arm64": strings.Repeat("0b", 32)})
}

func fullValues(t *testing.T) map[string]any {
	t.Helper()
	text, err := os.ReadFile("testdata/full.yaml")
	if err != nil {
		t.Fatal(err)
	}
	values := map[string]any{}
	if err := yaml.Unmarshal(text, &values); err != nil {
		t.Fatal(err)
	}
	return values
}

func TestInvalidValuesAreRefused(t *testing.T) {
	for _, tt := range []struct{ values, says string }{
		{"operator: {replica: 3}", "additional properties 'replica' not allowed"},
		{"release: {hostData: {amd64: abc}}", "does not match pattern"},
		{"images: {registry: registry.example.com/}", "does not match pattern"},
		{"namespaces: all", "got string, want array"},
		{"api: {storage: {size: 1 GB}}", "does not match pattern"},
	} {
		values := map[string]any{}
		if err := yaml.Unmarshal([]byte(tt.values), &values); err != nil {
			t.Fatal(err)
		}
		if _, err := read(t).Render("synod", "synod", values); err == nil || !strings.Contains(err.Error(), tt.says) {
			t.Errorf("%s: got %v, want %q", tt.values, err, tt.says)
		}
	}
}

func TestDefaultsOfAnotherChartAreRefused(t *testing.T) {
	defaultsOf := func(c Chart) map[string]any { return testkit.Must(loader.LoadFiles(c)).Values }
	c := read(t).WithValuesID()
	testkit.Must(c.Render("synod", "synod", defaultsOf(c)))
	for name, values := range map[string]map[string]any{
		"another version": defaultsOf(read(t).Release("0.1.0", nil).WithValuesID()),
		"another binary":  defaultsOf(read(t).Release("0.2.0", map[string]string{"amd64": strings.Repeat("0c", 32)}).WithValuesID()),
		"release 0.6.0":   {"valuesID": nil},
	} {
		_, err := c.Render("synod", "synod", values)
		if err == nil || !strings.Contains(err.Error(), "use --reset-then-reuse-values") {
			t.Errorf("%s: got %v, want a refusal", name, err)
		}
	}
}

func TestReleaseOfTheChartGetsNoOtherHash(t *testing.T) {
	own, other := strings.Repeat("0d", 32), strings.Repeat("0c", 32)
	c := read(t).WithLedger(map[string]string{"amd64": own}).WithValuesID()
	node := map[string]any{"amd64": other}
	for name, tt := range map[string]struct {
		release map[string]any
		says    string
	}{
		"the old node":     {map[string]any{"hostData": node}, "not the hash of this chart's synod-node"},
		"the old ledger":   {map[string]any{"ledger": map[string]any{"hostData": node}}, "not the hash of this chart's synod-ledger"},
		"the same ledger":  {map[string]any{"ledger": map[string]any{"hostData": map[string]any{"amd64": own}}}, "<nil>"},
		"another name":     {map[string]any{"hostData": node, "name": "ours"}, "<nil>"},
		"without its hash": {map[string]any{"hostData": map[string]any{"amd64": ""}}, "<nil>"},
	} {
		_, err := c.Render("synod", "synod", map[string]any{"release": tt.release})
		if !strings.Contains(fmt.Sprint(err), tt.says) {
			t.Errorf("%s: got %v, want %s", name, err, tt.says)
		}
	}
}

// Kubernetes would leave a pod on a lost machine for five minutes.
func TestOperatorAndAPILeaveALostMachine(t *testing.T) {
	var got []string
	for _, text := range testkit.Must(read(t).Render("synod", "synod", nil)) {
		if !strings.Contains(text, "\nkind: Deployment\n") {
			continue
		}
		var d appsv1.Deployment
		testkit.NoError(t, yaml.Unmarshal([]byte(text), &d))
		for _, one := range d.Spec.Template.Spec.Tolerations {
			got = append(got, fmt.Sprint(d.Name, " ", filepath.Base(one.Key), " ", one.Effect, " ", *one.TolerationSeconds))
		}
	}
	want := []string{
		"synod-api unreachable NoExecute 30", "synod-api not-ready NoExecute 30",
		"synod-operator unreachable NoExecute 30", "synod-operator not-ready NoExecute 30",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got the tolerations %q, want %q", got, want)
	}
}

// TestRemovalKeepsWhatNetworksNeed wants everything to survive the removal of the chart that networks need.
func TestRemovalKeepsWhatNetworksNeed(t *testing.T) {
	kept, workloads, err := read(t).Manifests()
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"kind: Namespace\n", "  name: networks.managed.synod\n", "  name: releases.managed.synod\n", "kind: PersistentVolumeClaim\n"} {
		if !bytes.Contains(kept, []byte(want)) {
			t.Errorf("the first manifest lacks %q", want)
		}
		if bytes.Contains(workloads, []byte(want)) {
			t.Errorf("the second manifest has %q: who deletes the operator would delete it too", want)
		}
	}
	for _, want := range []string{"image: localhost/synod-operator:0.2.0\n", "- --name=0.2.0\n", "- --image=localhost/synod-node:0.2.0\n", "- --host-data=0a0a"} {
		if !bytes.Contains(workloads, []byte(want)) {
			t.Errorf("the second manifest lacks %q", want)
		}
	}
	if both := append(kept, workloads...); bytes.Contains(both, []byte("Helm")) || bytes.Contains(both, []byte("helm.sh")) {
		t.Error("the manifests have labels of Helm")
	}
}

func TestPackingIsReproducible(t *testing.T) {
	var first, second bytes.Buffer
	at := time.Unix(1_700_000_000, 0)
	if err := read(t).Pack(&first, at); err != nil {
		t.Fatal(err)
	}
	if err := read(t).Pack(&second, at); err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(first.Bytes(), second.Bytes()) {
		t.Error("the same chart has other bytes")
	}
}

func TestFullValuesRender(t *testing.T) {
	objects, err := read(t).Render("ledgers", "operators", fullValues(t))
	if err != nil {
		t.Fatal(err)
	}
	all := strings.Join(objects, "---\n")
	for _, want := range []string{
		"image: registry.example.com:5000/synod/operator@sha256:1111", "- --image=registry.example.com:5000/synod/node:0.2.0\n",
		"- --host-data=2222", "- --architecture=arm64\n", `- "--allow={\"snp_host_data\":[\"33\"]}"`, "- --namespaces=bank,shop\n", "kind: PodMonitor\n", "honorLabels: true", "- --node-metrics=false\n", "storageClassName: fast\n",
		"  annotations:\n    eks.amazonaws.com/role-arn: writer\n", "  annotations:\n    eks.amazonaws.com/role-arn: reader\n",
	} {
		if !strings.Contains(all, want) {
			t.Errorf("lacks %q", want)
		}
	}
	if strings.Count(all, "\nkind: Role\n") != 6 { // two in each namespace, and two for the operator's key
		t.Errorf("%d roles, want 6", strings.Count(all, "\nkind: Role\n"))
	}
}

// TestChartGrantsWhatTheCodeNeeds wants the chart to grant what the code needs, as its markers say.
func TestChartGrantsWhatTheCodeNeeds(t *testing.T) {
	granted := map[string]bool{} // by group, resource and verb
	for _, values := range []map[string]any{nil, {"namespaces": []any{"bank"}}} {
		objects, err := read(t).Render("synod", "synod", values)
		if err != nil {
			t.Fatal(err)
		}
		now := map[string]bool{}
		for _, text := range objects {
			var role rbacv1.ClusterRole
			if err := yaml.Unmarshal([]byte(text), &role); err != nil || !strings.HasSuffix(role.Kind, "Role") || !strings.HasPrefix(role.Name, "synod-operator") {
				continue
			}
			for _, rule := range role.Rules {
				combine(now, rule.APIGroups, rule.Resources, rule.Verbs)
			}
		}
		if len(granted) > 0 && !maps.Equal(granted, now) {
			t.Error("with namespaces, the operator has other permissions")
		}
		granted = now
	}
	for _, unused := range []string{"create networks", "update backups", "update operations", "create scheduledbackups", "delete scheduledbackups", "patch networks/status"} {
		if granted[unused+".managed.synod"] {
			t.Errorf("the operator may %s, and never does", unused)
		}
	}
	files, err := filepath.Glob("../*/*.go")
	if err != nil {
		t.Fatal(err)
	}
	marker, markers := regexp.MustCompile(`(?m)^// \+kubebuilder:rbac:groups=(\S*),resources=(\S*),verbs=(\S*)$`), 0
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range marker.FindAllStringSubmatch(string(text), -1) {
			needed := map[string]bool{}
			combine(needed, strings.Split(strings.ReplaceAll(m[1], `"`, ""), ";"), strings.Split(m[2], ";"), strings.Split(m[3], ";"))
			markers++
			for one := range needed {
				if !granted[one] {
					t.Errorf("%s needs %s: add it to operator/chart/templates/rbac.yaml", file, one)
				}
			}
		}
	}
	if markers == 0 {
		t.Error("no package has markers")
	}
}

func combine(into map[string]bool, groups, resources, verbs []string) {
	for _, group := range groups {
		for _, resource := range resources {
			for _, verb := range verbs {
				into[verb+" "+resource+"."+group] = true
			}
		}
	}
}

// TestKeysOfNamedStores wants the API to read them, also if it has no other rights in this namespace: it
// lists backups.
func TestKeysOfNamedStores(t *testing.T) {
	stores := map[string]any{"a": "s3://b?credentials=synod/one&region=r", "b": "s3://b?credentials=synod%2Ftwo", "c": "s3://b?credentials=bank/three", "d": "s3://b"}
	objects, err := read(t).Render("synod", "synod", map[string]any{"namespaces": []any{"bank"}, "config": map[string]any{"backup": map[string]any{"stores": stores}}})
	if err != nil {
		t.Fatal(err)
	}
	got := ""
	for _, text := range objects {
		var role rbacv1.Role
		if yaml.Unmarshal([]byte(text), &role) == nil && role.Kind == "Role" && role.Name == "synod-api-own" {
			got = strings.Join(role.Rules[0].ResourceNames, " ")
		}
	}
	if got != "synod-operator-member one two" {
		t.Errorf("the API may read the Secrets %q", got)
	}
}

func TestBothComponentsKeepRecordsOfShares(t *testing.T) {
	objects, err := read(t).Render("synod", "synod", map[string]any{"namespaces": []any{"bank"}})
	if err != nil {
		t.Fatal(err)
	}
	got := map[string]string{}
	for _, text := range objects {
		var role rbacv1.Role
		if yaml.Unmarshal([]byte(text), &role) != nil || role.Kind != "Role" || role.Namespace != "synod" {
			continue
		}
		for _, rule := range role.Rules {
			if rule.Resources[0] == "configmaps" {
				got[role.Name] = strings.Join(rule.Verbs, " ")
			}
		}
	}
	if want := "get create"; got["synod-operator-own"] != want || got["synod-api-own"] != want {
		t.Errorf("got the rights %q to ConfigMaps, want %q for the operator and the API", got, want)
	}
}
