package bench

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"
)

// units has the ends of the values' names, and what a column's title says for each.
var units = []struct{ suffix, title string }{
	{"_us_per_request", ", µs"},
	{"_mb_per_s", ", MB/s"},
	{"_per_s", "/s"},
	{"_ms", ", ms"},
	{"_us", ", µs"},
	{"_mb", ", MB"},
	{"_bytes", ", bytes"},
	{"_percent", ", %"},
}

// unitless returns the name of a value without its unit.
func unitless(name string) string {
	bare, _ := splitUnit(name)
	return bare
}

func splitUnit(name string) (bare, unit string) {
	for _, u := range units {
		if bare, ok := strings.CutSuffix(name, u.suffix); ok {
			return bare, u.title
		}
	}
	return name, ""
}

var spelling = strings.NewReplacer("_", " ", "cpu", "CPU", "ccf", "CCF", "plain_go", "plain Go", "resident", "memory", "backup", "follower")

// title returns the title of a value's column.
func title(name string) string {
	bare, unit := splitUnit(name)
	return spelling.Replace(bare) + unit
}

// firstColumns has the order of the usual values: first what was varied, then the results. A peer's
// value and the ratio follow ours.
var firstColumns = []string{"nodes", "readers", "delay", "keys", "rows", "transactions", "offered", "requests", "cpu", "backup_cpu", "reader_cpu", "p50", "p99", "resident"}

func columnOrder(a, b string) int {
	place := func(name string) int {
		bare := unitless(name)
		for i, first := range firstColumns {
			if j := slices.Index([]string{first, "ccf_" + first, "plain_go_" + first, "baseline_" + first, first + "_ratio"}, bare); j >= 0 {
				return 5*i + j
			}
		}
		return math.MaxInt
	}
	return cmp.Or(cmp.Compare(place(a), place(b)), cmp.Compare(a, b))
}

// number writes a value with three digits that count, or with all before the point.
func number(v float64) string {
	decimals := 0
	for limit := 100.0; math.Abs(v) < limit && decimals < 2 && v != math.Trunc(v); limit /= 10 {
		decimals++
	}
	text := strconv.FormatFloat(v, 'f', decimals, 64)
	if decimals == 0 && math.Abs(v) >= 10_000 {
		for at := len(text) - 3; at > strings.Count(text, "-"); at -= 3 {
			text = text[:at] + "," + text[at:]
		}
	}
	return text
}

// cells lays out figures as a table. The first row has the titles.
func cells(figures []Figure) [][]string {
	names := map[string]float64{}
	for _, f := range figures {
		maps.Copy(names, f.Values)
	}
	columns := slices.SortedFunc(maps.Keys(names), columnOrder)
	loads := slices.ContainsFunc(figures, func(f Figure) bool { return f.Connections > 0 })
	rows := [][]string{{"What"}}
	if loads {
		rows[0] = append(rows[0], "connections")
	}
	for _, name := range columns {
		rows[0] = append(rows[0], title(name))
	}
	for _, f := range figures {
		row := []string{f.Of}
		if loads {
			row = append(row, strconv.Itoa(f.Connections))
		}
		for _, name := range columns {
			text := "–"
			if v, ok := f.Values[name]; ok {
				text = number(v)
			}
			row = append(row, text)
		}
		rows = append(rows, row)
	}
	return rows
}

// table returns a function that prints the figures from now on as a table.
func (s *Suite) table() (show func()) {
	from := len(s.Figures)
	return func() {
		if len(s.Figures) == from {
			return
		}
		t := tabwriter.NewWriter(s.Out, 2, 0, 2, ' ', tabwriter.AlignRight)
		for _, row := range cells(s.Figures[from:]) {
			fmt.Fprintln(t, strings.Join(row, "\t")+"\t")
		}
		_ = t.Flush() // as for all lines: the figures are kept
	}
}
