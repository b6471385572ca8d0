//go:build e2e

package verifiers

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"reflect"
	"regexp"
	"slices"
	"strings"
)

// path leads to a part of a JSON value.
type path []any

// pathsIn returns the paths of all parts of a value. Of each list, the seed chooses one element.
func pathsIn(value any, prefix path, random *rand.Rand) (all []path) {
	var steps []any
	switch value := value.(type) {
	case object:
		for _, name := range slices.Sorted(maps.Keys(value)) {
			steps = append(steps, name)
		}
	case []any:
		if len(value) > 0 {
			steps = append(steps, random.IntN(len(value)))
		}
	}
	for _, step := range steps {
		p := append(slices.Clone(prefix), step)
		all = append(all, p)
		all = append(all, pathsIn(at(value, step), p, random)...)
	}
	return all
}

var generatedName = regexp.MustCompile(`\b(\d+|[0-9a-f]{64}|left|right)\b`)

// String leaves out what differs between runs, so that -run can select a cell again.
func (p path) String() string {
	return generatedName.ReplaceAllString(strings.ReplaceAll(statement(p), " ", "."), "n")
}

// with returns a copy of a document in which a value is at the path.
func with(document []byte, value any, p ...any) []byte {
	if len(p) == 0 {
		return encode(value)
	}
	root := decode(document)
	switch parent := at(root, p[:len(p)-1]...).(type) {
	case object:
		parent[p[len(p)-1].(string)] = value
	case []any:
		parent[p[len(p)-1].(int)] = value
	default:
		panic(fmt.Sprintf("the document has no %v", p))
	}
	return encode(root)
}

// without returns a copy of a document that lacks the part at the path.
func without(document []byte, p ...any) []byte {
	above, last := p[:len(p)-1], p[len(p)-1]
	parent := at(decode(document), above...)
	if index, inList := last.(int); inList {
		return with(document, slices.Delete(parent.([]any), index, index+1), above...)
	}
	delete(parent.(object), last.(string))
	return with(document, parent, above...)
}

// changeDigit changes the first character to one that is valid in decimal, hex and base64.
func changeDigit(text []byte) {
	if text[0] == '1' {
		text[0] = '2'
	} else {
		text[0] = '1'
	}
}

// changedValue returns a similar value that can still be parsed, or nil for an object or a list.
func changedValue(value any, random *rand.Rand) any {
	switch value := value.(type) {
	case bool:
		return !value
	case float64:
		return value + 1
	case string:
		// Long values end with a signature, and then with padding or the last line of PEM.
		text := []byte(cmp.Or(value, "0"))
		index := len(text) - 1
		if len(text) >= 64 {
			index -= 32 + random.IntN(32)
		}
		changeDigit(text[index:])
		return string(text)
	}
	return nil
}

// jsonAlterations alters each part of a document in each way. foreign is the same document of another service.
func (w *world) jsonAlterations(document, foreign []byte, random *rand.Rand) (list []input) {
	list = append(list, input{column: unsignedEnd, name: "a second document", data: slices.Concat(document, []byte("\n"), foreign)})
	root, foreignRoot := decode(document), decode(foreign)
	for _, p := range pathsIn(root, nil, random) {
		add := func(col column, how string, data []byte) {
			list = append(list, input{column: col, name: p.String() + how, data: data, generated: true})
		}
		value := at(root, p...)
		add(omitted, "", without(document, p...))
		if theirs := at(foreignRoot, p...); theirs != nil && !reflect.DeepEqual(theirs, value) {
			add(anotherService, "", with(document, theirs, p...))
		}
		different := changedValue(value, random)
		if different != nil {
			add(changed, "", with(document, different, p...))
		}
		if name, inObject := p[len(p)-1].(string); inObject && different != nil {
			// Parsers disagree on which of two equal names counts, and on whether case matters.
			marked := with(document, "MARK", p...)
			twice := func(first any, secondName string, second any) []byte {
				return bytes.Replace(marked, []byte(`"MARK"`), fmt.Appendf(nil, "%s,%q:%s", encode(first), secondName, encode(second)), 1)
			}
			add(repeated, "", twice(different, name, value))
			add(renamed, "", twice(different, strings.ToUpper(name), value))
		}
		if elements := slices.Clone(listAt(value)); len(elements) > 0 {
			add(repeated, "", with(document, slices.Concat(elements, elements[:1]), p...))
			if len(elements) > 1 {
				slices.Reverse(elements)
				add(reordered, "", with(document, elements, p...))
			}
		}
		if text := textAt(value); strings.HasPrefix(text, "-----BEGIN CERTIFICATE") {
			add(secondCertificate, " at the end", with(document, text+w.other.certificate, p...))
			add(secondCertificate, " at the start", with(document, w.other.certificate+text, p...))
		}
	}
	return list
}
