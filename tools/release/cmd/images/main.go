// Command images makes the container images of a release from the binaries in bin/, for tests.
// It takes seconds. `make images` runs it as
//
//	go -C tools/release run ./cmd/images .cache/images
//
// The images have the tag dev, such as localhost/synod-node:dev. For a test of an upgrade, -binaries
// and -tag make images of other binaries beside them. What that directory lacks comes from bin/.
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

func main() {
	binaries := flag.String("binaries", "bin", "`directory` with the binaries, from the root of the source")
	tag := flag.String("tag", "dev", "`tag` of the images")
	flag.Parse()
	if flag.NArg() != 1 {
		fmt.Fprintln(os.Stderr, "usage: images [options] DIR, from the root of the source")
		flag.PrintDefaults()
		os.Exit(2)
	}
	if err := run(*binaries, *tag, flag.Arg(0)); err != nil {
		fmt.Fprintln(os.Stderr, "images:", err)
		os.Exit(1)
	}
}

func run(binaries, tag, out string) error {
	if err := os.Chdir("../.."); err != nil {
		return err
	}
	temp, err := os.MkdirTemp("", "images")
	if err != nil {
		return err
	}
	defer os.RemoveAll(temp)
	service, err := link(filepath.Join(temp, "service"), tag, binaries, "synod", "synod-node", "synod-ledger")
	if err != nil {
		return err
	}
	operator, err := link(filepath.Join(temp, "operator"), tag, binaries, "synod-operator")
	if err != nil {
		return err
	}
	if err := errors.Join(os.CopyFS(filepath.Join(service.Dir, "share/constitutions"), os.DirFS("constitutions")), os.MkdirAll(out, 0o755)); err != nil {
		return err
	}
	if _, err := image.Build([]stage.Stage{service}, out); err != nil {
		return err
	}
	_, err = image.BuildOperator([]stage.Stage{operator}, out)
	return err
}

// link makes a stage with binaries in it. Its time is that of the newest one.
func link(dir, tag, binaries string, names ...string) (stage.Stage, error) {
	s := stage.Stage{Dir: dir, OS: "linux", Arch: runtime.GOARCH, Version: tag, Commit: strings.Repeat("0", 40)}
	if err := os.MkdirAll(filepath.Join(dir, "bin"), 0o755); err != nil {
		return s, err
	}
	for _, name := range names {
		binary := filepath.Join(binaries, name)
		info, err := os.Stat(binary)
		if errors.Is(err, os.ErrNotExist) {
			binary = filepath.Join("bin", name)
			info, err = os.Stat(binary)
		}
		if err != nil {
			return s, fmt.Errorf("%w: run make images", err)
		}
		if binary, err = filepath.Abs(binary); err != nil {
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
