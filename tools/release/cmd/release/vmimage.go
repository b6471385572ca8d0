package main

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"strings"

	"synod/internal/image/measure"
	"synod/internal/image/pack"
	"synod/tools/release/stage"
)

// imageParts says where kernel, firmware and stub are, and whether they may differ from the pinned ones.
type imageParts struct {
	dir string
	own bool
}

// recipeDir has the script, the pins, the configuration and the patches that make the parts.
const recipeDir = "tools/image"

// licensesDir has the licences of the parts, both among them and in the image's archive.
const licensesDir = "share/doc/licenses"

// partsByName has the file and the licence for each name in the recipe's list of packages.
var partsByName = map[string]struct{ file, license string }{
	"linux": {pack.KernelFile, "GPL-2.0-only"},
	"ovmf":  {pack.FirmwareFile, "BSD-2-Clause-Patent AND Apache-2.0"},
	"stub":  {pack.StubFile, "LGPL-2.1-or-later"},
}

// packVMImage writes the archive with the measured image of a stage's node.
func (b *builder) packVMImage(ctx context.Context, dist string, s stage.Stage) error {
	directory := "synod-" + s.Version + "-vm-image"
	programs := s
	programs.Dir += "-init"
	if err := b.compile(ctx, programs, ".", "./cmd/synod-init"); err != nil {
		return err
	}
	bin := filepath.Join(programs.Dir, "bin")
	o := pack.Options{
		Parts: b.parts.dir, OwnParts: b.parts.own, Out: s.Dir + "-vm-image",
		Node: filepath.Join(bin, "synod-node"), Init: filepath.Join(bin, pack.InitFile),
	}
	if err := os.Link(filepath.Join(s.Dir, "bin", "synod-node"), o.Node); err != nil {
		return err
	}
	parts, err := buildVMImage(o, recipeDir, directory+"/")
	if err != nil {
		return err
	}
	b.binaries = append(b.binaries, parts...)
	if err := b.license(ctx, programs, directory+"/"+pack.InitrdFile+"/"); err != nil {
		return err
	}
	if err := os.CopyFS(filepath.Join(o.Out, "share"), os.DirFS(filepath.Join(programs.Dir, "share"))); err != nil {
		return err
	}
	s.Dir = o.Out
	return archive(s, directory, dist)
}

// buildVMImage makes an image directory with its values, its policy, and the recipe and licences of its parts.
// It also returns the parts for the bill of materials, with prefix before their names.
func buildVMImage(o pack.Options, recipe, prefix string) ([]binary, error) {
	if _, err := pack.Build(o); err != nil {
		return nil, err
	}
	image, err := pack.Load(o.Out)
	if err != nil {
		return nil, err
	}
	values, err := image.Measure(image.Document(), measure.CPUTypes(), pack.CPUCounts())
	if err != nil {
		return nil, err
	}
	listed, err := json.MarshalIndent(values, "", "  ")
	if err != nil {
		return nil, err
	}
	policy, err := values.Policy().Encode()
	if err != nil {
		return nil, err
	}
	parts, notice, err := describeParts(image.Manifest, recipe, prefix)
	if err != nil {
		return nil, err
	}
	if err := os.CopyFS(image.Path(licensesDir), os.DirFS(filepath.Join(o.Parts, licensesDir))); err != nil {
		return nil, fmt.Errorf("copy %s of the parts in %s, which make image-parts writes when it builds them: %w", licensesDir, o.Parts, err)
	}
	return parts, errors.Join(
		write(image.Path("measurements.json"), append(listed, '\n')),
		write(image.Path("policy.json"), policy),
		write(image.Path("share/doc/PARTS.txt"), []byte(notice)),
		os.CopyFS(image.Path("share/source"), os.DirFS(recipe)),
	)
}

// describeParts returns the parts with the packages that they come from, and a text that says so.
func describeParts(manifest pack.Manifest, recipe, prefix string) (parts []binary, notice string, err error) {
	list, err := os.ReadFile(filepath.Join(recipe, "packages")) //nolint:gosec // a file of the source
	if err != nil {
		return nil, "", err
	}
	notice = `Kernel, firmware and stub come from these packages of Debian. Debian's archive, and its
snapshot archive, have them with their sources. Their notices and licences are in
share/doc/licenses. The kernel's complete source is its package with the patches, the
configuration and the script in share/source. The firmware is changed by trim-firmware there.
`
	for line := range strings.Lines(string(list)) {
		fields := strings.Fields(line)
		if len(fields) == 0 || strings.HasPrefix(line, "#") {
			continue
		}
		part, known := partsByName[fields[0]]
		name := strings.Split(path.Base(fields[len(fields)-1]), "_") // package, version, architecture
		if !known || len(fields) != 3 || len(name) != 3 {
			return nil, "", fmt.Errorf("%s/packages has the line %q: want a name of partsByName, a SHA-256 and a package", recipe, line)
		}
		hash, err := hex.DecodeString(fields[1])
		if err != nil {
			return nil, "", fmt.Errorf("%s/packages: %w", recipe, err)
		}
		parts = append(parts, binary{name: prefix + part.file, sha256: manifest.Files[part.file], materials: []material{{
			purl: "pkg:deb/debian/" + name[0] + "@" + url.QueryEscape(name[1]), name: name[0], version: name[1], hash: hash, license: part.license,
		}}})
		notice += fmt.Sprintf("\n%s\n  licence: %s\n  package: %s\n  SHA-256: %s\n", part.file, part.license, fields[2], fields[1])
	}
	return parts, notice, nil
}
