package js

import (
	"strings"
	"testing"

	"synod/app"
)

// transferSource has a transfer of two writes, with a step between them.
const transferSource = `
const put = async (key) => void ccf.kv["public:t"].set(ccf.strToBuf(key), new ArrayBuffer(1));
async function transfer(check) { await put("debit"); await check?.(); await put("credit") }
const refuse = () => { throw new Error("refused") };
const never = () => new Promise(() => {});
const keep = () => ccf.rpc.setApplyWrites(true);
`

// committed sends a request, and returns its status and the number of rows that a node would commit.
func (s *service) committed(path string) (status, rows int) {
	s.t.Helper()
	s.tx.Clear("public:t")
	var c *app.Context
	got := s.do("POST", path, "", func(used *app.Context) { c = used })
	if forced := c.ForcedWrites(); got.Applies || (forced != nil && *forced) {
		rows = s.tx.Len("public:t")
	}
	return got.Status, rows
}

func TestAllWritesCommitOrNone(t *testing.T) {
	s := newService(t, Wasm2Go)
	for name, c := range map[string]struct {
		handler      string
		status, rows int
	}{
		"awaited":                   {`async () => { await transfer(); return {} }`, 200, 2},
		"forEach":                   {`async () => { [1].forEach(async () => { await transfer() }); return {} }`, 200, 2},
		"synchronous handler":       {`() => { transfer(); return {} }`, 200, 2},
		"lost rejection":            {`async () => { transfer(refuse); for (let i = 0; i < 20; i++) await 0; return {} }`, 500, 0},
		"rejection after return":    {`() => { transfer(refuse); return {} }`, 500, 0},
		"rejection without reason":  {`() => { transfer(() => Promise.reject()); return {} }`, 500, 0},
		"rejection through finally": {`() => { transfer(refuse).finally(() => {}); return {} }`, 500, 0},
		"rejection handled later":   {`async () => { const p = Promise.reject(1); await transfer(); p.catch(() => {}); return {} }`, 200, 2},
		"rejection handled in job":  {`() => { const p = Promise.reject(1); transfer().then(() => p).catch(() => {}); return {} }`, 200, 2},
		"caught import":             {`async () => { await import("./throws.js").catch(() => {}); await transfer(); return {} }`, 200, 2},
		"caught late import":        {`async () => { await import("./late.js").catch(() => {}); await transfer(); return {} }`, 200, 2},
		"caught generator":          {`async () => { try { for await (const x of (async function* () { refuse() })()); } catch {} return {} }`, 200, 0},
		"caught in for await":       {`async () => { try { for await (const x of [Promise.reject(1)]); } catch {} return {} }`, 200, 0},
		"never settles":             {`async () => { await transfer(never); return { statusCode: 400 } }`, 500, 0},
		"harmless promise":          {`() => { never().then(refuse); transfer(); return {} }`, 200, 2},
		"harmless function":         {`() => { (async () => { await never() })(); transfer(); return {} }`, 200, 2},
		"loser of a race":           {`async () => { await Promise.race([never(), transfer()]); return {} }`, 200, 2},
		"job of toJSON":             {`() => ({ body: { toJSON() { transfer(); return 1 } } })`, 200, 2},
		"rejection of a getter":     {`() => ({ get statusCode() { transfer(refuse); return 200 } })`, 500, 0},
		"thenable":                  {`() => ({ then(ok) { transfer().then(() => ok({ statusCode: 201 })) } })`, 201, 2},
		"rejected thenable":         {`() => ({ then(ok, fail) { transfer(refuse).then(ok, fail) } })`, 500, 0},
		"kept, lost rejection":      {`() => { keep(); transfer(refuse); return {} }`, 500, 0},
		"kept, never settles":       {`() => { keep(); return transfer(never) }`, 500, 0},
		"kept, exception":           {`() => { keep(); transfer(); refuse() }`, 500, 2},
		"kept, own rejection":       {`async () => { keep(); transfer(); refuse() }`, 500, 2},
		"kept, both":                {`() => { keep(); transfer(refuse); refuse() }`, 500, 0},
		"kept, invalid response":    {`() => { keep(); return { get body() { transfer(); refuse() } } }`, 500, 0},
		"top level":                 {`() => ({}); transfer()`, 200, 2},
		"top level, lost rejection": {`() => ({}); transfer(refuse)`, 500, 0},
		"top level without writes":  {`() => { transfer(); return {} }; Promise.reject(1)`, 200, 2},
		"top level with the clock":  {`() => { transfer(); return {} }; Promise.reject(Date.now())`, 200, 2},
	} {
		s.deploy(map[string]string{
			"m.js":      transferSource + "export const f = " + c.handler,
			"throws.js": "throw new Error()",
			"late.js":   "await 0; throw new Error()",
		}, "POST /fresh m.js f", "POST /reused m.js f "+reuse("k"))
		for _, path := range []string{"/fresh", "/fresh", "/reused"} {
			if status, rows := s.committed(path); status != c.status || rows != c.rows {
				t.Errorf("%s, %s: got status %d and %d rows; want %d and %d", name, path, status, rows, c.status, c.rows)
			}
		}
	}
}

func TestPendingJobsHaveTheTimeLimit(t *testing.T) {
	s := newService(t, Wasm2Go)
	s.deploy(map[string]string{"m.js": transferSource + `
		export function f() { keep(); transfer(async () => { for (;;) await 0 }); return {} }`}, "POST /x m.js f")
	s.options(`{"max_heap_bytes":104857600,"max_stack_bytes":1048576,"max_execution_time_ms":50}`)
	if status, rows := s.committed("/x"); status != 500 || rows != 0 {
		t.Fatalf("got status %d and %d rows; want 500 and none", status, rows)
	}
}

func TestFailedHandlerDoesNotResumeInTheNextRequest(t *testing.T) {
	s := newService(t, Wasm2Go)
	s.deploy(map[string]string{"m.js": transferSource + `let resume;
		export const stuck = () => transfer(() => new Promise((r) => { resume = r }));
		export async function next() { resume?.(); return {} }`}, "POST /stuck m.js stuck "+reuse("k"), "POST /next m.js next "+reuse("k"))
	s.committed("/stuck")
	if status, rows := s.committed("/next"); status != 200 || rows != 0 {
		t.Fatalf("got status %d and %d rows; want 200 and none", status, rows)
	}
}

func TestConstitutionAppliesAllOrFails(t *testing.T) {
	for _, b := range backends {
		e := newTestEngine(t, b)
		for body, failure := range map[string]string{
			"transfer()":             "",
			"transfer(refuse)":       "refused",
			"return transfer(never)": "never settles",
		} {
			apply := GovCall{Module: "m", Source: transferSource + "export function f() { " + body + " }", Function: "f", Access: GovReadWrite, Tx: newFakeTx()}
			_, err := e.CallGov(t.Context(), apply)
			if failure == "" && (err != nil || apply.Tx.Len("public:t") != 2) {
				t.Errorf("%s: got %v and %d rows; want 2 rows", body, err, apply.Tx.Len("public:t"))
			}
			if failure != "" && (err == nil || !strings.Contains(err.Error(), failure)) {
				t.Errorf("%s: got %v; want %q", body, err, failure)
			}
			apply.Tx = newFakeTx()
			if _, err := e.CallGov(WithoutPendingJobs(t.Context()), apply); err != nil || apply.Tx.Len("public:t") != 1 {
				t.Errorf("%s, as in 0.3.0: got %v and %d rows; want 1 row", body, err, apply.Tx.Len("public:t"))
			}
		}
	}
}
