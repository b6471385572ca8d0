package memo

import (
	"errors"
	"testing"
)

func TestCache(t *testing.T) {
	large := string(make([]byte, sizeMax))
	var c Cache[int]
	for i, step := range []struct {
		input string
		err   error
		want  int // the step that has computed the result
	}{
		{"a", nil, 0},
		{"b", errors.ErrUnsupported, 1},
		{"b", nil, 2},
		{"a", nil, 0},
		{large + "x", nil, 4},
		{large + "x", nil, 5},
		{"b", nil, 2},
		{large, nil, 7},
		{large, nil, 7},
		{"a", nil, 9},
	} {
		got, err := c.Get([]byte(step.input), func() (int, error) { return i, step.err })
		if got != step.want || !errors.Is(err, step.err) {
			t.Errorf("step %d: got %d and %v, want %d and %v", i, got, err, step.want, step.err)
		}
	}
}
