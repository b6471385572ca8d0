package unittest

import (
	"os"
	"path/filepath"
	"testing"

	"synod/internal/lab/testkit/tier"
)

func TestRunJobs(t *testing.T) {
	wantAllPassed(t, application(t, map[string]string{
		"src/app.js": `import { job } from "synod:db";
export const f = () => ({});
export const count = job({ every: "1h" }, () => {
  if (ccf.kv.steps.size === 4) throw new Error("enough");
  ccf.kv.steps.set(ccf.jsonCompatibleToBuf(ccf.kv.steps.size), new ArrayBuffer(0));
  return { more: ccf.kv.steps.size % 2 === 1 };
});`,
		"src/app.test.js": `test("jobs run to their end when they are due", () => {
  app.runJobs();
  app.runJobs();
  expect(ccf.kv.steps.size).toBe(2);
  app.clock.advance("1h");
  app.runJobs();
  expect(ccf.kv.steps.size).toBe(4);
  app.clock.advance("1h");
  expect(app.runJobs).toThrow("the job count has failed: Error: enough (src/app.js:4)");
});`,
	}))
}

// The mock needs more steps than a job without progress may take. A real table would need 50,000 rows for that.
func TestRunJobsGoesOnWhileATableAdvances(t *testing.T) {
	tier.Check(t)
	dir := application(t, map[string]string{
		"src/app.js": `const steps = () => ccf.kv.steps.size;
export const list = () => ({ body: { jobs: [{ name: "t", due: steps() < 1002, phase: "check", percent: steps() < 500 ? 0 : 50 }] } });
export const step = () => (ccf.kv.steps.set(ccf.jsonCompatibleToBuf(steps()), new ArrayBuffer(0)), { statusCode: 200 });`,
		"src/app.test.js": `test("to the end", () => {
  app.runJobs();
  expect(ccf.kv.steps.size).toBe(1002);
});`,
	})
	const manifest = `{"endpoints":{
"/synod/jobs":{"get":{"js_module":"app.js","js_function":"list","mode":"readonly","authn_policies":[]}},
"/synod/jobs/t":{"post":{"js_module":"app.js","js_function":"step","mode":"readwrite","authn_policies":[]}}}}`
	err := os.WriteFile(filepath.Join(dir, "app.json"), []byte(manifest), 0o600)
	if err != nil {
		t.Fatal(err)
	}
	wantAllPassed(t, dir)
}
