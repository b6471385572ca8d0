package initdata

import (
	"archive/tar"
	_ "embed" // the policy
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"

	v1 "github.com/google/go-containerregistry/pkg/v1"
)

//go:embed policy.rego
var rules string

// policy returns the agent's policy for a node's image with one of these digests.
func policy(binary string, digests ...v1.Hash) string {
	quoted := make([]string, len(digests))
	for i, d := range digests {
		quoted[i] = strconv.Quote(d.String())
	}
	return strings.NewReplacer("DIGESTS", strings.Join(quoted, ", "), "BINARY", binary).Replace(rules)
}

// Document returns the initdata for the image of a node's binary in an archive of package image. It
// returns nil if the image is not for amd64, because SEV-SNP exists nowhere else.
func Document(archive, binary string) ([]byte, error) {
	top, err := readIndex(archive, "index.json")
	if err != nil {
		return nil, err
	}
	if len(top) != 1 {
		return nil, fmt.Errorf("%s has %d images, not one", archive, len(top))
	}
	index := top[0].Digest
	platforms, err := readIndex(archive, "blobs/"+index.Algorithm+"/"+index.Hex)
	if err != nil {
		return nil, err
	}
	for _, p := range platforms {
		if p.Platform != nil && p.Platform.Architecture == "amd64" {
			// With sha256, the host data is the whole digest, and members can store the document beside it.
			const form = "version = \"0.1.0\"\nalgorithm = \"sha256\"\n\n[data]\n\"policy.rego\" = '''\n%s'''\n"
			return fmt.Appendf(nil, form, policy(binary, index, p.Digest)), nil
		}
	}
	return nil, nil
}

// readIndex returns the entries of an OCI index in an archive.
func readIndex(archive, name string) ([]v1.Descriptor, error) {
	f, err := os.Open(archive) //nolint:gosec // a file of the release
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }()
	for files := tar.NewReader(f); ; {
		header, err := files.Next()
		if errors.Is(err, io.EOF) {
			return nil, fmt.Errorf("%s has no %s", archive, name)
		} else if err != nil {
			return nil, fmt.Errorf("read %s: %w", archive, err)
		}
		if header.Name == name {
			var index v1.IndexManifest
			if err := json.NewDecoder(files).Decode(&index); err != nil {
				return nil, fmt.Errorf("read %s in %s: %w", name, archive, err)
			}
			return index.Manifests, nil
		}
	}
}
