package db_test

import (
	"os"
	"regexp"
	"testing"

	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/script/unittest"
)

func runScripts(t *testing.T, dir string) {
	t.Helper()
	results, err := unittest.Run(t.Context(), dir, unittest.Options{})
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range results {
		t.Run(r.Name, func(t *testing.T) {
			if r.Failure != "" {
				t.Errorf("%s: %s\n%s", r.File, r.Failure, r.Trace)
			}
		})
	}
}

// TestScripts runs the tests in testdata/app/src as synod app test does.
func TestScripts(t *testing.T) {
	tier.Check(t)
	runScripts(t, "testdata/app")
}

func TestGuide(t *testing.T) {
	tier.Check(t)
	texts := files{"app.json": `{"endpoints":{"/orders":{
		"post":{"js_module":"app.js","js_function":"add","mode":"readwrite","authn_policies":["user_cert"]},
		"get":{"js_module":"app.js","js_function":"newest","mode":"readonly","authn_policies":["user_cert"]}},
		"/prices":{"put":{"js_module":"app.js","js_function":"mend","mode":"readwrite","authn_policies":["user_cert"]}},
		"/prices/failures":{"get":{"js_module":"app.js","js_function":"failures","mode":"readonly","authn_policies":["user_cert"]}}}}`}
	page := testkit.Must(os.ReadFile(testkit.Repo("docs/develop/data.md")))
	for _, block := range regexp.MustCompile("(?s)```ts\n// (\\S+)\n(.*?)```").FindAllStringSubmatch(string(page), -1) {
		texts[block[1]] += block[2]
	}
	runScripts(t, project(t, texts))
}
