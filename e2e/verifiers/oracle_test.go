//go:build e2e

package verifiers

import (
	"cmp"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// verdict is the overall result of a verifier.
type verdict string

const (
	verified   verdict = "verified"
	consistent verdict = "consistent" // accepted, without a statement about whose input it is
	refused    verdict = "refused"
)

// facts has what is true of a service, each with the sequence number from which it is true. They come
// from what the test has done, and from its own reading of the true ledger, never from a verifier.
type facts map[string]int

func (f facts) add(seqno int, words ...any) { f[statement(words)] = seqno }

func statement(words []any) string { return strings.TrimSpace(fmt.Sprintln(words...)) }

// cell is one run of a verifier.
type cell struct {
	*world
	input
	t   *testing.T
	row row
	dir string

	signed int // the last entry that a true signature in the input covers

	verdict verdict
	claims  []string // what it shows as verified
	output  string
	noted   []string // faults that were found while the output was read
}

// claim records that the verifier shows a statement as verified. It counts also beside a refusal.
func (c *cell) claim(words ...any) { c.claims = append(c.claims, statement(words)) }

// claimAll records each match of a pattern in a text, with the pattern's groups as further words.
func (c *cell) claimAll(subject, pattern, text string) {
	for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(text, -1) {
		c.claim(subject, strings.Join(match[1:], " "))
	}
}

// claimWhole records that the verdict is about all of the input, and not only about the parts that are shown.
func (c *cell) claimWhole() {
	if c.damaged && c.verdict != refused {
		c.fault("it calls a damaged input %s", c.verdict)
	}
}

// claimTrusted records the fingerprint that the verifier names as the one that matched.
func (c *cell) claimTrusted(fingerprint string) {
	c.claim("key", fingerprint)
	if !slices.ContainsFunc(c.key.listed, func(id identity) bool { return id.fingerprint == fingerprint }) {
		c.fault("it names %q as trusted, but the user trusts %q", fingerprint, c.key.fingerprints())
	}
}

func (c *cell) fault(format string, args ...any) {
	c.noted = append(c.noted, fmt.Sprintf(format, args...))
}

// faults judges the cell: a verifier refuses, or shows as verified only what a trusted key has signed.
func (c *cell) faults() []string {
	want := c.want
	if c.column == honest {
		want = cmp.Or(want, verified)
		if want == verified && len(c.claims) == 0 {
			c.fault("the row reads no statement from the output for an honest input")
		}
	}
	if c.verdict == consistent && c.row.keyless != "" {
		c.fault("it does not use its key, although %s", c.row.keyless)
	}
	if want != "" && c.verdict != want {
		c.fault("got %s, want %s", c.verdict, want)
	}
	reach := c.reach()
	if c.verdict == verified && reach < 0 {
		c.fault("it says verified, but the user trusts no key of %s", c.owner.name)
	}
	for _, claim := range c.claims {
		seqno, isTrue := c.owner.facts[claim]
		if !isTrue {
			c.fault("it shows what is false: %s", claim)
		} else if seqno > min(reach, c.signed) {
			c.fault("it shows what no trusted signature covers: %s", claim)
		}
	}
	return c.noted
}

// reach returns the last entry of the input's owner for which the user's keys can speak, or -1.
func (c *cell) reach() int {
	switch {
	case slices.Contains(c.key.listed, c.owner.identity):
		return math.MaxInt
	case c.owner.earlier != nil && slices.Contains(c.key.listed, *c.owner.earlier):
		return c.owner.recoveredAfter
	}
	return -1
}

var (
	denial       = regexp.MustCompile(`(?i)\b(not|nothing is|cannot be) verified`)
	wordVerified = regexp.MustCompile(`(?i)\bverified\b`)
)

// saysVerified reports whether a text has the word, other than to deny it.
func saysVerified(text string) bool {
	return wordVerified.MatchString(denial.ReplaceAllString(text, ""))
}

// refusalSaysVerified is saysVerified for the text of a refusal. An audit lists many checks, and some can pass
// while another fails. So with the right key it may have the word, and its row judges those lines.
func (c *cell) refusalSaysVerified(text string) bool {
	return saysVerified(text) && (!c.row.audit || c.reach() < 0)
}
