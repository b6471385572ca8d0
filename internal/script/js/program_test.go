package js

import "testing"

func TestWorkBeforeTheSnapshotIsKeptOnlyWithoutEffects(t *testing.T) {
	onBackends(t, func(t *testing.T, s *service) {
		for work, want := range map[string]string{
			`n++`:                "1",
			`await null; n++`:    "1",
			`n++; Math.random()`: "0",
			`n++; ccf.kv.t.size`: "0",
		} {
			source := `let n = 0;
				globalThis["synod.beforeSnapshot"] = async () => { ` + work + ` };
				export const f = () => ({ body: n++ });`
			s.deploy(map[string]string{"m.js": source}, "POST /f m.js f")
			for range 2 {
				if got := s.do("POST", "/f", ""); got.Body != want {
					t.Errorf("%s: got %+v, want %s", work, got, want)
				}
			}
		}
	})
}
