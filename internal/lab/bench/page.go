package bench

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
)

// WritePage puts the figures into a Markdown page. It replaces the text between the lines
// "<!-- bench NAME -->" and "<!-- /bench -->" for each section NAME that has figures, and writes
// the plots into the directory "images" beside the page. Other text stays.
func (s *Suite) WritePage(path string) error {
	page, err := os.ReadFile(path) //nolint:gosec // a file of the test
	if err != nil {
		return err
	}
	for _, part := range sections {
		figures := slices.DeleteFunc(slices.Clone(s.Figures), func(f Figure) bool { return f.Section != part.name })
		at := regexp.MustCompile(`(?s)<!-- bench ` + part.name + ` -->\r?\n(.*?)<!-- /bench -->`).FindSubmatchIndex(page)
		if len(figures) == 0 || at == nil {
			continue
		}
		text := markdown(figures)
		if p, ok := plots[part.name]; ok {
			name := "images/bench-" + part.name + ".svg"
			file := filepath.Join(filepath.Dir(path), filepath.FromSlash(name))
			if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil { //nolint:gosec // no secret
				return err
			}
			if err := os.WriteFile(file, p.svg(figures), 0o644); err != nil { //nolint:gosec // a page for all
				return err
			}
			text += fmt.Sprintf("![%s](%s)\n\n", p.title, name)
		}
		text += fmt.Sprintf("Measured on %s. %s\n\n", machine(), s.method(part.name))
		page = slices.Concat(page[:at[2]], []byte("\n"+text), page[at[3]:])
	}
	return os.WriteFile(path, page, 0o644) //nolint:gosec // a page for all
}

// method says how many runs are behind the figures of a section, and how long a timed run is.
func (s *Suite) method(section string) string {
	switch section {
	case "ccf", "durable", "ledger", "batches", "data", "release":
		return fmt.Sprintf("Medians of %d runs of %s.", rounds, s.Duration)
	case "mixed":
		return fmt.Sprintf("One run of %s for each row; beside plain Go, medians of %d runs.", s.Duration, rounds)
	case "open", "nodes", "links", "readers":
		return fmt.Sprintf("One run of %s for each row.", s.Duration)
	case "failover":
		return "Each column is a median of its own."
	default: // a number of requests, not the duration, ends most of their loads
		return "One run for each row."
	}
}

// markdown writes figures as tables. Figures share a table if they have most of their values in common.
func markdown(figures []Figure) string {
	var groups [][]Figure
	for _, f := range figures {
		i := slices.IndexFunc(groups, func(g []Figure) bool { return sameTable(g[0], f) })
		if i < 0 {
			i, groups = len(groups), append(groups, nil)
		}
		groups[i] = append(groups[i], f)
	}
	var b strings.Builder
	for _, group := range groups {
		for i, row := range cells(group) {
			fmt.Fprintf(&b, "| %s |\n", strings.Join(row, " | "))
			if i == 0 {
				fmt.Fprintf(&b, "|---%s|\n", strings.Repeat("|--:", len(row)-1))
			}
		}
		b.WriteString("\n")
	}
	return b.String()
}

func sameTable(a, b Figure) bool {
	all := maps.Clone(a.Values)
	maps.Copy(all, b.Values)
	return 2*(len(a.Values)+len(b.Values)-len(all)) > len(all)
}

// machine describes the hardware.
func machine() string {
	name := runtime.GOARCH
	info, _ := os.ReadFile("/proc/cpuinfo") // the name is only an addition
	if m := regexp.MustCompile(`model name\s*: (.+)`).FindSubmatch(info); m != nil {
		name = string(m[1])
	}
	return fmt.Sprintf("%d cores (%s)", runtime.NumCPU(), name)
}
