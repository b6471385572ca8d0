//go:build e2e

package packages

import (
	"testing"

	"synod/internal/lab/testkit/tier"
)

// zodWithData counts what Zod compiles in a request, and the calls of the schema's own functions.
const zodWithData = `
import "./count.js";
import { z } from "zod";
import { table } from "synod:db";

let calls = 0;
const Order = z.object({
  id: z.number().default(() => ++calls),
  lines: z.array(z.preprocess((line) => (calls++, line), z.object({ cents: z.int() }))),
  get buyer() { return Buyer.optional(); },
});
const orders = table("orders", { key: ["id"], schema: Order });
const Buyer = z.object({ name: z.string() }).refine(() => ++calls);

export function handle() {
  const callsAtLoad = calls, compiledAtLoad = globalThis.compiled;
  const { id } = orders.put({ lines: [{ cents: 1 }], buyer: { name: "a" } });
  return { body: { id, callsAtLoad, usesCompiler: compiledAtLoad > 0, compiled: globalThis.compiled - compiledAtLoad } };
}`

const countCompilations = `
globalThis.compiled = 0;
globalThis.Function = new Proxy(Function, { construct: (target, values) => (globalThis.compiled++, new target(...values)) });`

func TestZodCompilesOnlyAtLoad(t *testing.T) {
	tier.Search(t, "make long") // it is about speed
	t.Parallel()
	const manifest = `{"endpoints":{"/orders":{"post":{"js_module":"app.js","js_function":"handle","mode":"readwrite","authn_policies":["no_auth"]}}}}`
	s := start(t)
	s.setOptions(t, false) // for its longer time limit
	said, err := s.deploy(t, application(t, map[string]string{"app.json": manifest, "src/app.js": zodWithData, "src/count.js": countCompilations}))
	if err != nil {
		t.Fatalf("deploy: %v\n%s", err, said)
	}
	const want = `{"id":1,"callsAtLoad":0,"usesCompiler":true,"compiled":0}`
	got := s.call(t, "POST", "/app/orders", "")
	if string(got.Body) != want {
		t.Errorf("got %d %s, want %s", got.Status, got.Body, want)
	}
}
