//go:build linux && !nonodes

package labcmd

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"synod/internal/cli/command"
	"synod/internal/lab/bench"
)

// NewBench makes the command synod bench.
func NewBench(env *command.Env) *cobra.Command {
	names, about := bench.Sections()
	long := `Starts services of one to nine nodes from the binaries of make build, loads
them over mTLS, and prints throughput, latency, CPU time for
each request and commit latency; with -o json, the figures
alone, the tables going to standard error. Clients and nodes share the machine,
so compare CPU time, not requests per second. If etcd-bench, immudb-bench
and plain-bench, which tools/bench makes, are among the binaries, etcd, immudb and
a plain Go service run beside. Sections for --only:
`
	for i, name := range names {
		long += fmt.Sprintf("\n  %-10s %s", name, about[i])
	}
	c := &cobra.Command{
		Use:     "bench",
		Short:   "Measure services on this machine",
		Long:    long,
		Example: "  synod bench --duration 3s\n  synod bench --only three,durable\n  synod bench --only memory --transactions 10000000\n  synod bench --only ledger,age --age ledger=1000000\n  synod bench --only ccf --ccf-bin CCF/build\n  synod bench --only open --rate 1000,10000",
		Args:    command.Args(cobra.NoArgs),
	}
	p := command.NewPrinter(env, c)
	f := c.Flags()
	bin := f.String("bin", "", "directory of the binaries logging, synod-node and synod-ledger (default: where this binary is)")
	duration := f.Duration("duration", 3*time.Second, "duration of each load, 100ms to 10m")
	only := f.StringSlice("only", nil, "sections to run, separated by commas (default: all)")
	transactions := f.Int("transactions", bench.DefaultTransactions, "number of transactions in the sections memory and age, 1000 to 100000000")
	age := f.StringSlice("age", nil, "services of the section age, each KIND=WRITES, separated by commas; kinds: "+strings.Join(bench.AgeKinds, ", ")+" (default: all, up to --transactions)")
	valueBytes := f.Int("value-bytes", bench.DefaultValueBytes, "size of a value in the section age, 1 to 4096")
	linkRate := f.Int("link-rate", 0, "Mbit/s that all connections share while the section age heals, upgrades and restores a second time; needs a network namespace of its own")
	keys := f.Int("keys", bench.DefaultKeys, "number of keys in the section keys, 1000 to 100000000; the sections reboot, data and reindex take at most 1000000")
	rates := f.IntSlice("rate", nil, "requests a second in the section open, 1 to 1000000, separated by commas (default: 10 to 110 % of what the node can do)")
	releaseBin := f.String("release-bin", "", "directory with synod-node and logging of an earlier release, for the sections that compare with it")
	ccfBin := f.String("ccf-bin", "", "build directory of CCF 7, with js_generic and samples/apps/logging/logging, for the sections ccf and age")
	page := f.String("page", "", "Markdown file whose marked parts get the figures and plots, such as docs/internals/benchmarks.md")
	c.RunE = func(cmd *cobra.Command, _ []string) (err error) {
		if *duration < 100*time.Millisecond || *duration > 10*time.Minute {
			return command.Usagef(cmd, "--duration %s: want 100ms to 10m", *duration)
		}
		for name, n := range map[string]int{"transactions": *transactions, "keys": *keys} {
			if n < 1000 || n > 100_000_000 {
				return command.Usagef(cmd, "--%s %d: want 1000 to 100000000", name, n)
			}
		}
		for _, rate := range *rates {
			if rate < 1 || rate > 1_000_000 {
				return command.Usagef(cmd, "--rate %d: want 1 to 1000000", rate)
			}
		}
		if *valueBytes < 1 || *valueBytes > 4096 {
			return command.Usagef(cmd, "--value-bytes %d: want 1 to 4096", *valueBytes)
		}
		cases, err := ageCases(*age, *ccfBin)
		if err != nil {
			return command.Usagef(cmd, "--age %s", err)
		}
		if err := bench.CheckThrottle(*linkRate); err != nil {
			return command.Usagef(cmd, "--link-rate %d: %s", *linkRate, err)
		}
		if err := bench.CheckCCF(*ccfBin, *only); err != nil {
			return command.Usagef(cmd, "--ccf-bin %s: %s", *ccfBin, err)
		}
		if _, err := os.Stat(*page); *page != "" && err != nil {
			return command.Usagef(cmd, "--page: %s", err)
		}
		for _, name := range *only {
			if !slices.Contains(names, name) {
				return command.Usagef(cmd, "--only %s: want one or more of %s", name, strings.Join(names, ", "))
			}
		}
		if *bin == "" {
			executable, err := os.Executable()
			if err != nil {
				return fmt.Errorf("find the binaries: %w", err)
			}
			*bin = filepath.Dir(executable)
		}
		scratch, err := os.MkdirTemp("", "synod-bench")
		if err != nil {
			return err
		}
		defer func() { err = errors.Join(err, os.RemoveAll(scratch)) }()
		s := &bench.Suite{
			Out: env.Stdout, Bin: *bin, Duration: *duration, Scratch: scratch, Only: *only,
			Transactions: *transactions, Age: cases, ValueBytes: *valueBytes, LinkRate: *linkRate, Keys: *keys, Rates: *rates, CCFBin: *ccfBin, ReleaseBin: *releaseBin,
		}
		if p.WantsJSON() {
			s.Out = env.Stderr
		}
		if err = s.Run(cmd.Context()); err == nil && *page != "" {
			err = s.WritePage(*page)
		}
		if err != nil || !p.WantsJSON() {
			return err
		}
		return p.JSON(benchResult{duration.Seconds(), s.Figures})
	}
	return c
}

// ageCases reads the values of --age.
func ageCases(values []string, ccfBin string) (cases []bench.AgeCase, err error) {
	for _, value := range values {
		kind, number, _ := strings.Cut(value, "=")
		writes, err := strconv.Atoi(number)
		if err != nil || writes < 1000 || writes > 100_000_000 || !slices.Contains(bench.AgeKinds, kind) {
			return nil, fmt.Errorf("%s: want KIND=WRITES, with one of %s, and 1000 to 100000000 writes", value, strings.Join(bench.AgeKinds, ", "))
		}
		if kind == "ccf" && ccfBin == "" {
			return nil, fmt.Errorf("%s: name a build of CCF with --ccf-bin", value)
		}
		cases = append(cases, bench.AgeCase{Kind: kind, Writes: writes})
	}
	return cases, nil
}

// benchResult is the JSON of synod bench.
type benchResult struct {
	Seconds float64        `json:"load_seconds"` // how long each load ran
	Figures []bench.Figure `json:"figures"`
}
