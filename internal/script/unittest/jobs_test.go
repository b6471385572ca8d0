package unittest

import "testing"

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
