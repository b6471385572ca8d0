// Package oldest decides whether a running program of Synod is too old: to work with this release, or to be safe.
//
// Programs upgrade one release at a time, so a release works with the programs of the last release,
// and of no earlier one. A program reports its own version. So the check protects an honest user
// from a skipped release, and no safety rule may rest on it.
//
// The package starts no goroutine and is safe for concurrent use.
package oldest

import (
	"fmt"
	"strings"
)

// Release is the oldest release whose running programs this release works with.
const Release = "0.6.0"

// Advice says what to do about a service whose nodes are too old.
const Advice = "upgrade the service to " + Release + " first, with the programs and the manual of " + Release +
	". Or stop all its nodes, and recover the service from their files with this release (docs/operate/upgrade.md)"

// Error is the refusal of a program that is too old.
type Error struct {
	// Program names the program for the reader, such as "the node at https://…".
	Program string
	// Version is the version that the program has reported.
	Version string
}

func (e *Error) Error() string {
	return fmt.Sprintf("%s runs %q, and this release works only with Synod %s or newer", e.Program, e.Version, Release)
}

// Hint says what to do.
func (e *Error) Hint() string { return Advice }

// Check returns an *Error if version, such as "synod-0.5.0", names a release of Synod before Release.
// Any other version passes, because CCF's nodes have their own.
func Check(program, version string) error {
	if !isBefore(version, Release) {
		return nil
	}
	return &Error{Program: program, Version: version}
}

// Fixed is the oldest release without a security advisory in SECURITY.md.
const Fixed = "0.7.0"

// AdvisoryAdvice says what to do about nodes that have an advisory.
const AdvisoryAdvice = "upgrade the nodes to " + Fixed + " or newer (docs/operate/upgrade.md), and follow the advisories in SECURITY.md"

// HasAdvisory reports whether version names a release of Synod with a known vulnerability.
func HasAdvisory(version string) bool { return isBefore(version, Fixed) }

func isBefore(version, release string) bool {
	number, ofSynod := strings.CutPrefix(version, "synod-")
	reported, isRelease := Parse(number)
	least, _ := Parse(release) // a constant
	return ofSynod && isRelease && reported.IsBefore(least)
}
