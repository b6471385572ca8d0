package engine

import (
	"slices"
	"testing"
)

func TestWrittenCoversEveryMark(t *testing.T) {
	const far = lineCount * lineSize
	for _, c := range []struct {
		name        string
		at, n, size uint32
		want        [][2]int
	}{
		{"in a line", 520, 4, 4096, [][2]int{{512, 1031}}},
		{"over lines", 1020, 600, 4096, [][2]int{{512, 2055}}},
		{"at the end", 4095, 1, 4096, [][2]int{{3584, 4096}}},
		{"in memory that was cut off", 8192, 1, 4096, nil},
		{"beyond the records", far + 512, 1, far + 4096, [][2]int{{512, 1031}, {far + 512, far + 1031}}},
	} {
		w := &written{}
		w.Mark(c.at, c.n)
		var got [][2]int
		collect := func(from, to int) { got = append(got, [2]int{from, to}) }
		w.Written(int(c.size), int(max(c.size, c.at+c.n)), collect)
		w.Written(far, far, collect) // nothing is left
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: %v, want %v", c.name, got, c.want)
		}
	}
}
