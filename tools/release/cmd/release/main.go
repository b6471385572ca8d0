// Command release makes a release: archives, Linux packages, container images, the measured
// image, a Homebrew formula, a bill of materials, and signed sums. With a key, it also makes the tag for Go
// applications (package gotag). The same commit makes the same bytes in every directory, with the
// same versions of Go and Node.js. `make release` runs it as
//
//	go -C tools/release run ./cmd/release -out dist -key cosign.key
//
// It must be run by the Go that the binaries are built with, because compressed files depend
// on its version too.
package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"

	"synod/tools/release/gotag"
	"synod/tools/release/image"
	"synod/tools/release/linuxpkg"
	"synod/tools/release/stage"
)

// platforms are those that a release is made for. On Linux, there are nodes too.
const platforms = "linux/amd64,linux/arm64,darwin/amd64,darwin/arm64,windows/amd64,windows/arm64"

type options struct {
	out, key, url string
	maintainer    string
	image         imageParts
	platforms     []string
}

func main() {
	var o options
	flag.StringVar(&o.out, "out", "dist", "`directory` for the release, from the root of the source. An earlier release in it is replaced")
	flag.StringVar(&o.key, "key", "", "sign the sums with the private key in this `file`: PEM, or cosign's with its password in COSIGN_PASSWORD")
	flag.StringVar(&o.url, "url", "", "`address` of the directory from which users will download the release, for the Homebrew formula")
	flag.StringVar(&o.maintainer, "maintainer", "", "`name <address>` of whoever answers for the .deb and .rpm. By default they have an address under .invalid")
	flag.StringVar(&o.image.dir, "parts", ".cache/image/parts", "`directory` with the parts of the measured image, from make image-parts")
	flag.BoolVar(&o.image.own, "own-parts", false, "accept other parts than the pinned ones, for a trial")
	list := flag.String("platforms", platforms, "`list` of GOOS/GOARCH")
	flag.Parse()
	o.maintainer = cmp.Or(o.maintainer, linuxpkg.NoMaintainer)
	o.platforms = strings.Split(*list, ",")
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM) // else large temporary files stay
	defer stop()
	if err := run(ctx, o); err != nil {
		fmt.Fprintln(os.Stderr, "release:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, o options) error {
	if err := os.Chdir("../.."); err != nil {
		return err
	}
	var signer *signer
	if o.key != "" { // a wrong key or password must not cost a whole build
		var err error
		if signer, err = readSigner(o.key, os.Getenv("COSIGN_PASSWORD")); err != nil {
			return err
		}
	}
	if err := checkURL(o.url); err != nil {
		return err
	}
	if err := linuxpkg.CheckMaintainer(o.maintainer); err != nil {
		return err
	}
	if err := keepDownloads(ctx); err != nil {
		return err
	}
	src, err := readSource(ctx)
	if err != nil {
		return err
	}
	if err := replaceable(o.out); err != nil {
		return err
	}
	temp, err := os.MkdirTemp("", "synod-release")
	if err != nil {
		return err
	}
	defer os.RemoveAll(temp)
	b := builder{source: src, temp: temp, parts: o.image}
	if err := b.prepare(ctx); err != nil {
		return err
	}
	tag := ""
	if _, err := os.Stat(".git"); err == nil && signer != nil { // a trial has no key, and may be repeated with other content
		made, err := gotag.Make(ctx, ".")
		if err != nil {
			return err
		}
		tag = made.Name
	}
	dist := filepath.Join(temp, "dist")
	if err := os.Mkdir(dist, 0o755); err != nil { //nolint:gosec // no secret
		return err
	}
	var stages []stage.Stage
	for _, platform := range o.platforms {
		s, err := b.stage(ctx, platform)
		if err != nil {
			return fmt.Errorf("%s: %w", platform, err)
		}
		stages = append(stages, s)
	}
	if err := b.pack(ctx, dist, stages, o); err != nil {
		return err
	}
	if err := sum(dist, signer); err != nil {
		return err
	}
	if err := replace(o.out, dist); err != nil {
		return err
	}
	fmt.Printf("%s is Synod %s, commit %s, built with %s and Node.js %s\n", o.out, src.version, src.commit, src.goVersion, src.nodeVersion)
	switch {
	case signer == nil:
		fmt.Println("SHA256SUMS is not signed, and Go applications have no tag: pass a key with KEY=FILE")
	case tag == "":
		fmt.Println("Go applications have no tag: make the release in a git clone")
	default:
		fmt.Printf("Go applications need the tag %s. Publish it: git push origin %[1]s\n", tag)
	}
	return nil
}

// pack writes all files of a release except its sums.
func (b *builder) pack(ctx context.Context, dist string, stages []stage.Stage, o options) error {
	var linux []stage.Stage
	for _, s := range stages {
		if err := archive(s, topDir(s), dist); err != nil {
			return err
		}
		if err := b.packPlugin(ctx, dist, s); err != nil {
			return err
		}
		if s.OS != "linux" {
			continue
		}
		linux = append(linux, s)
		if s.Arch == "amd64" {
			if err := b.packVMImage(ctx, dist, s); err != nil {
				return err
			}
		}
		if _, err := linuxpkg.Build(s, o.maintainer, dist); err != nil {
			return err
		}
	}
	if len(linux) > 0 {
		if _, err := image.Build(linux, dist); err != nil {
			return err
		}
		if err := writeInitdata(dist, b.source.version); err != nil {
			return err
		}
		if err := b.packOperator(ctx, dist, linux); err != nil {
			return err
		}
	}
	if err := b.packClients(ctx, dist); err != nil {
		return err
	}
	if err := writeBOM(dist, b.source, b.binaries); err != nil {
		return err
	}
	if err := writePolicy(dist, b.source, b.binaries); err != nil {
		return err
	}
	return writeFormula(dist, o.url, b.source, stages)
}

// replaceable returns an error if out has anything but a release: files that its sums do not
// name, as in a directory for downloads.
func replaceable(out string) error {
	entries, err := os.ReadDir(out)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	own := map[string]bool{sumsName: true, sumsName + ".sig": true}
	sums, err := os.ReadFile(filepath.Join(out, sumsName)) //nolint:gosec // a file of the build
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	for line := range strings.Lines(string(sums)) {
		if _, name, _ := strings.Cut(strings.TrimSpace(line), "  "); strings.HasPrefix(name, "synod") {
			own[name] = true
		}
	}
	for _, e := range entries {
		if !own[e.Name()] || !e.Type().IsRegular() {
			return fmt.Errorf("%s has files that are not of a release, such as %s: choose another directory", out, e.Name())
		}
	}
	return nil
}

// replace puts a finished release in the place of an earlier one. The directory stays: it may be
// the mount of a container. The sums come first, so that replaceable knows an unfinished copy.
func replace(out, dist string) error {
	if err := os.MkdirAll(out, 0o755); err != nil { //nolint:gosec // no secret
		return err
	}
	entries, err := os.ReadDir(out)
	if err != nil {
		return err
	}
	for _, e := range entries {
		if err := os.Remove(filepath.Join(out, e.Name())); err != nil {
			return err
		}
	}
	return os.CopyFS(out, os.DirFS(dist)) // the temporary directory may be on another disk
}
