package hint

import (
	"errors"
	"fmt"
	"io/fs"
	"testing"
)

func TestHintSurvivesWrappingAndLeavesTheErrorUnchanged(t *testing.T) {
	inner := Add(fmt.Errorf("open key: %w", fs.ErrNotExist), "make one")
	for _, tt := range []struct {
		err  error
		want string
	}{
		{nil, ""},
		{fs.ErrNotExist, ""},
		{Add(nil, "never shown"), ""},
		{inner, "make one"},
		{fmt.Errorf("start: %w", inner), "make one"},
		{errors.Join(fs.ErrClosed, inner), "make one"},
		{Add(inner, "look here first"), "look here first"},
	} {
		if got := Of(tt.err); got != tt.want {
			t.Errorf("%v: hint %q, want %q", tt.err, got, tt.want)
		}
	}
	if Add(nil, "never shown") != nil || !errors.Is(inner, fs.ErrNotExist) || inner.Error() != "open key: file does not exist" {
		t.Errorf("%v: the error itself has changed", inner)
	}
}
