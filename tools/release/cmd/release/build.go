package main

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"synod/tools/release/linuxpkg"
	"synod/tools/release/stage"
)

// fixed are the settings of Go that change a binary. They hold for all of a release,
// whatever the user's are. An empty variable alone would not replace a setting that the user
// has made with go env -w.
//
// GOFLAGS are those of the Makefile, so that a release finds the packages of make build in Go's cache.
var fixed = []string{
	"GOENV=off", "CGO_ENABLED=0", "GOFLAGS=-trimpath -gcflags=all=-dwarf=false",
	"GOWORK=off", "GOEXPERIMENT=", "GOFIPS140=off", "GOAMD64=v1", "GOARM64=v8.0", "GOWASM=",
}

// keepDownloads keeps the user's settings for downloads and caches, which GOENV=off would hide.
func keepDownloads(ctx context.Context) error {
	names := []string{"GOPROXY", "GOSUMDB", "GOPRIVATE", "GONOPROXY", "GONOSUMDB", "GOINSECURE", "GOVCS", "GOAUTH", "GOPATH", "GOMODCACHE", "GOCACHE"}
	out, err := exec.CommandContext(ctx, "go", append([]string{"env", "-json"}, names...)...).Output() //nolint:gosec // a program of the build
	if err != nil {
		return fmt.Errorf("go env: %w", err)
	}
	settings := map[string]string{}
	if err := json.Unmarshal(out, &settings); err != nil {
		return fmt.Errorf("go env: %w", err)
	}
	for name, value := range settings {
		if err := os.Setenv(name, value); err != nil {
			return err
		}
	}
	return nil
}

// builder makes the stages of a release.
type builder struct {
	source source
	temp   string
	parts  imageParts

	binaries []binary // of all stages so far
}

// run runs a command in the root of the source.
func (b *builder) run(ctx context.Context, env []string, name string, args ...string) error {
	cmd := exec.CommandContext(ctx, name, args...) //nolint:gosec // a program of the build
	cmd.Env = append(append(os.Environ(), fixed...), env...)
	cmd.Stdout, cmd.Stderr = os.Stderr, os.Stderr
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("%s: %w", cmd, err)
	}
	return nil
}

// nodes reports whether a platform's binaries can run nodes.
func nodes(goos string) bool { return goos == "linux" }

// manual is the directory with the manual pages and completions for a platform.
func (b *builder) manual(goos string) string {
	if nodes(goos) {
		return filepath.Join(b.temp, "manual")
	}
	return filepath.Join(b.temp, "manual-nonodes")
}

// prepare makes what all platforms share.
func (b *builder) prepare(ctx context.Context) error {
	for _, tool := range []string{"./tools/js-engine", "./tools/web-api"} {
		if err := b.run(ctx, nil, "go", "run", tool); err != nil {
			return err
		}
	}
	if err := b.run(ctx, nil, "node", "portal/build.mjs"); err != nil {
		return err
	}
	for goos, tags := range map[string]string{"linux": "", "darwin": "nonodes"} { // the same commands as there
		if err := b.run(ctx, nil, "go", "-C", "tools/release", "run", "-tags", tags, "./cmd/manual",
			"-time", fmt.Sprint(b.source.time.Unix()), b.manual(goos)); err != nil {
			return err
		}
	}
	for _, p := range bundles {
		if err := p.install(ctx, b); err != nil {
			return err
		}
	}
	if err := (bundle{dir: "clients/typescript"}).install(ctx, b); err != nil {
		return err
	}
	if err := b.run(ctx, nil, "node", "clients/typescript/build.mjs"); err != nil {
		return err
	}
	if err := b.run(ctx, nil, "go", "run", "./tools/example-bundles"); err != nil {
		return err
	}
	return b.writeOverlay()
}

// overlay has binaries built from a clone with the same files as from an archive. The linker
// could set the variable too, but the text that it replaces would stay in the binary.
func (b *builder) overlay() string { return filepath.Join(b.temp, "overlay.json") }

func (b *builder) writeOverlay() error {
	from, err := filepath.Abs(versionFile)
	if err != nil {
		return err
	}
	to := filepath.Join(b.temp, "version.go")
	if err := write(to, b.source.file); err != nil {
		return err
	}
	text, err := json.Marshal(map[string]any{"Replace": map[string]string{from: to}})
	if err != nil {
		return err
	}
	return write(b.overlay(), text)
}

// stage builds the binaries for a platform, such as linux/amd64, and puts the other files beside them.
func (b *builder) stage(ctx context.Context, platform string) (stage.Stage, error) {
	goos, goarch, _ := strings.Cut(platform, "/")
	s := stage.Stage{
		Dir: filepath.Join(b.temp, goos+"-"+goarch), OS: goos, Arch: goarch,
		Version: b.source.version, Commit: b.source.commit, Time: b.source.time,
	}
	packages := []string{"./cmd/synod"}
	if nodes(goos) {
		packages = append(packages, "./cmd/synod-node", "./cmd/synod-ledger")
	}
	if err := b.compile(ctx, s, ".", packages...); err != nil {
		return s, err
	}
	return s, b.share(ctx, s)
}

