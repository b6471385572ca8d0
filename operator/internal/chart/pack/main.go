// Command pack writes the Helm chart and the plain manifests of a release, or of `make images`.
package main

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"time"

	"synod/internal/base/sha256hex"
	"synod/operator/internal/chart"
)

func main() {
	dir := flag.String("chart", "chart", "`directory` of the chart")
	out := flag.String("out", "", "`directory` for the files")
	version := flag.String("version", "dev", "`version` of the release, and tag of its images")
	registry := flag.String("registry", "localhost", "`path` of the images, such as registry.example.com/synod")
	at := flag.Int64("time", 0, "`time` of the files in the chart, in seconds since 1970")
	nodes, ledgers := digestsFlag("node"), digestsFlag("ledger")
	flag.Parse()
	slog.SetLogLoggerLevel(slog.LevelWarn) // Helm logs each link in the directory
	if err := run(*dir, *out, *version, *registry, time.Unix(*at, 0).UTC(), nodes, ledgers); err != nil {
		fmt.Fprintln(os.Stderr, "pack:", err)
		os.Exit(1)
	}
}

// digestsFlag adds the flag for the binary synod-NAME. The result gets its SHA-256 by architecture.
func digestsFlag(name string) map[string]string {
	digests := map[string]string{}
	flag.Func(name, "`ARCHITECTURE=FILE`: the binary synod-"+name+"; once for each architecture", func(arg string) (err error) {
		architecture, file, _ := strings.Cut(arg, "=")
		digests[architecture], err = sha256hex.File(file)
		return err
	})
	return digests
}

func run(dir, out, version, registry string, at time.Time, nodes, ledgers map[string]string) error {
	c, err := chart.Read(dir)
	if err != nil {
		return err
	}
	c = c.Release(version, nodes).WithLedger(ledgers).WithRegistry(registry).WithValuesID()
	var packed bytes.Buffer
	if err := c.Pack(&packed, at); err != nil {
		return err
	}
	kept, workloads, err := c.Manifests()
	if err != nil {
		return err
	}
	if err := os.MkdirAll(out, 0o755); err != nil { //nolint:gosec // no secret
		return err
	}
	name := filepath.Join(out, "synod-"+version)
	return errors.Join(
		os.WriteFile(name+"-chart.tgz", packed.Bytes(), 0o644), //nolint:gosec // no secret
		os.WriteFile(name+"-resources.yaml", kept, 0o644),      //nolint:gosec // no secret
		os.WriteFile(name+"-operator.yaml", workloads, 0o644),  //nolint:gosec // a public manifest
	)
}
