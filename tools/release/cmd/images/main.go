// Command images makes the container images from the binaries in bin/, for this machine's CPU.
// It takes seconds. `make images` runs it as
//
//	go -C tools/release run ./cmd/images -chart -registry "$REGISTRY" .cache/images
//
// Without a registry, it writes archives with the tag dev, such as localhost/synod-node:dev. For a test of an upgrade,
// -binaries and -tag make images of other binaries beside them. What that directory lacks comes from bin/.
package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"

	"synod/tools/release/image"
	"synod/tools/release/stage"
)

type options struct {
	binaries, tag, registry, out string
	chart                        bool
}

func main() {
	var o options
	flag.StringVar(&o.binaries, "binaries", "bin", "`directory` with the binaries, from the root of the source")
	flag.StringVar(&o.tag, "tag", "dev", "`tag` of the archives")
	flag.BoolVar(&o.chart, "chart", false, "also write the Helm chart for the images, as "+chartFile)
	flag.StringVar(&o.registry, "registry", "", "write only the chart, and push it and the images to this `path`, such as registry.example.com/synod")
	flag.Parse()
	if flag.NArg() != 1 {
		fmt.Fprintln(os.Stderr, "usage: images [options] DIR, from the root of the source")
		flag.PrintDefaults()
		os.Exit(2)
	}
	o.out = flag.Arg(0)
	if err := run(o); err != nil {
		fmt.Fprintln(os.Stderr, "images:", err)
		os.Exit(1)
	}
}

func run(o options) error {
	if runtime.GOOS != "linux" {
		return fmt.Errorf("the images need binaries for Linux, but these are for %s: run make images on Linux", runtime.GOOS)
	}
	if err := os.Chdir("../.."); err != nil {
		return err
	}
	if err := os.MkdirAll(o.out, 0o755); err != nil { //nolint:gosec // public files
		return err
	}
	temp, err := os.MkdirTemp("", "images")
	if err != nil {
		return err
	}
	defer os.RemoveAll(temp)
	b := builder{options: o, temp: temp}
	if o.registry != "" {
		return b.push()
	}
	err = b.writeImages(o.out)
	if err != nil || !o.chart {
		return err
	}
	return b.writeChart("localhost")
}

// builder makes the images and the chart of one set of binaries.
type builder struct {
	options
	temp string
}

// writeImages writes the archives into a directory.
func (b builder) writeImages(dir string) error {
	service, err := b.link("service", "synod", "synod-node", "synod-ledger")
	if err != nil {
		return err
	}
	operator, err := b.link("operator", "synod-operator")
	if err != nil {
		return err
	}
	if err := os.CopyFS(filepath.Join(service.Dir, "share/constitutions"), os.DirFS("constitutions")); err != nil {
		return err
	}
	if _, err := image.Build([]stage.Stage{service}, dir); err != nil {
		return err
	}
	_, err = image.BuildOperator([]stage.Stage{operator}, dir)
	return err
}

// binary returns the absolute path of a binary.
func (b builder) binary(name string) (string, error) {
	path := filepath.Join(b.binaries, name)
	_, err := os.Stat(path)
	if errors.Is(err, os.ErrNotExist) {
		path = filepath.Join("bin", name)
		_, err = os.Stat(path)
	}
	if err != nil {
		return "", fmt.Errorf("%w: run make images", err)
	}
	return filepath.Abs(path)
}

// link makes a stage with binaries in it. Its time is that of the newest one.
func (b builder) link(stageName string, names ...string) (stage.Stage, error) {
	dir := filepath.Join(b.temp, stageName)
	s := stage.Stage{Dir: dir, OS: "linux", Arch: runtime.GOARCH, Version: b.tag, Commit: strings.Repeat("0", 40)}
	if err := os.MkdirAll(filepath.Join(dir, "bin"), 0o755); err != nil { //nolint:gosec // no secret
		return s, err
	}
	for _, name := range names {
		binary, err := b.binary(name)
		if err != nil {
			return s, err
		}
		info, err := os.Stat(binary)
		if err != nil {
			return s, err
		}
		if info.ModTime().After(s.Time) {
			s.Time = info.ModTime()
		}
		if err := os.Symlink(binary, filepath.Join(dir, "bin", name)); err != nil {
			return s, err
		}
	}
	return s, nil
}
