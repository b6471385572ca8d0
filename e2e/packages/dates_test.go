//go:build e2e

package packages

import "testing"

// V8 takes these for invalid. Applications of 0.3.0 have read them, and may have stored them.
func TestDatesThatTheEngineReadsRightStayValid(t *testing.T) {
	t.Parallel()
	s := start(t)
	s.mustDeploy(t, program("f.js", `export default () => [
		"1970-01-01T01:00:00+01", "1970-01-01T00:00:00,5Z", "1 Jan 1970 01:00 CET", "1 Jan 1970 03:00 EEST",
	].map(Date.parse);`))
	s.responds(t, `[0,500,0,0]`)
}
