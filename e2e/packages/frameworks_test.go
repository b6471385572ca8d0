//go:build e2e

package packages

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"synod/internal/lab/testkit"
)

// accounts has a transfer that debits one account before it looks for the other.
const accounts = `import { table } from "synod:db";
import { handler } from "synod:fetch";
const accounts = table("accounts", { key: ["id"] });
const add = (id, cents) => accounts.put({ id, cents: accounts.get(id).cents + cents });
const handle = (to) => [add("a", -10), add(to, 10)];
export const reset = () => ({ body: [accounts.put({ id: "a", cents: 100 }), accounts.put({ id: "b", cents: 0 })] });
export const balances = () => ({ body: accounts.list().items.map((account) => account.cents) });
`

// framework is an application whose framework responds to an exception with a status below 300.
type framework struct {
	source string
	// paths has the route, and then the path of a transfer, and those of requests with a transfer that throws.
	route, good string
	bad         []string
	// after has the balances after all requests.
	after string
}

var frameworks = map[string]framework{
	"hono": {
		source: `import { Hono } from "hono";
			export const serve = handler(new Hono().post("/send/:to", (c) => c.json(handle(c.req.param("to")))).onError((e, c) => c.text("sorry")));`,
		route: "/send/{to}", good: "/send/b", bad: []string{"/send/nobody"}, after: "[90,10]",
	},
	"itty-router": {
		source: `import { AutoRouter } from "itty-router";
			import { IttyRouter } from "itty-router/IttyRouter";
			const catching = AutoRouter({ catch: () => ({ sorry: true }) }).post("/send/:to", ({ to }) => handle(to));
			const plain = IttyRouter().post("/send/:to", ({ params }) => handle(params.to));
			export const serve = handler((r) => (r.url.endsWith("?plain") ? plain.fetch(r).catch(() => new Response("sorry")) : catching.fetch(r)));`,
		route: "/send/{to}", good: "/send/b", bad: []string{"/send/nobody", "/send/nobody?plain"}, after: "[90,10]",
	},
	"@trpc/server": {
		source: `import { initTRPC } from "@trpc/server";
			import { fetchRequestHandler } from "@trpc/server/adapters/fetch";
			const t = initTRPC.create();
			import { atomic } from "synod:db";
			const { procedure } = t;
			const wrapped = procedure.use(({ next }) => atomic(async () => { const r = await next(); if (!r.ok) throw r.error; return r; }));
			const router = t.router({ b: procedure.mutation(() => handle("b")), wrapped: wrapped.mutation(() => handle("b")), nobody: procedure.mutation(async () => { await 0; return handle("nobody"); }) });
			export const serve = handler((req) => fetchRequestHandler({ endpoint: "/trpc", req, router }));`,
		route: "/trpc/{calls}", good: "/trpc/b", bad: []string{"/trpc/b,nobody,wrapped?batch=1"}, after: "[70,30]",
	},
}

func (f framework) files(source string) map[string]string {
	var endpoints []string
	for path, function := range map[string]string{f.route: "serve", "/reset": "reset", "/balances": "balances"} {
		endpoints = append(endpoints, fmt.Sprintf(`%q:{"post":{"js_module":"app.js","js_function":%q,"mode":"readwrite","authn_policies":[],"openapi":{"x-synod-raw-query":true}}}`, path, function))
	}
	return map[string]string{"src/app.js": accounts + source, "app.json": `{"endpoints":{` + strings.Join(endpoints, ",") + `}}`}
}

func TestFailedCallOfEachFrameworkLeavesNoWrite(t *testing.T) {
	t.Parallel()
	s := start(t)
	listed := regexp.MustCompile(`(?m)^// (\S+), framework$`).FindAllStringSubmatch(string(testkit.Must(os.ReadFile("testdata/packages.txtar"))), -1)
	if len(listed) != len(frameworks) {
		t.Fatalf("the page of packages has the frameworks %q, and each needs an application here", listed)
	}
	for _, name := range listed {
		t.Run(name[1], func(t *testing.T) {
			f := frameworks[name[1]]
			s.mustDeploy(t, f.files(f.source))
			for _, path := range append([]string{"/reset", f.good}, f.bad...) {
				got := s.call(t, "POST", "/app"+path, "{}")
				if got.Status >= 300 {
					t.Fatalf("%s: got %d %s", path, got.Status, got.Body)
				}
			}
			got := string(s.call(t, "POST", "/app/balances", "").Body)
			if got != f.after {
				t.Errorf("got the balances %s, want %s", got, f.after)
			}
		})
	}
}

func TestBuildComparesTheRoutesOfIttyRouter(t *testing.T) {
	t.Parallel()
	f := frameworks["itty-router"]
	source := `import { Router } from "itty-router";
		export const serve = handler(Router().all("*", () => {}).get("/files/:path+", () => {}).post("/send/:to", () => {}).delete("/send/:to", () => {}));`
	said, err := start(t).deploy(t, application(t, f.files(source)))
	if err == nil || strings.Count(said, "has no endpoint") != 1 || !strings.Contains(said, "the route DELETE /send/:to has no endpoint") {
		t.Errorf("deploy: %v, want a refusal of the one route without an endpoint\n%s", err, said)
	}
}
