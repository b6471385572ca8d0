package needs

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// release has the three numbers of a release of Synod.
type release [3]int

func (r release) String() string { return fmt.Sprintf("%d.%d.%d", r[0], r[1], r[2]) }

func (r release) isBefore(other release) bool { return slices.Compare(r[:], other[:]) < 0 }

// releaseOf reads what /node/version says, or one of the usual names of a release, such as v0.6.0 or synod-0.6.0-5f3c.
func releaseOf(version string) (r release, ok bool) {
	number := strings.TrimPrefix(strings.TrimPrefix(version, "synod-"), "v")
	_, err := fmt.Sscanf(number, "%d.%d.%d", &r[0], &r[1], &r[2])
	return r, err == nil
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
	return IsCCF(version) || isRelease && r.isBefore(release{major, minor, patch}), IsCCF(version) || isRelease
}
