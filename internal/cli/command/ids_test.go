package command

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

func TestMatchTakesOnlyWhatIsUnambiguous(t *testing.T) {
	candidates := []Candidate{
		{ID: "aaaa11110000", Name: "North", Key: "0aeb2cd10e9b77"},
		{ID: "111111110000", Name: "Gone (999911110000)"},
		{ID: "222211110000", Name: "key 999911110000"},
		{ID: "aaaa22220000", Name: "West"},
		{ID: "bbbb11110000", Name: "west"},
		{ID: "cccc11110000", Name: "bbbb1111"},
		{ID: "dddd11110000", Name: "99991111"},
		{ID: "eeee11110000", Name: "Cafe"},
		{ID: "ffff11110000", Name: "aaaa11110000"},
		{ID: "000011110000", Name: "m[9999]"},
	}
	const refused = "ambiguous"
	for text, want := range map[string]string{
		"north": "aaaa11110000", "AAAA1": "aaaa11110000", "m[aaaa1…]": "aaaa11110000", "aaaa1...": "aaaa11110000",
		"aaaa11110000": "aaaa11110000", "cafe": "eeee11110000",
		"West (aaaa22220000)": "aaaa22220000", "North (aaaa22220000)": "", "Gone (999911110000)": "",
		"0aeb2cd10e9b": "aaaa11110000", "(key 0aeb2cd10e9b)": "aaaa11110000", "key 999911110000": "",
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
