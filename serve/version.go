package serve

import (
	"encoding/hex"
	"reflect"
	"runtime/debug"
	"strings"
)

// Version is the version that a node reports in /node/version and --version. Nothing
// else names the release: tools/release reads it here.
const Version = "synod-0.7.0"

// source is the commit's hash and its time in seconds since 1970. Git fills it in when it
// makes an archive (.gitattributes: export-subst), and so does tools/release.
var source = "$Format:%H %ct$"

// Commit returns the hash of the commit from which Synod was built, followed by "+dirty" if
// files had changed since. It returns "" if the build does not know: in binaries of other
// modules, and without Git.
func Commit() string {
	info, _ := debug.ReadBuildInfo()
	return commitOf(source, info)
}

func commitOf(source string, info *debug.BuildInfo) string {
	if hash, _, _ := strings.Cut(source, " "); isHash(hash) {
		return hash
	}
	// Another module's binary records the commit of its own repository.
	if info == nil || info.Main.Path+"/serve" != reflect.TypeFor[options]().PkgPath() {
		return ""
	}
	var commit, suffix string
	for _, s := range info.Settings {
		switch {
		case s.Key == "vcs.revision":
			commit = s.Value
		case s.Key == "vcs.modified" && s.Value == "true":
			suffix = "+dirty"
		}
	}
	if commit == "" {
		return ""
	}
	return commit + suffix
}

func isHash(s string) bool {
	b, err := hex.DecodeString(s)
	return err == nil && len(b) >= 20
}
