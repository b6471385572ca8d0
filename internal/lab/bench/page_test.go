package bench

import (
	"encoding/xml"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func TestWritePageInsertsTablesAndPlots(t *testing.T) {
	const before, after = "# Figures\n\n<!-- bench ccf -->\n", "<!-- /bench -->\nProse.\n<!-- bench open -->\nnot measured again\n<!-- /bench -->\n"
	dir := t.TempDir()
	path := filepath.Join(dir, "page.md")
	if err := os.WriteFile(path, []byte(before+"old figures\n"+after), 0o600); err != nil {
		t.Fatal(err)
	}
	s := &Suite{section: "ccf", Duration: time.Second}
	s.figure("a & b", 64, map[string]float64{"cpu_ratio": 1.5, "p50_ms": 0.123, "ccf_cpu_us_per_request": 45, "cpu_us_per_request": 30.04, "requests_per_s": 12345.6})
	s.figure("start", 0, map[string]float64{"until_open_ms": 475.2})
	if err := s.WritePage(path); err != nil {
		t.Fatal(err)
	}
	got, _ := os.ReadFile(path)
	want := before + `
| What | connections | requests/s | CPU, µs | CCF CPU, µs | CPU ratio | p50, ms |
|---|--:|--:|--:|--:|--:|--:|
| a & b | 64 | 12,346 | 30.0 | 45 | 1.50 | 0.12 |

| What | until open, ms |
|---|--:|
| start | 475 |

![CPU time of a request, beside CCF](images/bench-ccf.svg)

Measured on ` + machine() + ". Medians of 3 runs of 1s.\n\n" + after
	if string(got) != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	image, _ := os.ReadFile(filepath.Join(dir, "images", "bench-ccf.svg"))
	var svg struct {
		Text []string `xml:"text"`
	}
	if err := xml.Unmarshal(image, &svg); err != nil || !strings.HasSuffix(strings.Join(svg.Text, "|"), "|a & b|30.0|45") {
		t.Errorf("the plot says %q, %v", svg.Text, err)
	}
}
