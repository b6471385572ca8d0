// Package image makes the container images of a release: synod, the managed service;
// synod-node, one node; synod-ledger, one node of a ledger; and synod-operator, the managed
// service on Kubernetes. The same stages make the same bytes.
//
// Each image is one archive for all architectures. It is an OCI layout, for containerd,
// Podman, Skopeo and newer versions of Docker, and has the list that older versions of
// Docker need. Images contain nothing but the binaries, the files that these read, and one
// directory to write to.
package image

import (
	"archive/tar"
	"bytes"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/types"
	"golang.org/x/crypto/x509roots/fallback/bundle"

	"synod/tools/release/stage"
)

const (
	// user is the number of the user and group that run the binaries. It has no name.
	user = 65532
	// data is the only directory to which the binaries write.
	data = "/var/lib/synod"
	// authorities is where Go applications look for the certificates of S3 stores and the like.
	authorities = "/etc/ssl/certs/ca-certificates.crt"
	// prefix keeps engines from looking for the images in a public registry.
	prefix = "localhost/"
)

// serverConfig is the configuration of the managed service in a container: other
// containers and the host reach it. Clients are told the address of a published port.
const serverConfig = `{
  "listen": "0.0.0.0:8400",
  "publicUrl": "https://127.0.0.1:8400",
  "endpoint": {"bind": "0.0.0.0"}
}
`

// Build writes the images of a release into the directory out, and returns the paths of
// the archives. The stages are those of one release for Linux.
func Build(stages []stage.Stage, out string) ([]string, error) {
	if err := check(stages); err != nil {
		return nil, err
	}
	platforms := map[string][]v1.Image{}
	for _, s := range stages {
		images, err := build(s)
		if err != nil {
			return nil, fmt.Errorf("images for %s: %w", s.Arch, err)
		}
		for name, image := range images {
			platforms[name] = append(platforms[name], image)
		}
	}
	var made []string
	for _, name := range []string{"synod", "synod-node", "synod-ledger"} {
		file := filepath.Join(out, fmt.Sprintf("%s-%s-image.tar", name, stages[0].Version))
		if err := write(file, prefix+name+":"+stages[0].Version, stages, platforms[name]); err != nil {
			return nil, fmt.Errorf("image %s: %w", name, err)
		}
		made = append(made, file)
	}
	return made, nil
}

// BuildOperator writes the image of the operator into the directory out, and returns the path of
// the archive. The stages are like those of Build, but contain bin/synod-operator and the licences
// of its libraries, and nothing else.
func BuildOperator(stages []stage.Stage, out string) (string, error) {
	if err := check(stages); err != nil {
		return "", err
	}
	var platforms []v1.Image
	for _, s := range stages {
		staged, err := s.Files()
		if err != nil {
			return "", err
		}
		files := []file{{name: authorities, content: roots(), mode: 0o644}}
		for _, f := range staged {
			to := "/usr/" + f.Name
			if doc, ok := strings.CutPrefix(f.Name, "share/doc/"); ok {
				to = "/usr/share/doc/synod/" + doc
			}
			files = append(files, file{name: to, path: f.Path, mode: int64(f.Mode)})
		}
		image, err := extend(empty.Image, s, files, "synod-operator", "Synod's managed service on Kubernetes", v1.Config{
			Entrypoint: []string{"/usr/bin/synod-operator"}, WorkingDir: "/",
		})
		if err != nil {
			return "", fmt.Errorf("image of the operator for %s: %w", s.Arch, err)
		}
		platforms = append(platforms, image)
	}
	name := filepath.Join(out, fmt.Sprintf("synod-operator-%s-image.tar", stages[0].Version))
	return name, write(name, prefix+"synod-operator:"+stages[0].Version, stages, platforms)
}

func check(stages []stage.Stage) error {
	if len(stages) == 0 {
		return errors.New("no stages: an image needs at least one architecture")
	}
	for _, s := range stages {
		if s.OS != "linux" || s.Version != stages[0].Version {
			return fmt.Errorf("stage %s %s/%s: images need stages of one version for Linux", s.Version, s.OS, s.Arch)
		}
	}
	return nil
}

