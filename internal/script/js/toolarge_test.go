package js

import (
	"strings"
	"testing"

	"synod/internal/lab/testkit/tier"
)

// TestTooLargeRequestGetsSizeAndLimit has scripts fail since there is too much of a request: the client can mend
// that, and is told the size and the limit, and none of the script's own words.
func TestTooLargeRequestGetsSizeAndLimit(t *testing.T) {
	tier.Check(t)
	p := newPair(t, differentialEngines(t))
	p.deploy(map[string]string{"m.js": `
export function write(r) { ccf.kv["public:x"].set(new ArrayBuffer(8), new ArrayBuffer(Number(r.query))); return {} }
export function other(r) { try { write(r) } catch { throw new Error("secret") } }
export function fill() { const a = []; for (;;) a.push(new Uint8Array(1 << 20)) }
`}, "POST /write m.js write", "POST /other m.js other", "POST /fill m.js fill")
	// On a busy machine, filling the heap can take longer than the default time limit.
	p.options(`{"max_heap_bytes":104857600,"max_stack_bytes":1048576,"max_execution_time_ms":300000}`)
	const write = `{"error":{"code":"TransactionTooLarge","message":"Nothing was written: the script writes 67108865 bytes; the maximum for one transaction is 67108864."}}`
	for _, x := range []struct{ path, body, want string }{
		{"/write?67108857", "", write},
		{"/other?67108857", "", write},
		{"/fill", strings.Repeat("x", 16<<20), `{"error":{"code":"InvalidInput","message":"The request's body has 16777216 bytes: too many for scripts that may use 104857600 bytes of memory (max_heap_bytes of the service's JavaScript options). Send less at a time."}}`},
	} {
		for _, s := range p.both {
			if got := s.do("POST", x.path, x.body); got.Status != 413 || got.Body != x.want {
				t.Errorf("%v: got %v; want status 413, body %q", x.path, got, x.want)
			}
		}
	}
	refused(t, p, "/fill", messageThrown, "") // it runs out of memory by itself
}
