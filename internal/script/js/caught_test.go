package js

import (
	"strings"
	"testing"

	"synod/app"
)

// catching deploys a handler that catches the exception e of line 1, runs report, and responds with 500.
func (s *service) catching(report string) {
	s.deploy(map[string]string{"m.js": `const fail = (r) => ({}).missing[r.body.text()];
		export async function f(r) {
			try { fail(r) } catch (e) { ` + report + ` }
			return { statusCode: 500 };
		}`}, "POST /fresh m.js f", "POST /reused m.js f "+reuse("k"))
}

func TestLogGetsNoMessageOfACaughtException(t *testing.T) {
	eng := newTestEngine(t, Wasm2Go)
	for report, want := range map[string]string{
		`console.error(e)`:                                                  `msg="TypeError at m.js:1"`,
		`console.log("failed", 7, e)`:                                       "failed 7 TypeError at m.js:1",
		`console.warn(e.message, e)`:                                        "*** TypeError at m.js:1",
		"console.error(`failed: ${e}`)":                                     "failed: TypeError: ***",
		`console.error(e.message + e.stack)`:                                "***    at fail",
		`console.log({ e, why: e.message })`:                                "TypeError at m.js:1",
		`e.input = e.message; console.log([e, 1n])`:                         "1n",
		`e.toJSON = () => r.body.text(); console.log({ e })`:                "TypeError at m.js:1",
		`e.name = r.body.text(); console.log(e)`:                            "Error at m.js:1",
		`if (e instanceof Error) console.log(JSON.stringify([e.message]))`:  "***",
		`console.log(new Error("outer", { cause: e }), e.message)`:          "Error at m.js:3 ***",
		`console.log(new AggregateError([e]), e.message)`:                   "AggregateError at m.js:3 ***",
		`e.cause = e; console.log(e)`:                                       "TypeError at m.js:1",
		`console.log({ __proto__: Error.prototype, input: r.body.text() })`: "Thrown value",
		`await Promise.reject(r.body.text()).catch(console.error)`:          "***",
		`Promise.reject(e)`:                                                 "TypeError at m.js:1",
		`for (let i = 0; i < 99; i++) String(new Error(i)); console.log(e)`: "TypeError at m.js:1",
		`String(e); console.log("own text", { a: 1 }, null, () => {})`:      `own text {\"a\":1} null undefined`,
	} {
		for _, path := range []string{"/fresh", "/reused"} {
			s := newServiceOn(t, eng)
			s.catching(report)
			s.do("POST", path, `PRIVATE "text"`)
			if log := strings.Join(s.log.lines(), "\n"); strings.Contains(log, "PRIVATE") || !strings.Contains(log, want) {
				t.Errorf("%s: the log has %s; want %s and no message", report, log, want)
			}
		}
	}
}

func TestCaughtExceptionIsTheCauseOfA500(t *testing.T) {
	s := newService(t, Wasm2Go)
	for report, recorded := range map[string]bool{
		`console.error(e)`:                             true,
		`if (!(e instanceof Error)) throw e`:           true,
		`console.error(e); return { statusCode: 404 }`: false,
	} {
		s.catching(report)
		var c *app.Context
		s.do("POST", "/reused", "PRIVATE", func(used *app.Context) { c = used })
		if got := c.Cause(); (got != nil) != recorded || (recorded && got.Error() != "TypeError at m.js:1") {
			t.Errorf("%s: the cause is %v", report, got)
		}
	}
}

func TestMembersCanAllowMessagesOfCaughtExceptions(t *testing.T) {
	s := newService(t, Wasm2Go)
	s.catching(`console.error("caught", e)`)
	s.options(`{"max_heap_bytes":104857600,"max_stack_bytes":1048576,"max_execution_time_ms":5000,"log_exception_details":true}`)
	s.do("POST", "/fresh", "PRIVATE")
	if line := s.log.lines()[0]; !strings.Contains(line, "caught TypeError: cannot read property 'PRIVATE'") {
		t.Errorf("the log has %s; want the message", line)
	}
}
