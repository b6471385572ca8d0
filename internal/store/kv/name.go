package kv

import (
	"fmt"
	"unicode/utf8"
)

// NameMax is the maximum length of a map's name in a write, in bytes.
const NameMax = 1 << 16

// NameError is the error for a write to a map with an invalid name.
type NameError struct {
	Name string
	Rule string // the violated rule
}

// Error returns the map and the violated rule. Its text is UTF-8 without control
// characters.
func (e *NameError) Error() string {
	return fmt.Sprintf("the map %s cannot be written to: its name %s", QuoteName(e.Name), e.Rule)
}

// CheckName returns a *NameError if a map with this name cannot be written to. Names must
// be UTF-8, because tools that read ledgers rely on it (CCF: python/src/ccf/ledger.py), and
// have at most NameMax bytes. Names that are read from a ledger are not checked: see
// DecodeDomain.
func CheckName(name string) error {
	switch {
	case len(name) > NameMax:
		return &NameError{name, fmt.Sprintf("has %d bytes; the maximum is %d", len(name), NameMax)}
	case !utf8.ValidString(name):
		return &NameError{name, "is not UTF-8 text"}
	}
	return nil
}

// quotedMax is the maximum length of a name that QuoteName shows in full, in bytes.
const quotedMax = 100

// QuoteName returns a map's name for an error or a log line: in quotes, with escapes for
// characters that cannot be printed, and shortened if it is long.
func QuoteName(name string) string {
	if len(name) <= quotedMax {
		return fmt.Sprintf("%q", name)
	}
	cut := quotedMax
	for cut > quotedMax-utf8.UTFMax && !utf8.RuneStart(name[cut]) {
		cut--
	}
	return fmt.Sprintf("%q…", name[:cut])
}
