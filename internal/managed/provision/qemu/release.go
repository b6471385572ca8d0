package qemu

import (
	"encoding/hex"
	"encoding/json"
	"fmt"
	"path/filepath"

	"synod/internal/base/sha256hex"
	"synod/internal/image/launch"
	"synod/internal/image/measure"
	"synod/internal/image/pack"
	"synod/internal/managed/provision/release"
)

// AddRelease copies what QEMU needs of the image in dir into a store. An empty name stands for the version and
// a digest of images and template. ledgerDir has the image of synod-ledger, or is "".
func (t Template) AddRelease(store *release.Store, name, version, dir, ledgerDir string) (release.Release, error) {
	r, files, err := t.load(dir)
	if err != nil {
		return release.Release{}, err
	}
	r.Name = name
	if ledgerDir != "" {
		ledger, more, err := t.load(ledgerDir)
		if err != nil {
			return release.Release{}, err
		}
		r.Ledger = &ledger
		for file, content := range more {
			files[filepath.Join(release.LedgerDir, file)] = content
		}
	}
	return store.AddMachine(r, version, files)
}

// load returns the code of an image, and the files that QEMU needs.
func (t Template) load(dir string) (release.Release, map[string][]byte, error) {
	image, err := pack.Load(dir)
	if err != nil {
		return release.Release{}, nil, err
	}
	files := map[string][]byte{launch.DocumentFile: []byte(t.Document)}
	for _, file := range []string{pack.KernelFile, pack.InitrdFile, pack.FirmwareFile} {
		files[file] = image.File(file)
	}
	t.CommandLine = image.CommandLine
	all, err := json.Marshal([]any{t, image.Files[pack.KernelFile], image.Files[pack.InitrdFile], image.Files[pack.FirmwareFile]})
	if err != nil {
		return release.Release{}, nil, err
	}
	t.Digest = sha256hex.Sum(all)
	r := release.Release{Path: pack.InitrdFile, HostData: image.NodeSHA256, Machine: &t.Machine}
	if t.Confidential {
		measurement, err := measure.SNP(files[pack.FirmwareFile], files[pack.KernelFile], files[pack.InitrdFile], t.CommandLine, t.CPUType, t.CPUs)
		if err != nil {
			return release.Release{}, nil, fmt.Errorf("measure the image: %w", err)
		}
		r.Allow = release.Code{release.SNPMeasurement: {hex.EncodeToString(measurement[:])}, release.SNPHostData: {sha256hex.Sum([]byte(t.Document))}}
	}
	return r, files, nil
}