// build makes the images for one architecture, by name. That of synod has the layer of synod-node.
func build(s stage.Stage) (map[string]v1.Image, error) {
	staged, err := s.Files()
	if err != nil {
		return nil, err
	}
	binaries := map[string][]file{}
	nodeFiles := []file{{name: data + "/", owner: user, mode: 0o700}}
	serverFiles := []file{
		{name: authorities, content: roots(), mode: 0o644},
		{name: "/etc/synod/server.json", content: []byte(serverConfig), mode: 0o644},
		{name: "/tmp/", mode: 0o1777}, // for synod server --temp and synod sandbox
	}
	for _, f := range staged {
		add := file{path: f.Path, mode: int64(f.Mode)}
		switch {
		case strings.HasPrefix(f.Name, "bin/"):
			add.name = "/usr/" + f.Name
			binaries[path.Base(f.Name)] = []file{add}
			continue
		case strings.HasPrefix(f.Name, "share/constitutions/"):
			add.name = "/usr/share/synod/" + strings.TrimPrefix(f.Name, "share/")
		case strings.HasPrefix(f.Name, "share/doc/"):
			add.name = "/usr/share/doc/synod/" + strings.TrimPrefix(f.Name, "share/doc/")
		default:
			continue // nobody reads manuals or completes commands there
		}
		nodeFiles = append(nodeFiles, add)
	}
	volumes := map[string]struct{}{data: {}}
	images := map[string]v1.Image{}
	for name, description := range map[string]string{"synod-node": "One node of a Synod service", "synod-ledger": "One node of a Synod ledger"} {
		if images[name], err = extend(empty.Image, s, slices.Concat(nodeFiles, binaries[name]), name, description, v1.Config{
			Entrypoint: []string{"/usr/bin/" + name},
			Cmd:        []string{"--config", "/etc/synod/node.json"},
			WorkingDir: data, Volumes: volumes,
		}); err != nil {
			return nil, err
		}
	}
	serverFiles = slices.Concat(serverFiles, binaries["synod"], binaries["synod-ledger"])
	images["synod"], err = extend(images["synod-node"], s, serverFiles, "synod", "Synod: managed service, portal and command line", v1.Config{
		Entrypoint:   []string{"/usr/bin/synod"},
		Cmd:          []string{"server", "--data", data, "--config", "/etc/synod/server.json"},
		Env:          []string{"SYNOD_SERVER_DATA=" + data},
		ExposedPorts: map[string]struct{}{"8400/tcp": {}},
		WorkingDir:   data, Volumes: volumes,
	})
	return images, err
}

// extend adds a layer to an image, and replaces its configuration.
func extend(base v1.Image, s stage.Stage, files []file, name, description string, config v1.Config) (v1.Image, error) {
	text, err := pack(files, s.Time)
	if err != nil {
		return nil, err
	}
	layer, err := tarball.LayerFromOpener(func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(text)), nil },
		tarball.WithCompressedCaching, tarball.WithMediaType(types.OCILayer))
	if err != nil {
		return nil, err
	}
	made := v1.Time{Time: s.Time}
	image, err := mutate.Append(base, mutate.Addendum{Layer: layer, MediaType: types.OCILayer, History: v1.History{Created: made, CreatedBy: "synod " + s.Version, Comment: name}})
	if err != nil {
		return nil, err
	}
	file, err := image.ConfigFile()
	if err != nil {
		return nil, err
	}
	file = file.DeepCopy()
	file.OS, file.Architecture, file.Created = s.OS, s.Arch, made
	config.User = fmt.Sprintf("%d:%d", user, user)
	config.Labels = map[string]string{
		"org.opencontainers.image.title": name, "org.opencontainers.image.description": description,
		"org.opencontainers.image.version": s.Version, "org.opencontainers.image.revision": s.Commit,
		"org.opencontainers.image.created": s.Time.Format(time.RFC3339), "org.opencontainers.image.licenses": "Apache-2.0",
	}
	file.Config = config
	if image, err = mutate.ConfigFile(image, file); err != nil {
		return nil, err
	}
	return mutate.ConfigMediaType(mutate.MediaType(image, types.OCIManifestSchema1), types.OCIConfigJSON), nil
}

// roots are the certificate authorities that Mozilla trusts without conditions, in PEM:
// for S3 stores, token issuers and log receivers. PEM cannot express conditions.
func roots() []byte {
	var text bytes.Buffer
	for root := range bundle.Roots() {
		if root.Constraint == nil {
			_ = pem.Encode(&text, &pem.Block{Type: "CERTIFICATE", Bytes: root.Certificate}) // a buffer takes everything
		}
	}
	return text.Bytes()
}