// compile builds binaries of a module into the directory bin of a stage.
func (b *builder) compile(ctx context.Context, s stage.Stage, module string, packages ...string) error {
	bin := filepath.Join(s.Dir, "bin")
	if err := os.MkdirAll(bin, 0o755); err != nil { //nolint:gosec // no secret
		return err
	}
	// Without -buildid=, the linker records a hash over all inputs, also those that do not change the binary.
	args := append([]string{"-C", module, "build", "-trimpath", "-buildvcs=false", "-overlay", b.overlay(), "-ldflags=-s -w -buildid=", "-o", bin + string(filepath.Separator)}, packages...)
	return b.run(ctx, []string{"GOOS=" + s.OS, "GOARCH=" + s.Arch}, "go", args...)
}

// share fills the directory share of a stage.
func (b *builder) share(ctx context.Context, s stage.Stage) error {
	share := filepath.Join(s.Dir, "share")
	if err := copyTree(b.manual(s.OS), share, func(name string, text []byte) (string, []byte, error) {
		if !strings.HasPrefix(name, "man/") {
			return name, text, nil
		}
		packed, err := compress(text)
		return name + ".gz", packed, err
	}); err != nil {
		return err
	}
	if err := copyTree("constitutions", filepath.Join(share, "constitutions"), only(".js")); err != nil {
		return err
	}
	others, err := b.readBinaries(ctx, s, topDir(s)+"/bin/")
	if err != nil {
		return err
	}
	if err := write(filepath.Join(share, "doc", "THIRD-PARTY-LICENSES.txt"), notices(others)); err != nil {
		return err
	}
	if err := addUnits(s); err != nil {
		return err
	}
	return document(s)
}

// addUnits adds the systemd units of a keeper and of a seat, for parties whose Linux has neither .deb nor .rpm.
func addUnits(s stage.Stage) error {
	if s.OS != "linux" {
		return nil
	}
	for _, name := range []string{linuxpkg.KeeperUnit, linuxpkg.SeatUnit} {
		text, err := linuxpkg.Unit(name)
		if err != nil {
			return err
		}
		err = write(filepath.Join(s.Dir, "share", "systemd", name), text)
		if err != nil {
			return err
		}
	}
	return nil
}

// document adds the documentation, which errors and manual pages refer to. It has the same directories
// as the source, so that its links work.
func document(s stage.Stage) error {
	pages := only(".md", ".png", ".svg") // other files are sources, or git ignores them
	for _, dir := range []string{"docs", "examples/bridge", "examples/four-eyes", "examples/invoices", "examples/key-broker", "examples/kit", "examples/registry", "examples/shared-risk"} {
		if err := copyTree(dir, filepath.Join(s.Dir, filepath.FromSlash(dir)), pages); err != nil {
			return err
		}
	}
	if err := addDeploy(s); err != nil {
		return err
	}
	for to, from := range map[string]string{
		"README.md": "README.md", "ARCHITECTURE.md": "ARCHITECTURE.md", "CHANGELOG.md": "CHANGELOG.md",
		"SECURITY.md": "SECURITY.md", "CONTRIBUTING.md": "CONTRIBUTING.md",
		"clients/python/README.md": "clients/python/README.md", "clients/typescript/README.md": "clients/typescript/README.md",
		"docs/reference/management-api.json": "docs/reference/management-api.json",
		"LICENSE":                            "LICENSE", "share/doc/LICENSE": "LICENSE", // packages and images have the second
	} {
		text, err := os.ReadFile(from) //nolint:gosec // a file of the build
		if err != nil {
			return err
		}
		if err := write(filepath.Join(s.Dir, filepath.FromSlash(to)), text); err != nil {
			return err
		}
	}
	return nil
}

// only is a change for copyTree that leaves out files with other extensions.
func only(extensions ...string) func(string, []byte) (string, []byte, error) {
	return func(name string, text []byte) (string, []byte, error) {
		if !slices.Contains(extensions, path.Ext(name)) {
			return "", nil, nil
		}
		return name, text, nil
	}
}

// copyTree copies files, changed by change. Those without a name are left out.
func copyTree(from, to string, change func(name string, text []byte) (string, []byte, error)) error {
	return fs.WalkDir(os.DirFS(from), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		text, err := os.ReadFile(filepath.Join(from, filepath.FromSlash(name))) //nolint:gosec // a file of the build
		if err != nil {
			return err
		}
		if name, text, err = change(name, text); err != nil || name == "" {
			return err
		}
		return write(filepath.Join(to, filepath.FromSlash(name)), text)
	})
}

func write(name string, content []byte) error {
	if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil { //nolint:gosec // no secret
		return err
	}
	return os.WriteFile(name, content, 0o644) //nolint:gosec // no secret
}

func compress(text []byte) ([]byte, error) {
	var b bytes.Buffer
	w, err := gzip.NewWriterLevel(&b, gzip.BestCompression)
	if err != nil {
		return nil, err
	}
	if _, err := w.Write(text); err != nil {
		return nil, err
	}
	err = w.Close()
	return b.Bytes(), err
}
