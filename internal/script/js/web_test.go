package js

import (
	"slices"
	"strings"
	"testing"
)

func TestImportDuringARequestLoadsThePresentModule(t *testing.T) {
	onBackends(t, func(t *testing.T, s *service) {
		main := `export const f = async () => ({ body: (await import("./lazy.js")).v });
			export const g = () => import("./gone.js").catch((e) => ({ body: e.message }));`
		for _, v := range []string{"one", "two"} {
			s.deploy(map[string]string{"a/m.js": main, "a/lazy.js": `export const v = "` + v + `"`}, "POST /f a/m.js f", "POST /g a/m.js g")
			if got := s.do("POST", "/f", ""); got.Body != v {
				t.Errorf("got %+v, want %s", got, v)
			}
		}
		if got := s.do("POST", "/g", ""); got.Body != "could not load module '/a/gone.js'" {
			t.Errorf("a missing module: got %+v", got)
		}
	})
}

func TestBodyThatIsNotJSONIs400UnlessTheHandlerSaysOtherwise(t *testing.T) {
	onBackends(t, func(t *testing.T, s *service) {
		for source, want := range map[string]int{
			`(r) => ({ body: r.body.json() })`:                                         400,
			`async (r) => { await 0; r.body.json() }`:                                  400,
			`(r) => { try { r.body.json() } catch { return { statusCode: 422 } } }`:    422,
			`(r) => { try { r.body.json() } catch { throw new SyntaxError("own") } }`:  500,
			`(r) => { try { r.body.json() } catch { JSON.parse("a stored secret") } }`: 500,
		} {
			s.deploy(map[string]string{"m.js": "export const f = " + source}, "POST /f m.js f")
			if got := s.do("POST", "/f", `{"a":`); got.Status != want || got.Applies {
				t.Errorf("%s: got %+v, want %d", source, got, want)
			}
		}
	})
}

func TestCookiesStaySeparateHeaders(t *testing.T) {
	onBackends(t, func(t *testing.T, s *service) {
		s.deploy(map[string]string{"m.js": `export const f = () => ({ headers: { "Set-Cookie": ["a=1, 2", "b=3"], other: ["a", "b"] } })`}, "POST /f m.js f")
		var got []string
		for _, f := range s.do("POST", "/f", "").Header {
			got = append(got, f.Name+": "+f.Value)
		}
		if want := []string{"set-cookie: a=1, 2", "set-cookie: b=3", "other: a,b"}; !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}

func TestLogHasBigIntsAndThePlaceOfAnExceptionDuringTheLoad(t *testing.T) {
	onBackends(t, func(t *testing.T, s *service) {
		s.deploy(map[string]string{
			"m.js":   `export function f() { console.log(1n, { a: [2n] }); return {} }`,
			"bad.js": "export function f() {}\nthrow new RangeError('private')",
		}, "POST /f m.js f", "POST /bad bad.js f")
		s.do("POST", "/f", "")
		s.do("POST", "/bad", "")
		log := strings.Join(s.log.lines(), "\n")
		if !strings.Contains(log, `1 {\"a\":[\"2n\"]}`) || !strings.Contains(log, "RangeError at bad.js:2") || strings.Contains(log, "private") {
			t.Errorf("the log has\n%s", log)
		}
	})
}