// file is an entry of an archive: a directory if its name ends with a slash.
type file struct {
	name    string
	path    string // where to read it; "" for content
	content []byte
	mode    int64
	owner   int // user and group
}

// pack makes an archive of files, with the directories above them.
func pack(files []file, at time.Time) ([]byte, error) {
	dirs := map[string]bool{"/": true}
	for _, f := range files {
		dirs[strings.TrimSuffix(f.name, "/")] = true // a directory of its own mode is not added again
	}
	for _, f := range slices.Clone(files) {
		for dir := path.Dir(strings.TrimSuffix(f.name, "/")); !dirs[dir]; dir = path.Dir(dir) {
			dirs[dir] = true
			files = append(files, file{name: dir + "/", mode: 0o755})
		}
	}
	slices.SortFunc(files, func(a, b file) int { return strings.Compare(a.name, b.name) })
	var text bytes.Buffer
	w := tar.NewWriter(&text)
	for _, f := range files {
		if err := f.write(w, at); err != nil {
			return nil, err
		}
	}
	err := w.Close() // writes the end
	return text.Bytes(), err
}

func (f file) write(w *tar.Writer, at time.Time) error {
	content := f.content
	if f.path != "" {
		var err error
		if content, err = os.ReadFile(f.path); err != nil {
			return err
		}
	}
	h := &tar.Header{Typeflag: tar.TypeReg, Name: strings.TrimPrefix(f.name, "/"), Mode: f.mode, Size: int64(len(content)), Uid: f.owner, Gid: f.owner, ModTime: at, Format: tar.FormatUSTAR}
	if strings.HasSuffix(f.name, "/") {
		h.Typeflag = tar.TypeDir
	}
	if err := w.WriteHeader(h); err != nil {
		return err
	}
	_, err := w.Write(content)
	return err
}

// write writes the archive of one image for all its platforms.
func write(name, ref string, stages []stage.Stage, images []v1.Image) error {
	dir, err := os.MkdirTemp("", "image")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	index := mutate.IndexMediaType(empty.Index, types.OCIImageIndex)
	for i, image := range images {
		index = mutate.AppendManifests(index, mutate.IndexAddendum{Add: image, Descriptor: v1.Descriptor{Platform: &v1.Platform{OS: stages[i].OS, Architecture: stages[i].Arch}}})
	}
	oci, err := layout.Write(dir, empty.Index)
	if err != nil {
		return err
	}
	if err := oci.AppendIndex(index, layout.WithAnnotations(map[string]string{
		"org.opencontainers.image.ref.name": ref, "io.containerd.image.name": ref,
	})); err != nil {
		return err
	}
	list, err := dockerList(ref, stages, images)
	if err != nil {
		return err
	}
	if err := oci.WriteFile("manifest.json", list, 0o644); err != nil {
		return err
	}
	var files []file
	if err := filepath.WalkDir(dir, func(name string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			files = append(files, file{name: filepath.ToSlash(strings.TrimPrefix(name, dir)), path: name, mode: 0o644})
		}
		return err
	}); err != nil {
		return err
	}
	text, err := pack(files, stages[0].Time)
	if err != nil {
		return err
	}
	return os.WriteFile(name, text, 0o644) //nolint:gosec // no secret
}

// dockerList is the list of images for versions of Docker that cannot read an index. They
// load all images, so only the first platform has the plain name.
func dockerList(ref string, stages []stage.Stage, images []v1.Image) ([]byte, error) {
	type entry struct {
		Config   string
		RepoTags []string
		Layers   []string
	}
	blob := func(h v1.Hash) string { return "blobs/" + h.Algorithm + "/" + h.Hex }
	list := make([]entry, 0, len(images))
	for i, image := range images {
		m, err := image.Manifest()
		if err != nil {
			return nil, err
		}
		e := entry{Config: blob(m.Config.Digest), RepoTags: []string{ref}}
		if i > 0 {
			e.RepoTags[0] += "-" + stages[i].Arch
		}
		for _, l := range m.Layers {
			e.Layers = append(e.Layers, blob(l.Digest))
		}
		list = append(list, e)
	}
	return json.Marshal(list)
}
