package bench

import (
	"bytes"
	"fmt"
	"html"
	"math"
	"slices"
)

// A plot shows values of a section's figures, as a group of bars for each figure.
type plot struct {
	title       string
	values      []string // the bars of a group
	by          string   // the value that names a group; "" for the figure's own name
	connections int      // only figures with so many; 0 for all
}

var plots = map[string]plot{
	"ccf":    {"CPU time of a request, beside CCF", []string{"cpu_us_per_request", "ccf_cpu_us_per_request"}, "", 64},
	"open":   {"Latency, by the rate of writes", []string{"p50_ms", "p99_ms"}, "offered_per_s", 0},
	"keys":   {"CPU time of a write, by the number of keys", []string{"cpu_us_per_request"}, "keys", 0},
	"memory": {"CPU time of a write, by the number of transactions", []string{"cpu_us_per_request"}, "transactions", 0},
	"nodes":  {"Time until a lone write is committed, by the number of nodes", []string{"p50_ms", "p99_ms"}, "nodes", 1},
	"links":  {"Time until a lone write is committed, by the delay of the links", []string{"p50_ms", "p99_ms"}, "delay_ms", 1},
}

// svg draws the plot. Each bar has its number, so there is no axis.
func (p plot) svg(figures []Figure) []byte {
	const width, labels, bars, top, bar, gap = 720, 220, 440, 60, 16, 10
	colours := []string{"#2563eb", "#9ca3af"}
	figures = slices.DeleteFunc(slices.Clone(figures), func(f Figure) bool {
		_, has := f.Values[p.values[0]]
		return !has || p.connections != 0 && f.Connections != p.connections
	})
	most := math.SmallestNonzeroFloat64
	for _, f := range figures {
		for _, name := range p.values {
			most = max(most, f.Values[name])
		}
	}
	var b bytes.Buffer
	text := func(x, y int, attributes, content string) {
		fmt.Fprintf(&b, "<text x=\"%d\" y=\"%d\"%s>%s</text>\n", x, y, attributes, html.EscapeString(content))
	}
	box := func(x, y, w, h int, colour string) {
		fmt.Fprintf(&b, "<rect x=\"%d\" y=\"%d\" width=\"%d\" height=\"%d\" fill=\"%s\"/>\n", x, y, w, h, colour)
	}
	group := len(p.values)*bar + gap
	height := top + len(figures)*group
	fmt.Fprintf(&b, "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"%d\" height=\"%d\" font-family=\"sans-serif\" font-size=\"12\">\n", width, height)
	box(0, 0, width, height, "#fff")
	text(10, 22, ` font-size="15" font-weight="bold"`, p.title)
	for j, name := range p.values {
		box(labels+j*140, 35, 12, 12, colours[j])
		text(labels+j*140+18, 45, "", title(name))
	}
	for i, f := range figures {
		y, label := top+i*group, f.Of
		if p.by != "" {
			label = title(p.by) + ": " + number(f.Values[p.by])
		}
		text(labels-8, y+len(p.values)*bar/2+3, ` text-anchor="end"`, label)
		for j, name := range p.values {
			length := max(int(bars*f.Values[name]/most), 1)
			box(labels, y+j*bar, length, bar-2, colours[j])
			text(labels+length+5, y+j*bar+11, "", number(f.Values[name]))
		}
	}
	b.WriteString("</svg>\n")
	return b.Bytes()
}
