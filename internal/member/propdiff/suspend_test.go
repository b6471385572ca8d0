package propdiff

import (
	"strings"
	"testing"
)

func TestTitleSaysWhatARejectionLetsIn(t *testing.T) {
	const actions = `{"actions":[{"name":"remove_user","args":{"user_id":"ab"}}]`
	for body, want := range map[string]bool{actions + `,"suspend":true}`: true, actions + `}`: false} {
		got := Described{}.Title([]byte(body), nil)
		if strings.Contains(got, "a rejection lets these users in") != want {
			t.Errorf("%s: got %q", body, got)
		}
	}
}
