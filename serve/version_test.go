package serve

import (
	"runtime/debug"
	"strings"
	"testing"
)

func TestCommitComesFromLinkerOrBuildInfo(t *testing.T) {
	linked, built := strings.Repeat("a1", 20), strings.Repeat("b2", 20)
	info := func(module string, settings ...debug.BuildSetting) *debug.BuildInfo {
		return &debug.BuildInfo{Main: debug.Module{Path: module}, Settings: settings}
	}
	revision := debug.BuildSetting{Key: "vcs.revision", Value: built}
	for name, c := range map[string]struct {
		source string
		info   *debug.BuildInfo
		want   string
	}{
		"release or archive":           {linked + " 1798000000", info("synod", revision), linked},
		"archive of a SHA-256 clone":   {strings.Repeat("c3", 32) + " 1798000000", nil, strings.Repeat("c3", 32)},
		"clone":                        {"$Format:%H %ct$", info("synod", revision, debug.BuildSetting{Key: "vcs.modified", Value: "false"}), built},
		"changed clone":                {"$Format:%H %ct$", info("synod", revision, debug.BuildSetting{Key: "vcs.modified", Value: "true"}), built + "+dirty"},
		"program of another module":    {"$Format:%H %ct$", info("bank", revision), ""},
		"clone without version stamps": {"$Format:%H %ct$", info("synod"), ""},
		"no build information":         {"$Format:%H %ct$", nil, ""},
	} {
		if got := commitOf(c.source, c.info); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
