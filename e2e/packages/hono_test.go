//go:build e2e

package packages

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

const shop = `
import { Hono } from "hono";
import { setCookie } from "hono/cookie";
import { handler } from "synod:fetch";

const notes = () => ccf.kv["notes"];
const app = new Hono();
app.use(async (c, next) => { await next(); c.header("x-late", "yes"); });
app.get("/secret", (c) => c.text("for users"));
app.get("/:id", (c) => c.json({ id: c.req.param("id"), q: c.req.query("q"), note: ccf.bufToStr(notes().get(ccf.strToBuf("n")) ?? new ArrayBuffer(0)) }));
app.post("/notes", async (c) => {
  notes().set(ccf.strToBuf("n"), ccf.strToBuf((await c.req.json()).text));
  setCookie(c, "a", "1", { expires: new Date(0) });
  setCookie(c, "b", "2");
  return c.body(null, 201);
});
export const handle = handler(app);
`

func TestHono(t *testing.T) {
	t.Parallel()
	s := start(t)
	deploy := func(endpoints ...string) (string, error) {
		for i, e := range endpoints {
			f := strings.Split(e, " ")
			endpoints[i] = fmt.Sprintf(`%q:{%q:{"js_module":"app.js","js_function":"handle","mode":"readwrite","authn_policies":[%q],"openapi":{"x-synod-raw-query":true}}}`, f[1], f[0], f[2])
		}
		return s.deploy(t, application(t, map[string]string{"src/app.js": shop, "app.json": `{"endpoints":{` + strings.Join(endpoints, ",") + `}}`}))
	}
	if said, err := deploy("get /{name} no_auth", "post /notes no_auth"); err == nil || !strings.Contains(said, `the route GET /secret has no endpoint. Add "/secret"`) {
		t.Errorf("without a route's endpoint: %v\n%s", err, said)
	}
	said, err := deploy("get /{name} no_auth", "post /notes no_auth", "get /secret user_cert", "put /old no_auth", "head /{any} no_auth")
	if err != nil || !strings.Contains(said, "handle has no route for PUT /old") {
		t.Fatalf("deploy: %v\n%s", err, said)
	}
	if !strings.Contains(said, "GET /secret with the policies of HEAD /{any}") || strings.Count(said, "policies of HEAD") != 1 {
		t.Errorf("want one warning of HEAD /secret, got %s", said)
	}

	wrote := s.call(t, "POST", "/app/notes", `{"text":"ä"}`)
	if cookies := []string{"a=1; Path=/; Expires=Thu, 01 Jan 1970 00:00:00 GMT", "b=2; Path=/"}; wrote.Status != 201 || !slices.Equal(wrote.Header.Values("set-cookie"), cookies) {
		t.Errorf("got %d %q %s, want the cookies %q", wrote.Status, wrote.Header, wrote.Body, cookies)
	}
	read := s.call(t, "GET", "/app/%C3%A4?q=a%26b", "")
	if want := `{"id":"ä","q":"a&b","note":"ä"}`; string(read.Body) != want || read.Header.Get("content-type") != "application/json" || read.Header.Get("x-late") != "yes" {
		t.Errorf("got %q %s, want %s", read.Header, read.Body, want)
	}
	if got := s.call(t, "POST", "/app/notes", `{"text":`); got.Status != 400 {
		t.Errorf("a body that is not JSON: got %d %s", got.Status, got.Body)
	}
	for path, want := range map[string]int{"/app/secret": 401, "/app/%73ecret": 400, "/app/secre%74": 400} {
		if got := s.call(t, "GET", path, ""); got.Status != want {
			t.Errorf("%s: got %d %s, want %d", path, got.Status, got.Body, want)
		}
	}
}
