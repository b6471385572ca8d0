package synod

import (
	"errors"
	"fmt"
	"net/http"
	"testing"
)

func TestHasStatus(t *testing.T) {
	missing := Errorf(http.StatusNotFound, CodeResourceNotFound, "no such key")
	for _, c := range []struct {
		name string
		err  error
		want bool
	}{
		{"the error itself", missing, true},
		{"wrapped", fmt.Errorf("read: %w", missing), true},
		{"only the cause of another refusal", Errorf(http.StatusInternalServerError, CodeInternalError, "read: %v", missing), false},
		{"no refusal", errors.New("404"), false},
		{"no error", nil, false},
	} {
		got := HasStatus(c.err, http.StatusNotFound)
		if got != c.want {
			t.Errorf("%s: got %v", c.name, got)
		}
	}
}
