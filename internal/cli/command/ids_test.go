package command

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

func TestMatchTakesOnlyWhatIsUnambiguous(t *testing.T) {
	candidates := []Candidate{
		{"aaaa11110000", "North"},
		{"aaaa22220000", "West"},
		{"bbbb11110000", "west"},
		{"cccc11110000", "bbbb1111"},
		{"dddd11110000", "99991111"},
		{"eeee11110000", "Cafe"},
		{"ffff11110000", "aaaa11110000"},
		{"000011110000", "m[9999]"},
	}
	const refused = "ambiguous"
	for text, want := range map[string]string{
		"north": "aaaa11110000", "AAAA1": "aaaa11110000", "m[aaaa1…]": "aaaa11110000", "aaaa1...": "aaaa11110000",
		"aaaa11110000": "aaaa11110000", "cafe": "eeee11110000",
		"aaaa": refused, "West": refused, "bbbb1111": refused,
		"99991111": "", "m[9999]": "", "ccc": "", "Nort": "", "…": "", "": "",
	} {
		got, err := Match(&cobra.Command{}, "member", text, candidates)
		if err != nil {
			got = refused
		}
		if got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

func TestFullIDNeedsNoService(t *testing.T) {
	id := strings.Repeat("ab", 32)
	for _, resolve := range []Resolver{ResolveProposal, ResolveMember, ResolveUser, ResolveNode} {
		got, err := resolve(t.Context(), nil, nil, "m["+id+"]")
		if got != id || err != nil {
			t.Errorf("got %q, %v, want %q", got, err, id)
		}
	}
}
