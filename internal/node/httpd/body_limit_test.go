package httpd

import "testing"

func TestApplicationRaisesOnlyTheDefaultLimitOfItsOwnPaths(t *testing.T) {
	usual, configured := Interface{MaxBody: DefaultBodyMax, MaxAppBody: 5 << 20}, Interface{MaxBody: 100, MaxAppBody: 5 << 20}
	for path, want := range map[string]int64{"/app/a": 5 << 20, "/a": 5 << 20, "/gov/a": DefaultBodyMax, "/node/join": DefaultBodyMax} {
		if usual.bodyMax(path) != want || configured.bodyMax(path) != 100 {
			t.Errorf("%s: %d and %d", path, usual.bodyMax(path), configured.bodyMax(path))
		}
	}
}
