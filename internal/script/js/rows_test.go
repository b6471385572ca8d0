package js

import (
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

// rowsModule calls ccf.rows1 as any script can. Its table has the key id and an index by n.
const rowsModule = `
const { json, encode, decode, write, store, page, visit } = ccf.rows1
const described = (name) => JSON.stringify({ name, version: 1, key: { fields: ["id"] }, views: [{ id: "by.n", fields: ["n"] }] })
const t = described("t"), raw = (key, text) => ccf.kv.t.set(Uint8Array.fromHex(key).buffer, ccf.strToBuf(text))
const doubled = (times) => Array.from({ length: times }).reduce((inner) => [inner, inner], 0)
export function f(request) {
  try { return { body: JSON.stringify([eval(request.body.text())]) } } catch (e) { return { body: String(e) } }
}`

func deployRows(s *service, heapBytes int64) {
	s.deploy(map[string]string{"m.js": rowsModule}, "POST /rw m.js f", `POST /ro m.js f {"mode":"readonly"}`)
	s.options(limitOptions(heapBytes, 1<<20, 60_000))
}

func wantInBody(t *testing.T, s *service, path, script, want string) {
	t.Helper()
	got := s.do("POST", path, script).Body
	if !strings.Contains(got, want) {
		t.Errorf("%s: got %.300s, want %s", script, got, want)
	}
}

func TestRowsHaveThePermissionsOfKV(t *testing.T) {
	onBackends(t, func(t *testing.T, s *service) {
		deployRows(s, 100<<20)
		const denied = "TypeError: Cannot call"
		wantInBody(t, s, "/rw", `write(t, [json({ id: 1, n: [] + 2 }), json({ id: 2, n: [2] })], false, 0)`, "[1]")
		wantInBody(t, s, "/ro", `page(t, "by.n", "", "ff", false, 9)`, `{\"id\":1,\"n\":\"2\"}`)
		wantInBody(t, s, "/ro", `write(t, ['{"id":3}'], false, 0)`, denied)
		wantInBody(t, s, "/ro", `store(t, encode([1]), undefined, "{}", undefined)`, denied)
		wantInBody(t, s, "/rw", `write(described("public:ccf.gov.members.info"), ['{"id":3}'], false, 0)`, denied)
		wantInBody(t, s, "/rw", `page(described("ccf.internal.secret"), "", "", "ff", false, 9)`, denied)
		wantInBody(t, s, "/rw", `visit(described("ccf.gov.secret"), '{"rows":1,"bytes":1}', 0, 0)`, denied)
	})
}

func TestRowsRefuseMalformedInput(t *testing.T) {
	s := newService(t, Wasm2Go)
	deployRows(s, 100<<20)
	const head = `{"synod:db": 1,"version":1,"rowAt":`
	for script, want := range map[string]string{
		`write("{", [], false, 0)`:                                                      "description of the table is malformed",
		`write('{"version":1,"views":[{"id":"state"}]}', [], false, 0)`:                 "description of the table is malformed",
		`write('{"version":1,"defaults":"{1"}', [], false, 0)`:                          "description of the table is malformed",
		`write(t, 1, false, 0)`:                                                         "must be an array",
		`["", " ", "{", "[]", '{"id":{}}', 5].map((row) => write(t, [row], true, 0))`:   "[[0,0,0,0,0,0]]",
		`write('{"name":"t","version":1}', ["{}"], true, 0)`:                            "[0]",
		`store(t, "0", "1", "{}", undefined)`:                                           "hexadecimal",
		`store(t, "00", "1", '{"sums.s":["00"]}', undefined)`:                           "shares of a row are malformed",
		`store(t, "00", "1", '{"by.n":[1]}', undefined)`:                                "shares of a row are malformed",
		`raw("01", '` + head + `1,"shares":7,"row":1}'); store(t, "01", "1", "{}", 1)`:  "envelope of a stored row is malformed",
		`raw("02", '` + head + `99999999,"row":1}'); page(t, "", "02", "03", false, 1)`: "[null]",
		`[-1, 1e99, NaN].map((limit) => page(t, "", "", "ff", false, limit))`:           "[[null,null,null]]",
		`visit(t, '{"place":"x"}', 0, 0)`:                                               "description of the step is malformed",
		`[encode([1, NaN]), encode([new Int8Array(1)]), decode("0261")]`:                `[[1,0,["0261"]]]`,
		`json({ get a() { throw new RangeError("mine") } })`:                            "RangeError: mine",
	} {
		wantInBody(t, s, "/rw", script, want)
	}
}

// A script cannot catch these: its call ends.
func TestRowsEndAtTheHeapLimit(t *testing.T) {
	s := newService(t, Wasm2Go)
	deployRows(s, 4<<20)
	s.do("POST", "/rw", `store(t, "00", json("x".repeat(1e5)), json({ "by.n": Array.from({ length: 99 }, (_, i) => encode([i])) }), undefined)`)
	wantInBody(t, s, "/rw", `page(t, "by.n", "", "ff", false, 2)[0].length`, "[200005]")
	for _, script := range []string{
		`page(t, "by.n", "", "ff", false, 99)`,
		`json(Array(99).fill("x".repeat(1e5)))`,
		`encode(Array(99).fill("x".repeat(1e5)))`,
	} {
		wantInBody(t, s, "/rw", script, `"message":"`+ReasonOutOfMemory)
	}
}

func TestRowsEndAtTheTimeLimit(t *testing.T) {
	// Only a look at the clock moves it, and none of these scripts has enough steps for the engine to look.
	var seconds atomic.Int64
	s := newServiceOn(t, newEngineOn(t, Wasm2Go, Config{Now: func() time.Time { return time.Unix(seconds.Add(2), 0) }}))
	deployRows(s, 100<<20)
	wantInBody(t, s, "/rw", `json(doubled(1))`, "[0,0]")
	for _, script := range []string{
		`json(doubled(19)).length`,
		`write(t, Array(1e5).fill('{"id":1}'), true, 0)`,
		`encode(Array(1e6).fill(true)).length`,
	} {
		wantInBody(t, s, "/rw", script, `"message":"`+reasonInterrupted)
	}
}

func TestRowsCountTowardTheLimitOfWrites(t *testing.T) {
	s := newService(t, Wasm2Go)
	deployRows(s, 100<<20)
	wantInBody(t, s, "/rw", `const row = "1".repeat(1 << 22); for (let i = 0; i < 17; i++) store(t, "00", row, "{}", undefined)`, "InternalError")
}
