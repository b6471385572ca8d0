package main

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	utilyaml "k8s.io/apimachinery/pkg/util/yaml"
	"sigs.k8s.io/yaml"

	"synod/internal/base/textfile"
	"synod/operator/api/v1alpha1"
)

// manifestMax bounds a manifest on standard input, in bytes.
const manifestMax = 16 << 20

// manifest is a file with one network, and with any resources that it needs.
type manifest struct {
	network v1alpha1.Network
	// written is the network as the file has it. The typed one would replace the cluster's defaults by zeros.
	written *unstructured.Unstructured
	others  []*unstructured.Unstructured
}

// readManifest reads YAML or JSON from a file, or for "-" from standard input.
func (p *session) readManifest(file string) (*manifest, error) {
	text, err := p.readText(file)
	if err != nil {
		return nil, err
	}
	m := &manifest{}
	documents := utilyaml.NewYAMLReader(bufio.NewReader(bytes.NewReader(text)))
	for {
		document, err := documents.Read()
		if errors.Is(err, io.EOF) {
			break
		}
		if err == nil {
			err = m.add(document)
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
	}
	if m.written == nil {
		return nil, fmt.Errorf("%s has no resource of the kind Network and the apiVersion %s", file, v1alpha1.GroupVersion)
	}
	return m, nil
}

func (p *session) readText(file string) ([]byte, error) {
	if file != "-" {
		return textfile.Read(file)
	}
	text, err := textfile.ReadAll(p.in, manifestMax)
	if err != nil {
		return nil, err
	}
	return textfile.Decode(text)
}

func (m *manifest) add(document []byte) error {
	text, err := yaml.YAMLToJSONStrict(document)
	if err != nil || string(text) == "null" { // only comments
		return err
	}
	object := &unstructured.Unstructured{}
	if err := object.UnmarshalJSON(text); err != nil {
		return errors.New("a document is not a resource with apiVersion and kind") // the cause would quote it, and it may be a Secret
	}
	if object.GroupVersionKind() != v1alpha1.GroupVersion.WithKind("Network") {
		m.others = append(m.others, object)
		return nil
	}
	if m.written != nil {
		return errors.New("it has several networks: put each into a file of its own")
	}
	m.written = object
	// Unknown fields are refused: with a misspelled encryptionKey, the charter would give the operator the share.
	return runtime.DefaultUnstructuredConverter.FromUnstructuredWithValidation(object.Object, &m.network, true)
}
