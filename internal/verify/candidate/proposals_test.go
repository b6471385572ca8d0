package candidate

import "testing"

func TestProposalsWithOtherReasonsAreEqual(t *testing.T) {
	for other, want := range map[string]bool{
		`{"actions":[1]}`:                             true,
		`{"actions":[2],"reason":{"title":"a"}}`:      false,
		`{"actions":[1],"reason":{"emergency":true}}`: false,
	} {
		if got := sameActions([]byte(`{"actions":[1],"reason":{"title":"a"}}`), []byte(other)); got != want {
			t.Errorf("%s: got %t, want %t", other, got, want)
		}
	}
}
