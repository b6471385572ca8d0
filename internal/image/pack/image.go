package pack

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"synod/internal/base/hint"
	"synod/internal/base/sha256hex"
	"synod/internal/base/textfile"
	"synod/internal/image/measure"
)

// The files of an image directory.
const (
	ManifestFile = "image.json"
	KernelFile   = "vmlinuz"
	InitrdFile   = "initrd"
	FirmwareFile = "firmware.fd"
	StubFile     = "stub.efi"
	InitFile     = "synod-init"
	UKIFile      = "synod.efi"
	BootDiskFile = "boot.raw"
	LaunchFile   = "launch.json"
)

// format names the manifest's keys, and the layout of initrd, UKI and boot disk.
const format = 1

// fileSizeMax limits each file of an image, and the unpacked initrd.
const fileSizeMax = 512 << 20

var fileNames = []string{KernelFile, InitrdFile, FirmwareFile, StubFile, InitFile, UKIFile, BootDiskFile, LaunchFile}

// ErrMismatch is wrapped by the errors for files that do not fit the manifest or each other.
var ErrMismatch = errors.New("the image was changed after it was built")

// Manifest is the content of ManifestFile. Nothing authenticates it. Digests are SHA-256, in hex.
type Manifest struct {
	Format      int               `json:"format"`
	CommandLine string            `json:"command_line"`
	NodeSHA256  string            `json:"node_sha256"`
	Files       map[string]string `json:"files"`
}

// Image is an image directory.
type Image struct {
	Dir string `json:"directory"`
	Manifest
}

// Path returns the path of one of the image's files.
func (i *Image) Path(name string) string { return filepath.Join(i.Dir, name) }

func readManifest(dir string) (*Image, error) {
	image := &Image{Dir: dir}
	path := image.Path(ManifestFile)
	if info, err := os.Stat(dir); err == nil && !info.IsDir() {
		return nil, hint.Add(fmt.Errorf("%s is a file, and an image is a directory", dir), "name the directory with "+ManifestFile+"; unpack an archive first")
	}
	text, err := textfile.Read(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, hint.Add(fmt.Errorf("%s is not an image: %w", dir, err), "unpack the image of a release, or make one with synod image build")
	} else if err != nil {
		return nil, err
	}
	if err := textfile.UnmarshalUnique(text, &image.Manifest); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	if image.Format != format {
		return nil, hint.Add(fmt.Errorf("%s has format %d, and this version reads format %d", path, image.Format, format), "use the synod that built the image")
	}
	return image, nil
}

func (i *Image) read(name string) ([]byte, error) {
	content, err := textfile.ReadBytes(i.Path(name), fileSizeMax)
	if err != nil {
		return nil, err
	}
	if sum := sha256hex.Sum(content); sum != i.Files[name] {
		return nil, fmt.Errorf("%w: %s has the SHA-256 %s, and %s says %.64q", ErrMismatch, i.Path(name), sum, ManifestFile, i.Files[name])
	}
	return content, nil
}

// Contents is an image in memory, whose packings all hold the same programs.
type Contents struct {
	Image
	files map[string][]byte
}

// Load reads an image, and checks the digests of its files. It also checks that the initrd has only
// the init and the named node, and that UKI and boot disk are made of the loose files and nothing else.
func Load(dir string) (*Contents, error) {
	image, err := readManifest(dir)
	if err != nil {
		return nil, err
	}
	files := map[string][]byte{}
	for _, name := range fileNames {
		if files[name], err = image.read(name); err != nil {
			return nil, err
		}
	}
	node, err := nodeOf(files[InitrdFile], files[InitFile])
	if err != nil {
		return nil, fmt.Errorf("%w: %s: %w", ErrMismatch, image.Path(InitrdFile), err)
	}
	if sum := sha256hex.Sum(node); sum != image.NodeSHA256 {
		return nil, fmt.Errorf("%w: the node in %s has the SHA-256 %s, and %s says %.64q", ErrMismatch, image.Path(InitrdFile), sum, ManifestFile, image.NodeSHA256)
	}
	uki, disk, err := packings(files, image.CommandLine)
	switch {
	case err != nil:
		return nil, err
	case !bytes.Equal(uki, files[UKIFile]):
		return nil, fmt.Errorf("%w: %s is not made of the stub, the kernel, the initrd and the command line beside it", ErrMismatch, image.Path(UKIFile))
	case !bytes.Equal(disk, files[BootDiskFile]):
		return nil, fmt.Errorf("%w: %s is not the disk with only %s", ErrMismatch, image.Path(BootDiskFile), UKIFile)
	}
	return &Contents{*image, files}, nil
}

// File returns the content of one of the image's files.
func (c *Contents) File(name string) []byte { return c.files[name] }

// packings returns the UKI and the boot disk of the loose files.
func packings(files map[string][]byte, commandLine string) (uki, disk []byte, err error) {
	if _, err := measure.ParseEFI(files[KernelFile]); err != nil {
		return nil, nil, hint.Add(fmt.Errorf("%s: %w", KernelFile, err), "use a bzImage with CONFIG_EFI_STUB")
	}
	if uki, err = makeUKI(files[StubFile], files[KernelFile], files[InitrdFile], commandLine); err != nil {
		return nil, nil, fmt.Errorf("%s: %w", StubFile, err)
	}
	if disk, err = makeBootDisk(uki); err != nil {
		return nil, nil, fmt.Errorf("make the boot disk: %w", err)
	}
	return uki, disk, nil
}
