package command

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"synod/internal/base/hint"
)

// prefixMin is the length of the shortest prefix that stands for an ID. A shorter one would too often match by mistake.
const prefixMin = 4

var (
	bracketedID = regexp.MustCompile(`^[mnu]\[(.+)\]$`)
	fullID      = regexp.MustCompile(`^[0-9a-fA-F]{64}$`)
	hexDigits   = regexp.MustCompile(`^[0-9a-fA-F]+$`)
	// namedID is "bob (f94f404c6372)", and keyID is "(key 0aeb2cd10e9b)" or only its digits.
	namedID = regexp.MustCompile(`^"?(.+?)"? \(([0-9a-f]{12,64})\)$`)
	keyID   = regexp.MustCompile(`^\(?(?:key )?([0-9a-f]{12,64})\)?$`)
	// likeID leaves out short words such as "Cafe", which are honest names.
	likeID = regexp.MustCompile(`^[0-9a-fA-F]{8,}$`)
)

// Candidate is something that an argument can stand for.
type Candidate struct {
	ID   string
	Name string // can be empty
	Key  string // the fingerprint of a member's key, as in trust files; can be empty
}

// String returns the ID with the name.
func (c Candidate) String() string {
	if c.Name == "" {
		return c.ID
	}
	return fmt.Sprintf("%s (%q)", c.ID, c.Name)
}

// BareID removes what messages print around an ID: the brackets of m[…], and the dots after a shortened one.
func BareID(text string) string {
	bare := bracketedID.ReplaceAllString(text, "$1")
	bare = strings.TrimSuffix(strings.TrimSuffix(bare, "…"), "...")
	if bare == "" {
		return text
	}
	return bare
}

// FullID returns the bare ID, and whether it has all 64 digits. Such an ID needs no look-up.
func FullID(text string) (string, bool) {
	id := BareID(text)
	return id, fullID.MatchString(id)
}

// Match returns the ID of the one candidate that text stands for, as an ID, the start of an ID or a name.
// It returns "" if there is none, and a usage error if there are several. what is a noun, such as "member".
//
// Owners choose their names, and one could choose the start of another's ID. So a name never outranks an ID or
// another name, and a name that looks like an ID selects nobody.
func Match(c *cobra.Command, what, text string, candidates []Candidate) (string, error) {
	bare := BareID(text)
	named := namedID.FindStringSubmatch(text)
	key := keyID.FindStringSubmatch(bare)
	hasPrefix := func(x Candidate) bool {
		switch {
		case named != nil:
			return strings.EqualFold(x.Name, named[1]) && strings.HasPrefix(x.ID, named[2])
		case key != nil && strings.HasPrefix(x.Key, key[1]):
			return true
		}
		return len(bare) >= prefixMin && strings.HasPrefix(strings.ToLower(x.ID), strings.ToLower(bare))
	}
	var found []Candidate
	for _, x := range candidates {
		if x.ID == bare {
			return x.ID, nil
		}
		hasName := x.Name != "" && strings.EqualFold(x.Name, text)
		if (hasPrefix(x) || hasName) && !slices.Contains(found, x) {
			found = append(found, x)
		}
	}
	switch {
	case len(found) == 0:
		return "", nil
	case len(found) > 1:
		return "", ambiguous(c, what, text, found)
	case !hasPrefix(found[0]) && (bare != text || named != nil || key != nil || likeID.MatchString(text)):
		return "", nil
	}
	return found[0].ID, nil
}

func ambiguous(c *cobra.Command, what, text string, found []Candidate) error {
	const shownMax = 20
	lines := make([]string, len(found))
	for i, x := range found {
		lines[i] = x.String()
	}
	slices.Sort(lines)
	if len(lines) > shownMax {
		lines = append(lines[:shownMax], "…")
	}
	err := Usagef(c, "%q is ambiguous. It matches %s:\n  %s", text, Counted(len(found), what), strings.Join(lines, "\n  "))
	return hint.Add(err, "pass the ID of the one that you mean")
}
