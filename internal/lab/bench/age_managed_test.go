package bench

import (
	"encoding/json"
	"testing"
)

func TestEarlierStateOfATableMayBeForgotten(t *testing.T) {
	for response, want := range map[string]bool{
		`{"at":"2.5000000","rows":[{}]}`:                 true,
		`{"at":"2.7228151","rows":[{}],"since":7228151}`: true,
		`{"at":"2.7228151","rows":[{}]}`:                 false,
		`{"at":"2.4000000","rows":[{}],"since":4000000}`: false,
		`{"at":"2.5000000","rows":[]}`:                   false,
	} {
		var page tablePage
		err := json.Unmarshal([]byte(response), &page)
		if err != nil {
			t.Fatal(err)
		}
		got := page.shows(5_000_000)
		if got != want {
			t.Errorf("%s: got %v, want %v", response, got, want)
		}
	}
}
