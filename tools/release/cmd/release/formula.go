package main

import (
	"bytes"
	_ "embed"
	"fmt"
	"net/url"
	"path/filepath"
	"strings"
	"text/template"

	"synod/internal/base/sha256hex"
	"synod/tools/release/stage"
)

//go:embed synod.rb.tmpl
var formulaText string

var formula = template.Must(template.New("synod.rb").Parse(formulaText))

// checkURL returns an error for an address that the formula cannot contain.
func checkURL(address string) error {
	u, err := url.Parse(address)
	if err != nil {
		return err
	}
	if address != "" && (u.Scheme == "" || strings.ContainsAny(address, `'\ `+"\n")) {
		return fmt.Errorf("the address %q of the release is not a URL such as https://example.com/synod/0.2.0", address)
	}
	return nil
}

// writeFormula writes the formula for Homebrew, with the archives in dist for macOS and Linux.
func writeFormula(dist, address string, src source, stages []stage.Stage) error {
	type download struct{ OS, Arch, File, SHA256 string }
	var all []download
	for _, s := range stages {
		system, cpu := map[string]string{"darwin": "macos", "linux": "linux"}[s.OS], map[string]string{"amd64": "intel", "arm64": "arm"}[s.Arch]
		if system == "" || cpu == "" {
			continue
		}
		name := archiveName(s)
		digest, err := sha256hex.File(filepath.Join(dist, name))
		if err != nil {
			return err
		}
		all = append(all, download{system, cpu, name, digest})
	}
	var b bytes.Buffer
	err := formula.Execute(&b, map[string]any{"Version": src.version, "URL": strings.TrimSuffix(address, "/"), "Downloads": all})
	if err != nil {
		return err
	}
	return write(filepath.Join(dist, "synod.rb"), b.Bytes())
}
