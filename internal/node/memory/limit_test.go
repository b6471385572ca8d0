package memory

import (
	"cmp"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"synod/internal/lab/testkit"
)

func TestTheSmallestLimitCounts(t *testing.T) {
	type files = map[string]string
	const (
		mounts, groups = "proc/self/mountinfo", "proc/self/cgroup"
		version2       = "30 24 0:26 / /cg rw shared:4 - cgroup2 cgroup2 rw\n"
		version1       = "37 36 0:33 / /cpu rw - cgroup cgroup rw,cpu\n40 36 0:36 /pod /cg rw - cgroup cgroup rw,memory\n"
		mebibytes      = 1 << 20
	)
	in2 := func(own, parent string) files {
		return files{mounts: version2, groups: "0::/a/b\n", "cg/a/b/memory.max": own, "cg/a/memory.max": parent}
	}
	in1 := func(name, text string) files {
		return files{mounts: version1, groups: "1:cpu:/\n4:memory:/pod/a\n0::/\n", name: text}
	}
	for name, c := range map[string]struct {
		files    files
		variable int64
		total    int64
		source   string
		warning  string
	}{
		"no group":            {nil, 0, 8 << 30, SourceMachine, ""},
		"no limit":            {in2("max\n", "max\n"), 0, 8 << 30, SourceMachine, ""},
		"own group":           {in2("1073741824\n", "max\n"), 0, 1 << 30, SourceGroup, ""},
		"ancestor":            {in2("1073741824\n", "536870912\n"), 0, 512 << 20, SourceGroup, ""},
		"throttled":           {files{mounts: version2, groups: "0::/\n", "cg/memory.high": "536870912\n"}, 0, 512 << 20, SourceGroup, ""},
		"version 1":           {in1("cg/a/memory.limit_in_bytes", "268435456\n"), 0, 256 << 20, SourceGroup, ""},
		"version 1, no limit": {in1("cg/a/memory.limit_in_bytes", "9223372036854771712\n"), 0, 8 << 30, SourceMachine, ""},
		"hidden ancestor":     {in1("cg/memory.stat", "rss 1\nhierarchical_memory_limit 268435456\nx 2\n"), 0, 256 << 20, SourceGroup, ""},
		"outside the mount":   {files{mounts: version2, groups: "0::/../a\n", "cg/a/memory.max": "1"}, 0, 8 << 30, SourceMachine, ""},
		"variable":            {nil, 900 * mebibytes, 1000 * mebibytes, SourceVariable, ""},
		"a launcher's":        {in2("1073741824\n", ""), (1 << 30) / 10 * 9, 1 << 30, SourceGroup, ""},
		"variable too large":  {in2("1073741824\n", ""), 1 << 30, 1 << 30, SourceGroup, ""},
		"tiny":                {in2("0\n", ""), 0, TotalMin, SourceGroup, "give it more memory"},
		"negative":            {in2("-1\n", "536870912\n"), 0, 512 << 20, SourceGroup, "memory.max has no valid size"},
		"another file":        {in2("secret\n", ""), 0, 8 << 30, SourceMachine, "memory.max has no valid size"},
		"a directory":         {in1("cg/a/memory.limit_in_bytes/x", ""), 0, 8 << 30, SourceMachine, "it is a directory"},
		"a huge machine":      {files{"proc/meminfo": "MemTotal: 18446744073709551615 kB\n"}, 0, assumed, SourceAssumed, "set GOMEMLIMIT"},
		"a silent machine":    {files{"proc/meminfo": ""}, 0, assumed, SourceAssumed, "set GOMEMLIMIT"},
	} {
		root := t.TempDir()
		for _, set := range []files{{"proc/meminfo": "MemTotal:        8388608 kB\nMemFree: 1 kB\n"}, c.files} {
			for file, text := range set {
				testkit.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(root, file)), 0o700))
				testkit.NoError(t, os.WriteFile(filepath.Join(root, file), []byte(text), 0o600))
			}
		}
		b, err := find(root, cmp.Or(c.variable, math.MaxInt64))
		if b.Total != c.total || b.Source != c.source {
			t.Errorf("%s: got %d from %s, want %d from %s", name, b.Total, b.Source, c.total, c.source)
		}
		said := fmt.Sprint(err)
		if (err == nil) != (c.warning == "") || !strings.Contains(said, c.warning) || strings.Contains(said, "secret") {
			t.Errorf("%s: got the warning %q, want %q", name, said, c.warning)
		}
	}
}
