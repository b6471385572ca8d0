package needs

import (
	"regexp"
	"strings"

	"synod/internal/base/oldest"
)

type release = oldest.Number

// releaseOf reads what /node/version says, or one of the usual names of a release, such as v0.6.0 or synod-0.6.0-5f3c.
func releaseOf(version string) (r release, ok bool) {
	return oldest.Parse(strings.TrimPrefix(strings.TrimPrefix(version, "synod-"), "v"))
}

var ofCCF = regexp.MustCompile(`^ccf-\d`)

// IsCCF reports whether a version is that of a node of CCF.
func IsCCF(version string) bool { return ofCCF.MatchString(version) }

// Known reports whether a version is that of a node of CCF or of Synod. An operator can give a release any name,
// so a name such as 2.0.0 does not show that a node meets a need.
func Known(version string) bool {
	_, isRelease := releaseOf(version)
	return IsCCF(version) || isRelease && strings.HasPrefix(version, "synod-")
}

// IsBefore reports whether a version, or the name of a release, is CCF's or older than a release of Synod.
// isKnown is false if it has no number.
func IsBefore(version string, major, minor, patch int) (isBefore, isKnown bool) {
	r, isRelease := releaseOf(version)
	return IsCCF(version) || isRelease && r.IsBefore(release{major, minor, patch}), IsCCF(version) || isRelease
}
