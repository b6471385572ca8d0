package chart

import (
	"archive/tar"
	"compress/gzip"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"helm.sh/helm/v4/pkg/chart/common"
	"helm.sh/helm/v4/pkg/chart/common/util"
	"helm.sh/helm/v4/pkg/chart/loader/archive"
	"helm.sh/helm/v4/pkg/chart/v2/loader"
	"helm.sh/helm/v4/pkg/engine"
	releaseutil "helm.sh/helm/v4/pkg/release/v1/util"

	"synod/internal/base/sha256hex"
)

// Chart has the files of a chart.
type Chart []*archive.BufferedFile

// Read reads the chart in a directory.
func Read(dir string) (Chart, error) {
	loaded, err := loader.Load(dir)
	if err != nil {
		return nil, fmt.Errorf("read the chart %s: %w", dir, err)
	}
	var c Chart
	for _, f := range loaded.Raw {
		c = append(c, &archive.BufferedFile{Name: f.Name, Data: f.Data})
	}
	slices.SortFunc(c, func(a, b *archive.BufferedFile) int { return strings.Compare(a.Name, b.Name) })
	return c, nil
}

// set replaces the rest of the lines that begin with start, in one file. It panics if there is not
// exactly one: the chart has changed then.
func (c Chart) set(file, start, value string) Chart {
	c = slices.Clone(c)
	i := slices.IndexFunc(c, func(f *archive.BufferedFile) bool { return f.Name == file })
	line := regexp.MustCompile("(?m)^" + regexp.QuoteMeta(start) + ".*$")
	if i < 0 || len(line.FindAll(c[i].Data, -1)) != 1 {
		panic(fmt.Sprintf("%s has no line, or several, that begin with %q", file, start))
	}
	c[i] = &archive.BufferedFile{Name: file, Data: line.ReplaceAllLiteral(c[i].Data, []byte(start+value))}
	return c
}

// Release returns the chart of a release. Its images have the version as their tag. nodes are the
// SHA-256 of the binary synod-node by architecture, in hex.
func (c Chart) Release(version string, nodes map[string]string) Chart {
	c = c.set("Chart.yaml", "appVersion: ", version)
	if version != "dev" {
		c = c.set("Chart.yaml", "version: ", version)
	}
	for architecture, digest := range nodes {
		c = c.set("values.yaml", "    "+architecture+": ", `"`+digest+`"`)
		if len(nodes) == 1 {
			c = c.set("values.yaml", "  architecture: ", architecture+" # of the machines for nodes")
		}
	}
	return c.withDigests("node", nodes)
}

// withDigests repeats the digests of a binary in Chart.yaml, which no values can change. The templates compare both.
func (c Chart) withDigests(binary string, digests map[string]string) Chart {
	list := strings.Join(slices.Sorted(maps.Values(digests)), " ")
	return c.set("Chart.yaml", "  managed.synod/"+binary+"-digests: ", strconv.Quote(list))
}

// WithRegistry returns the chart for images that were pushed to a path, such as registry.example.com/synod.
func (c Chart) WithRegistry(path string) Chart {
	return c.set("values.yaml", "  registry: ", strconv.Quote(path))
}

// WithLedger returns the chart with the SHA-256 of the binary synod-ledger by architecture, in hex.
func (c Chart) WithLedger(digests map[string]string) Chart {
	for architecture, digest := range digests {
		c = c.set("values.yaml", "      "+architecture+": ", `"`+digest+`"`)
	}
	return c.withDigests("ledger", digests)
}

// WithValuesID returns the chart with a digest of its version and its defaults, in both files. The templates refuse
// values with another digest. Call it after all other changes.
func (c Chart) WithValuesID() Chart {
	var text []byte
	for _, f := range c {
		if f.Name == "Chart.yaml" || f.Name == "values.yaml" {
			text = append(text, f.Data...)
		}
	}
	id := strconv.Quote(sha256hex.Sum(text)[:16])
	return c.set("Chart.yaml", "  managed.synod/values-id: ", id).set("values.yaml", "valuesID: ", id)
}

// Pack writes the chart as Helm installs it. The same chart and time make the same bytes.
func (c Chart) Pack(w io.Writer, at time.Time) error {
	compressed, err := gzip.NewWriterLevel(w, gzip.BestCompression)
	if err != nil {
		return err
	}
	files := tar.NewWriter(compressed)
	for _, f := range c {
		if err := files.WriteHeader(&tar.Header{Name: "synod/" + f.Name, Mode: 0o644, Size: int64(len(f.Data)), ModTime: at, Format: tar.FormatUSTAR}); err != nil {
			return err
		}
		if _, err := files.Write(f.Data); err != nil {
			return err
		}
	}
	if err := files.Close(); err != nil {
		return err
	}
	return compressed.Close()
}

// Render returns the objects that helm install would create, in its order, as YAML. It checks the
// values with the chart's schema.
func (c Chart) Render(name, namespace string, values map[string]any) ([]string, error) {
	loaded, err := loader.LoadFiles(c)
	if err != nil {
		return nil, err
	}
	all, err := util.ToRenderValues(loaded, values, common.ReleaseOptions{Name: name, Namespace: namespace, Revision: 1, IsInstall: true}, nil)
	if err != nil {
		return nil, err
	}
	files, err := engine.Render(loaded, all)
	if err != nil {
		return nil, err
	}
	maps.DeleteFunc(files, func(file, _ string) bool { return strings.HasSuffix(file, "NOTES.txt") })
	_, sorted, err := releaseutil.SortManifests(files, nil, releaseutil.InstallOrder)
	if err != nil {
		return nil, err
	}
	objects := make([]string, 0, len(sorted))
	for _, one := range sorted {
		objects = append(objects, strings.Trim(one.Content, "\n")+"\n")
	}
	return objects, nil
}

// namespace is where the plain manifests install the operator.
const namespace = `apiVersion: v1
kind: Namespace
metadata:
  name: synod
  labels:
    pod-security.kubernetes.io/enforce: restricted
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
`

// Manifests returns two files for kubectl apply. The first has what Helm keeps when the chart is
// removed, and the namespace with the operator's key: a deletion of these would end all networks.
func (c Chart) Manifests() (kept, workloads []byte, err error) {
	objects, err := c.Render("synod", "synod", nil)
	if err != nil {
		return nil, nil, err
	}
	kept = []byte(namespace)
	for _, text := range objects {
		to := &workloads
		if strings.Contains(text, "helm.sh/resource-policy: keep") {
			to = &kept
		}
		text = ofHelm.ReplaceAllString(text, "")
		*to = append(append(*to, "---\n"...), text...)
	}
	return kept, workloads, nil
}

// ofHelm finds the lines that only Helm reads.
var ofHelm = regexp.MustCompile(`(?m)^ +(app.kubernetes.io/managed-by: Helm|helm.sh/.*)\n`)
