package managedcmd

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"synod/internal/base/textfile"
	"synod/internal/cli/command"
	"synod/internal/managed/api"
	"synod/internal/member/pemfile"
)

// yamlValuesMax bounds the values of a YAML file, with those that its aliases repeat.
const yamlValuesMax = 10_000

// readRequest reads a network from JSON or YAML with the API's names.
func readRequest(env *command.Env, file string, out *networkResource) error {
	text, err := command.ReadText(env, file)
	if err != nil {
		return err
	}
	return textfile.Named(command.InputName(file), parseRequest(text, out))
}

// reportedKeys are in a network that was saved from the API or by Azure's tools. They set nothing.
var reportedKeys = []string{
	"systemData", "etag", "resourceGroup", "createdTime", "changedTime", "provisioningState",
	"runningRelease", "previousIdentities", "revision", "observedRevision", "whoCanRead",
}

func parseRequest(text []byte, out *networkResource) (err error) {
	isJSON := json.Valid(text) // YAML lacks some of JSON's escapes
	if !isJSON {
		if text, err = fromYAML(text, reflect.TypeOf(out)); err != nil {
			return err
		}
	}
	unknown, err := textfile.CheckKeys(text, out)
	unknown = slices.DeleteFunc(unknown, func(k *textfile.KeyError) bool { return slices.Contains(reportedKeys, k.Key) })
	if err == nil && len(unknown) > 0 {
		err = unknown[0]
	}
	if err == nil {
		dec := json.NewDecoder(bytes.NewReader(text))
		dec.UseNumber() // members' tags are passed on
		err = textfile.Locate(text, out, dec.Decode(out))
	}
	if key, ok := errors.AsType[*textfile.KeyError](err); ok && !isJSON {
		return errors.New(key.Message) // its position is not in the file
	}
	wrong, isWrong := errors.AsType[*textfile.ValueError](err)
	if isWrong && !isJSON {
		return errors.New(wrong.Message)
	}
	if api.Value(out.Properties.CertificateDays) == 0 { // in a file, 0 is the default
		out.Properties.CertificateDays = nil
	}
	for i := 0; err == nil && i < len(out.Properties.Members); i++ {
		if m := &out.Properties.Members[i]; strings.Count(m.Certificate, "-----BEGIN ") > 1 {
			m.Certificate, err = pemfile.MemberLeaf([]byte(m.Certificate))
		}
	}
	return err
}

// fromYAML converts one YAML document to JSON for a value of type t. sigs.k8s.io/yaml would silently change
// values, even where text is wanted: no becomes false, 007 becomes 7, and the release 1.10 becomes 1.1.
func fromYAML(text []byte, t reflect.Type) ([]byte, error) {
	var document yaml.Node
	dec := yaml.NewDecoder(bytes.NewReader(text))
	if err := dec.Decode(&document); errors.Is(err, io.EOF) {
		return []byte("{}"), nil
	} else if err != nil {
		return nil, err
	}
	for {
		var next yaml.Node
		if err := dec.Decode(&next); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return nil, err
		} else if next.Content[0].ShortTag() != "!!null" {
			return nil, fmt.Errorf("line %d: a second YAML document begins: keep one network in a file", next.Line)
		}
	}
	left := yamlValuesMax
	v, err := yamlValue(document.Content[0], t, &left)
	if err != nil {
		return nil, err
	}
	return json.Marshal(v)
}

// yamlValue converts a node. left counts down the values that may still be read.
func yamlValue(n *yaml.Node, t reflect.Type, left *int) (any, error) {
	if *left--; *left < 0 {
		return nil, fmt.Errorf("line %d: more than %d values: does an alias contain itself?", n.Line, yamlValuesMax)
	}
	switch n.Kind {
	case yaml.AliasNode:
		return yamlValue(n.Alias, t, left)
	case yaml.MappingNode:
		return yamlObject(n, t, left)
	case yaml.SequenceNode:
		inner, _ := textfile.Inner(t, "")
		list := []any{}
		for _, item := range n.Content {
			v, err := yamlValue(item, inner, left)
			if err != nil {
				return nil, err
			}
			list = append(list, v)
		}
		return list, nil
	default:
		return yamlScalar(n, t)
	}
}

func yamlObject(n *yaml.Node, t reflect.Type, left *int) (map[string]any, error) {
	for pair := range slices.Chunk(n.Content, 2) {
		if pair[0].Kind == yaml.SequenceNode || pair[0].Kind == yaml.MappingNode {
			return nil, fmt.Errorf("line %d: a key must be text, not a list or a mapping", pair[0].Line)
		}
		if pair[0].ShortTag() != "!!merge" {
			pair[0].Tag = "!!str" // Decode would drop the key null
		}
	}
	var values map[string]yaml.Node
	err := n.Decode(&values) // refuses a key that appears twice, and follows <<
	if err != nil {
		return nil, err
	}
	object := map[string]any{}
	for _, key := range slices.Sorted(maps.Keys(values)) { // so that a file always gives the same error
		value := values[key]
		inner, _ := textfile.Inner(t, key)
		object[key], err = yamlValue(&value, inner, left)
		if err != nil {
			return nil, err
		}
	}
	return object, nil
}

// yamlScalar keeps a value as it was typed. It is a number only where no text is wanted, and if it
// would be written the same again: 007, 1.10, 1e3 and dates stay text.
func yamlScalar(n *yaml.Node, t reflect.Type) (any, error) {
	for t != nil && t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	switch tag := n.ShortTag(); {
	case !strings.HasPrefix(tag, "!!") || tag == "!!binary":
		return nil, fmt.Errorf("line %d: the tag %s is not supported: put a value that begins with ! in quotes", n.Line, tag)
	case tag == "!!null":
		return nil, nil
	case t != nil && t.Kind() == reflect.String:
	case tag == "!!bool":
		return strings.EqualFold(n.Value, "true"), nil
	case tag == "!!int" || tag == "!!float":
		if f, err := strconv.ParseFloat(n.Value, 64); err == nil && strconv.FormatFloat(f, 'f', -1, 64) == n.Value {
			return f, nil
		}
	}
	return n.Value, nil
}
