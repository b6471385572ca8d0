package pack

import (
	"bytes"
	"cmp"
	"debug/elf"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"synod/internal/base/hint"
	"synod/internal/base/sha256hex"
	"synod/internal/base/textfile"
	"synod/internal/image/launch"
	"synod/internal/store/wholefile"
)

// Options says of what Build makes an image.
type Options struct {
	Parts string // a directory with KernelFile, FirmwareFile and StubFile
	Node  string // the node's binary
	Init  string // the init's binary; if empty, InitFile in Parts
	Out   string // a directory that is empty or does not exist
	// OwnParts accepts other parts than those that this version pins.
	OwnParts bool
}

// Build makes an image.
func Build(o Options) (*Image, error) {
	if entries, err := os.ReadDir(o.Out); len(entries) > 0 {
		return nil, hint.Add(fmt.Errorf("%s is not empty", o.Out), "name a new directory, since machines may be running from this one")
	} else if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	files, err := readParts(o.Parts, o.OwnParts)
	if err != nil {
		return nil, err
	}
	node, err := readProgram(o.Node)
	if err != nil {
		return nil, fmt.Errorf("the node: %w", err)
	}
	if files[InitFile], err = readProgram(cmp.Or(o.Init, filepath.Join(o.Parts, InitFile))); err != nil {
		return nil, fmt.Errorf("the init: %w", err)
	}
	err = cmp.Or(checkNodeRelease(o.Node, node), checkInitRelease(files[InitFile]))
	if err != nil {
		return nil, err
	}
	files[LaunchFile] = launch.Default()
	if files[InitrdFile], err = makeInitrd(files[InitFile], node); err != nil {
		return nil, err
	}
	if files[UKIFile], files[BootDiskFile], err = packings(files, launch.CommandLine); err != nil {
		return nil, err
	}
	image := &Image{o.Out, Manifest{format, launch.CommandLine, sha256hex.Sum(node), map[string]string{}}}
	for name, content := range files {
		image.Files[name] = sha256hex.Sum(content)
	}
	manifest, err := json.MarshalIndent(image.Manifest, "", "  ")
	if err != nil {
		return nil, err
	}
	files[ManifestFile] = append(manifest, '\n')
	if err := wholefile.MkdirAll(o.Out, 0o755); err != nil {
		return nil, err
	}
	// The manifest comes last: a directory without it is no image.
	names := append(slices.Clone(fileNames), ManifestFile)
	for i, name := range names {
		if err := wholefile.Write(image.Path(name), files[name], 0o644); err != nil {
			for _, written := range names[:i+1] {
				_ = os.Remove(image.Path(written)) // so that the build can be repeated
			}
			return nil, err
		}
	}
	return image, nil
}

// readProgram reads a binary that can run in the image, which has no libraries.
func readProgram(path string) ([]byte, error) {
	const advice = "build it with CGO_ENABLED=0 GOOS=linux GOARCH=amd64 go build -trimpath"
	content, err := textfile.ReadBytes(path, fileSizeMax/4)
	if err != nil {
		return nil, err
	}
	f, err := elf.NewFile(bytes.NewReader(content))
	beyond := func(p *elf.Prog) bool { return p.Off+p.Filesz > uint64(len(content)) }
	switch {
	case err != nil && bytes.HasPrefix(content, []byte(elf.ELFMAG)), err == nil && slices.ContainsFunc(f.Progs, beyond):
		return nil, hint.Add(fmt.Errorf("%s is cut off or damaged", path), "copy or build it again")
	case err != nil, f.Type != elf.ET_EXEC && f.Type != elf.ET_DYN, f.Entry == 0, f.OSABI != elf.ELFOSABI_NONE && f.OSABI != elf.ELFOSABI_LINUX:
		return nil, hint.Add(fmt.Errorf("%s is not a program for Linux", path), advice)
	case f.Machine != elf.EM_X86_64 || f.Class != elf.ELFCLASS64:
		return nil, hint.Add(fmt.Errorf("%s is for %s, and the image is for x86-64", path, f.Machine), advice)
	case slices.ContainsFunc(f.Progs, func(p *elf.Prog) bool { return p.Type == elf.PT_INTERP }):
		return nil, hint.Add(fmt.Errorf("%s is linked dynamically, and the image has no libraries", path), advice)
	}
	return content, nil
}
