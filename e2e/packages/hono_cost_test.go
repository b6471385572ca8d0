//go:build e2e

package packages

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"golang.org/x/sync/errgroup"

	"synod/client"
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

func (s *service) repeat(ctx context.Context, request client.Request, times int) error {
	for range times {
		got, err := s.client.Do(ctx, request)
		if err != nil {
			return err
		}
		if string(got.Body) != `{"id":"42","q":"open"}` {
			return fmt.Errorf("%s %s: got %s", request.Method, request.Path, got.Body)
		}
	}
	return nil
}

// cost returns the node's CPU time for a request, in microseconds.
func (s *service) cost(b *testing.B, method, route string, clients int) float64 {
	b.Helper()
	const requests = 320
	request := client.Request{Method: method, Path: "/app/" + route + "/42"}
	if method == "GET" {
		request.Path += "?q=open"
	} else {
		request.Body = []byte(`{"q":"open","owner":"Zoë","amount":17,"note":"about as long as a usual body"}`)
	}
	testkit.NoError(b, s.repeat(b.Context(), request, 1)) // loads the module
	before := s.cpuSeconds(b)
	var group errgroup.Group
	for range clients {
		// Goroutine: the group, which is awaited below.
		group.Go(func() error { return s.repeat(b.Context(), request, requests/clients) })
	}
	testkit.NoError(b, group.Wait())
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
				b.Run(method+"/1-client", func(b *testing.B) { s.compareCosts(b, method, 1) })
				b.Run(method+"/16-clients", func(b *testing.B) { s.compareCosts(b, method, 16) })
			}
		})
	}
}

func (s *service) compareCosts(b *testing.B, method string, clients int) {
	b.Helper()
	s.cost(b, method, "plain", clients) // opens the connections
	var plain, hono float64
	for b.Loop() {
		plain += s.cost(b, method, "plain", clients)
		hono += s.cost(b, method, "r29", clients)
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(plain/float64(b.N), "plain-µs/op")
	b.ReportMetric(hono/float64(b.N), "hono-µs/op")
	b.ReportMetric(hono/plain, "times")
}
