//go:build e2e

package packages

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"synod/client"
	"synod/internal/lab/testkit"
)

// careless writes, and then fails in line 3 with the request's body in the exception's message.
const careless = `import { Hono } from "hono";
import { handler } from "synod:fetch";
const limitOf = (account) => ({}).missing[account];
const debit = (account) => { ccf.kv.t.set(ccf.strToBuf(account), new ArrayBuffer(1)); return limitOf(account); };
const route = (path) => new Hono().post(path, async (c) => c.json(debit(await c.req.text())));
export const plain = (r) => debit(r.body.text());
export const framed = handler(route("/framed"));
export const printed = handler(route("/printed").onError((e, c) => { console.error(e.message); return c.text("sorry", 500); }));
export const silent = handler(route("/silent").onError((e, c) => c.text("sorry", 500)));
export const excused = handler(route("/excused").onError((e, c) => c.text("sorry")));
export const lost = handler(new Hono().post("/lost", (c) => { c.req.text().then(debit); return c.text("done"); }));
export const size = () => ({ body: ccf.kv.t.size });
`

func TestExceptionUnderHonoLeavesOnlyItsLine(t *testing.T) {
	t.Parallel()
	s := start(t)
	s.setOptions(t, false)
	failing := []string{"plain", "framed", "printed", "silent", "lost"}
	var endpoints []string
	for _, name := range append([]string{"size", "excused"}, failing...) {
		endpoints = append(endpoints, fmt.Sprintf(`"/%s":{"post":{"js_module":"app.js","js_function":%[1]q,"mode":"readwrite","authn_policies":[],"openapi":{"x-synod-raw-query":true}}}`, name))
	}
	if said, err := s.deploy(t, application(t, map[string]string{"src/app.ts": careless, "app.json": `{"endpoints":{` + strings.Join(endpoints, ",") + `}}`})); err != nil {
		t.Fatalf("deploy: %v\n%s", err, said)
	}
	for _, name := range failing {
		if got := s.call(t, "POST", "/app/"+name, "PRIVATE"); got.Status != 500 {
			t.Errorf("%s: got %d %s, want 500", name, got.Status, got.Body)
		}
	}
	if rows := s.call(t, "POST", "/app/size", "").Body; string(rows) != "0" {
		t.Errorf("the failed requests have left %s rows", rows)
	}

	member := testkit.Must(client.Dial(s.URL, client.WithServiceCertificateFile(s.ServiceCert),
		client.WithClientCertificateFiles(filepath.Join(s.Dir, "member0_cert.pem"), filepath.Join(s.Dir, "member0_privk.pem"))))
	defer member.Close()
	listed := string(testkit.Must(member.Do(t.Context(), client.Request{Path: "/node/requests"})).Body)
	if strings.Count(listed, `"type":"TypeError","stack":[{"file":"src/app.ts","line":3}`) != len(failing) || strings.Contains(listed, "PRIVATE") {
		t.Errorf("the list of requests is %s, want each exception with its line and without its message", listed)
	}
	log := string(testkit.Must(os.ReadFile(filepath.Join(s.Dir, "node.log"))))
	if strings.Contains(log, "PRIVATE") || !strings.Contains(log, "POST /app/framed: TypeError at src/app.ts:3") {
		t.Errorf("want the line and no message in the log:\n%s", log)
	}

	status := s.call(t, "POST", "/app/excused", "ann").Status
	if rows := s.call(t, "POST", "/app/size", "").Body; status != 200 || string(rows) != "0" {
		t.Errorf("onError has responded with %d and left %s rows, want 200 and none", status, rows)
	}
}
