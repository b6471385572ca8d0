//go:build e2e

package packages

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"synod/internal/lab/testkit"
	"synod/internal/node/nodewire"
)

const (
	// The routes of plainRoutes and honoRoutes do the same.
	plainRoutes = `
export const get = (r) => ({ body: { id: r.params.id, q: decodeURIComponent(r.query.split("=")[1]) } });
export const post = (r) => ({ body: { id: r.params.id, q: r.body.json().q } });`

	honoRoutes = `
import { Hono } from %q;
import { handler } from "synod:fetch";
const app = new Hono();
%s
for (let i = 0; i < 30; i++) {
  app.get("/r" + i + "/:id", (c) => c.json({ id: c.req.param("id"), q: c.req.query("q") }));
  app.post("/r" + i + "/:id", async (c) => c.json({ id: c.req.param("id"), q: (await c.req.json()).q }));
}
export const get = handler(app), post = get;`

	lateHeader = `app.use(async (c, next) => { await next(); c.header("x-late", "yes"); });`
)

func sixtyRoutes(b *testing.B, hono string) string {
	b.Helper()
	const endpoint = `%[1]q:{"js_module":%[2]q,"js_function":%[1]q,"mode":"readonly","authn_policies":["no_auth"],"openapi":{"x-synod-raw-query":true}}`
	path := func(name, module string) string {
		return fmt.Sprintf(`"/%s/{id}":{%s,%s}`, name, fmt.Sprintf(endpoint, "get", module), fmt.Sprintf(endpoint, "post", module))
	}
	paths := []string{path("plain", "plain.js")}
	for i := range 30 {
		paths = append(paths, path(fmt.Sprint("r", i), "hono.js"))
	}
	return application(b, map[string]string{
		"app.json": `{"endpoints":{` + strings.Join(paths, ",") + `}}`, "src/plain.js": plainRoutes, "src/hono.js": hono,
	})
}

func (s *service) cpuSeconds(b *testing.B) float64 {
	b.Helper()
	var metrics nodewire.Metrics
	testkit.NoError(b, json.Unmarshal(s.call(b, "GET", "/node/metrics", "").Body, &metrics))
	return metrics.Synod.Process.CPUSeconds
}

// cost returns the node's CPU time for a request, in microseconds.
func (s *service) cost(b *testing.B, method, route string) float64 {
	b.Helper()
	const requests = 200
	path, body := "/app/"+route+"/42?q=open", ""
	if method == "POST" {
		path, body = "/app/"+route+"/42", `{"q":"open","owner":"Zoë","amount":17,"note":"about as long as a usual body"}`
	}
	s.call(b, method, path, body) // loads the module
	before := s.cpuSeconds(b)
	for range requests {
		if got := s.call(b, method, path, body); string(got.Body) != `{"id":"42","q":"open"}` {
			b.Fatalf("%s %s: got %d %s", method, path, got.Status, got.Body)
		}
	}
	return 1e6 * (s.cpuSeconds(b) - before) / requests
}

// BenchmarkFramework compares Hono with a plain handler. They take turns, so that both meet the same load of the machine.
func BenchmarkFramework(b *testing.B) {
	s := start(b)
	for _, kind := range []struct{ name, module, middleware string }{
		{"hono", "hono", ""}, {"tiny", "hono/tiny", ""}, {"quick", "hono/quick", ""}, {"middleware", "hono", lateHeader},
	} {
		b.Run(kind.name, func(b *testing.B) {
			said, err := s.deploy(b, sixtyRoutes(b, fmt.Sprintf(honoRoutes, kind.module, kind.middleware)))
			if err != nil {
				b.Fatalf("deploy: %v\n%s", err, said)
			}
			for _, method := range []string{"GET", "POST"} {
				b.Run(method, func(b *testing.B) { s.compareCosts(b, method) })
			}
		})
	}
}

func (s *service) compareCosts(b *testing.B, method string) {
	var plain, hono float64
	for b.Loop() {
		plain += s.cost(b, method, "plain")
		hono += s.cost(b, method, "r29")
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(plain/float64(b.N), "plain-µs/op")
	b.ReportMetric(hono/float64(b.N), "hono-µs/op")
	b.ReportMetric(hono/plain, "times")
}
