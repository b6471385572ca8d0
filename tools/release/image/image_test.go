package image

import (
	"archive/tar"
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-containerregistry/pkg/v1/mutate"

	"synod/tools/release/stage"
)

// newStages makes small stages. Their files get the time of the disk, which no image may
// contain.
func newStages(t *testing.T) []stage.Stage {
	t.Helper()
	var all []stage.Stage
	for _, arch := range []string{"amd64", "arm64"} {
		dir := t.TempDir()
		for _, name := range []string{"bin/synod", "bin/synod-node", "bin/synod-ledger", "share/constitutions/default/apply.js", "share/man/man1/synod.1.gz", "share/doc/LICENSE"} {
			path := filepath.Join(dir, filepath.FromSlash(name))
			if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil { //nolint:gosec // the test's own directory
				t.Fatal(err)
			}
			if err := os.WriteFile(path, []byte(strings.Repeat(name+arch, 10_000)), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		all = append(all, stage.Stage{
			Dir: dir, OS: "linux", Arch: arch, Version: "0.2.0", Commit: strings.Repeat("0", 40),
			Time: time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC),
		})
	}
	return all
}

// The same files make the same bytes, at another time and elsewhere.
func TestImagesAreReproducible(t *testing.T) {
	all := func(t *testing.T, out string) []string {
		made, err := Build(newStages(t), out)
		if err != nil {
			t.Fatal(err)
		}
		operator, err := BuildOperator(newStages(t), out)
		if err != nil {
			t.Fatal(err)
		}
		return append(made, operator)
	}
	made := all(t, t.TempDir())
	second, again := t.TempDir(), []string{}
	synctest.Test(t, func(t *testing.T) { again = all(t, second) }) // where it is the year 2000
	for i, name := range []string{"synod-0.2.0-image.tar", "synod-node-0.2.0-image.tar", "synod-ledger-0.2.0-image.tar", "synod-operator-0.2.0-image.tar"} {
		if filepath.Base(made[i]) != name {
			t.Errorf("made %s, want %s", made[i], name)
		}
		a, errA := os.ReadFile(made[i])
		b, errB := os.ReadFile(again[i])
		if errA != nil || errB != nil || !bytes.Equal(a, b) {
			t.Errorf("%s differs between two builds (%v, %v)", name, errA, errB)
		}
	}
}

// Older versions of Docker read manifest.json, and load everything that it lists: one
// architecture must not take the name of the other.
func TestDockerManifestKeepsArchitecturesApart(t *testing.T) {
	made, err := Build(newStages(t), t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	content := readArchive(t, made[0])
	var list []struct {
		Config   string
		RepoTags []string
		Layers   []string
	}
	if err := json.Unmarshal(content["manifest.json"], &list); err != nil {
		t.Fatal(err)
	}
	if len(list) != 2 {
		t.Fatalf("%d images, want 2", len(list))
	}
	for i, want := range []struct{ tag, arch string }{{"localhost/synod:0.2.0", "amd64"}, {"localhost/synod:0.2.0-arm64", "arm64"}} {
		var config struct{ Architecture string }
		if err := json.Unmarshal(content[list[i].Config], &config); err != nil {
			t.Fatal(err)
		}
		if config.Architecture != want.arch || len(list[i].RepoTags) != 1 || list[i].RepoTags[0] != want.tag {
			t.Errorf("image %v is for %s, want %v", list[i].RepoTags, config.Architecture, want)
		}
		for _, layer := range list[i].Layers {
			if len(content[layer]) == 0 {
				t.Errorf("layer %s is missing", layer)
			}
		}
	}
}

func TestImagesHaveOnlyTheirBinaries(t *testing.T) {
	images, err := build(newStages(t)[0])
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{"synod": "synod synod-ledger synod-node", "synod-node": "synod-node", "synod-ledger": "synod-ledger"} {
		var got []string
		for file := range readTar(t, mutate.Extract(images[name])) {
			if binary, ok := strings.CutPrefix(file, "usr/bin/"); ok && binary != "" {
				got = append(got, binary)
			}
		}
		if slices.Sort(got); strings.Join(got, " ") != want {
			t.Errorf("the image %s has %v, want %s", name, got, want)
		}
	}
}

func TestInvalidInputIsRejected(t *testing.T) {
	other := newStages(t)
	other[1].Version = "0.3.0"
	windows := newStages(t)
	windows[0].OS = "windows"
	for name, stages := range map[string][]stage.Stage{"none": nil, "two versions": other, "not Linux": windows} {
		if made, err := Build(stages, t.TempDir()); err == nil {
			t.Errorf("%s: made %v", name, made)
		}
		if made, err := BuildOperator(stages, t.TempDir()); err == nil {
			t.Errorf("%s: made %s", name, made)
		}
	}
}

func readArchive(t *testing.T, name string) map[string][]byte {
	t.Helper()
	f, err := os.Open(name)
	if err != nil {
		t.Fatal(err)
	}
	return readTar(t, f)
}

func readTar(t *testing.T, f io.ReadCloser) map[string][]byte {
	t.Helper()
	defer f.Close()
	content := map[string][]byte{}
	for r := tar.NewReader(f); ; {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			return content
		}
		if err != nil {
			t.Fatal(err)
		}
		if content[h.Name], err = io.ReadAll(r); err != nil {
			t.Fatal(err)
		}
	}
}
