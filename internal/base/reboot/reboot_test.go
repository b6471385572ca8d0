package reboot

import (
	"strings"
	"testing"
)

func TestEachChoiceHasWordsAndParsesInBothSpellings(t *testing.T) {
	for _, choice := range []Choice{Keepers, SealedResume, People} {
		w := choice.Words()
		if w.Means == "" || w.Price == "" || !strings.Contains(FlagHelp, w.Name) {
			t.Errorf("got %+v, want a meaning, a price and a name that the help has", w)
		}
		for _, text := range []string{w.Name, strings.ToUpper(string(choice))} {
			got, err := Parse(text)
			if got != choice || err != nil {
				t.Errorf("%s: got %q, %v, want %s", text, got, err, choice)
			}
		}
	}
}

func TestNoChoiceMeansPeopleButAnUnknownOneDoesNot(t *testing.T) {
	if got := Choice("").Words().Value; got != People {
		t.Errorf("got %s, want People", got)
	}
	if got := Choice("Later").Words(); got.Means != "" {
		t.Errorf("got %+v, want no meaning", got)
	}
	_, err := Parse("sealed")
	if err == nil {
		t.Error("got no error for half a name")
	}
}
