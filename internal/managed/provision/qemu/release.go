package qemu

import (
	"encoding/hex"
	"encoding/json"
	"fmt"

	"synod/internal/base/sha256hex"
	"synod/internal/image/launch"
	"synod/internal/image/measure"
	"synod/internal/image/pack"
	"synod/internal/managed/provision/release"
)

// AddRelease copies what QEMU needs of the image in dir into a store. An empty name stands for the version and
// a digest of image and template.
func (t Template) AddRelease(store *release.Store, name, version, dir string) (release.Release, error) {
	image, err := pack.Load(dir)
	if err != nil {
		return release.Release{}, err
	}
	files := map[string][]byte{launch.DocumentFile: []byte(t.Document)}
	for _, file := range []string{pack.KernelFile, pack.InitrdFile, pack.FirmwareFile} {
		files[file] = image.File(file)
	}
	t.CommandLine = image.CommandLine
	all, err := json.Marshal([]any{t, image.Files[pack.KernelFile], image.Files[pack.InitrdFile], image.Files[pack.FirmwareFile]})
	if err != nil {
		return release.Release{}, err
	}
	t.Digest = sha256hex.Sum(all)
	r := release.Release{Name: name, Path: pack.InitrdFile, HostData: image.NodeSHA256, Machine: &t.Machine}
	if t.Confidential {
		measurement, err := measure.SNP(files[pack.FirmwareFile], files[pack.KernelFile], files[pack.InitrdFile], t.CommandLine, t.CPUType, t.CPUs)
		if err != nil {
			return release.Release{}, fmt.Errorf("measure the image: %w", err)
		}
		r.Allow = release.Code{release.SNPMeasurement: {hex.EncodeToString(measurement[:])}, release.SNPHostData: {sha256hex.Sum([]byte(t.Document))}}
	}
	return store.AddMachine(r, version, files)
}
