package config

import (
	"fmt"
	"maps"
	"math"
	"math/big"
	"slices"
	"strconv"
	"strings"
	"time"

	"synod/internal/base/textfile"
)

const rootPath = "$"

// millisecondsMax is the longest duration in milliseconds.
const millisecondsMax = math.MaxInt64 / int64(time.Millisecond)

// Fault is one fault in a configuration.
type Fault struct {
	Path    string // JSON path, such as $.command.start.members[0]
	Message string
}

// Error has all faults of a configuration.
type Error struct {
	File   string // "" if the text did not come from a file
	Syntax bool   // the text is not JSON; the file may still be incomplete
	Faults []Fault
}

// Error returns the faults, one on each line.
func (e *Error) Error() string {
	var b strings.Builder
	b.WriteString("configuration")
	if e.File != "" {
		b.WriteString(" " + e.File)
	}
	if len(e.Faults) == 1 {
		return b.String() + ": " + e.Faults[0].Path + " " + e.Faults[0].Message
	}
	fmt.Fprintf(&b, ": %d faults:", len(e.Faults))
	for _, f := range e.Faults {
		b.WriteString("\n  " + f.Path + " " + f.Message)
	}
	return b.String()
}

// need says what the absence of a field means.
type need int

const (
	required need = iota // absent or empty is a fault
	optional             // absent or an empty text keeps the default
	nullable             // optional, and null is the same as absent
)

// reader collects faults and findings while the file is walked.
type reader struct {
	faults   []Fault
	findings []Finding
	// tolerated removes the unknown keys that are only warned of.
	tolerated []func()
	// paths, if it is not nil, gets the path of each key. Absent objects are then read as empty ones.
	paths map[string]bool
}

// knownPaths returns the paths of all keys, by reading a configuration of each command.
func knownPaths() []string {
	r := &reader{paths: map[string]bool{}}
	for _, command := range []CommandType{CommandStart, CommandJoin, CommandRecover} {
		root, _, _ := decode([]byte(`{"network":{"rpc_interfaces":{"NAME":{}}},"command":{"type":"` + command + `"}}`)) // it is JSON
		readConfig(&fields{r: r, path: rootPath, v: root}, Default())
	}
	return slices.Sorted(maps.Keys(r.paths))
}

func (r *reader) root(v *value) (*fields, bool) {
	if v.kind != "object" {
		r.faults = append(r.faults, Fault{Path: rootPath, Message: "is " + v.kind + ", want object"})
		return nil, false
	}
	return &fields{r: r, path: rootPath, v: v}, true
}

// reported returns the paths that already have a fault.
func (r *reader) reported() map[string]bool {
	m := make(map[string]bool, len(r.faults))
	for _, f := range r.faults {
		m[f.Path] = true
	}
	return m
}

// fields reads one object. Every key that is asked for is a known key; close
// refuses the others.
type fields struct {
	r     *reader
	path  string
	v     *value
	asked []string
}

func (f *fields) fault(name, message string) {
	f.r.faults = append(f.r.faults, Fault{Path: f.path + "." + name, Message: message})
}

func (f *fields) names() []string        { return f.v.keys }
func (f *fields) has(name string) bool   { return f.v.fields[name] != nil }
func (f *fields) known(names ...string)  { f.asked = append(f.asked, names...) }
func (f *fields) close()                 { f.unknown(false) }
func (f *fields) closeTolerant()         { f.unknown(true) }
func (f *fields) at(name string) string  { return f.path + "." + name }
func (f *fields) raw(name string) *value { return f.v.fields[name] }

// unknown reports keys that nobody asked for. A tolerant object may have any, with a warning,
// but none that is a known key in another case: that is a typing error which
// would silently have no effect.
func (f *fields) unknown(tolerant bool) {
	for _, key := range f.v.keys {
		if slices.Contains(f.asked, key) {
			continue
		}
		i := slices.IndexFunc(f.asked, func(k string) bool { return strings.EqualFold(k, key) })
		switch {
		case i >= 0:
			f.fault(key, "is not a known key; keys are case-sensitive: "+f.asked[i])
		case tolerant:
			f.note(key, Ignored, "is not a known key, and has no effect"+f.suggest(key))
			f.r.tolerated = append(f.r.tolerated, func() { f.v.remove(key) })
		default:
			f.fault(key, "is not a known key"+f.suggest(key))
		}
	}
}

func (f *fields) suggest(key string) string {
	return textfile.Suggest(key, slices.Compact(slices.Sorted(slices.Values(f.asked))), knownPaths())
}

// get finds a field of a kind. ok is false if the default is to stay.
func (f *fields) get(name, kind string, n need) (v *value, ok bool) {
	f.known(name)
	v = f.raw(name)
	if f.r.paths != nil {
		f.r.paths[f.at(name)] = true
	}
	switch {
	case v == nil && f.r.paths != nil && kind == "object":
		return &value{kind: kind}, true
	case v == nil:
		if n == required {
			f.fault(name, "is required")
		}
		return nil, false
	case v.kind == "null" && n == nullable:
		return nil, false
	case v.kind != kind:
		f.fault(name, "is "+v.kind+", want "+kind)
		return nil, false
	}
	return v, true
}

func (f *fields) object(name string, n need) (*fields, bool) {
	v, ok := f.get(name, "object", n)
	if !ok {
		return nil, false
	}
	return &fields{r: f.r, path: f.at(name), v: v}, true
}

// objects calls read for each element of an array of objects.
func (f *fields) objects(name string, n need, read func(*fields)) {
	v, ok := f.get(name, "array", n)
	if f.r.paths != nil {
		read(&fields{r: f.r, path: f.at(name + "[]"), v: &value{kind: "object"}})
	}
	if !ok {
		return
	}
	for i, item := range v.items {
		at := element(name, i)
		if item.kind != "object" {
			f.fault(at, "is "+item.kind+", want object")
			continue
		}
		read(&fields{r: f.r, path: f.at(at), v: item})
	}
}

func (f *fields) str(name string, to *string, n need) {
	v, ok := f.get(name, "string", n)
	switch {
	case !ok:
	case v.text != "":
		*to = v.text
	case n == required:
		f.fault(name, "is empty")
	}
}

func (f *fields) enum(name string, to *string, n need, allowed ...string) {
	v, ok := f.get(name, "string", n)
	if !ok || v.text == "" && n != required {
		return
	}
	if !slices.Contains(allowed, v.text) {
		f.fault(name, fmt.Sprintf("is %q, want one of %s", v.text, strings.Join(allowed, ", ")))
		return
	}
	*to = v.text
}

func (f *fields) strs(name string, to *[]string, n need) {
	v, ok := f.get(name, "array", n)
	if !ok {
		return
	}
	*to = make([]string, 0, len(v.items))
	for i, item := range v.items {
		at := element(name, i)
		switch {
		case item.kind != "string":
			f.fault(at, "is "+item.kind+", want string")
		case item.text == "":
			f.fault(at, "is empty")
		default:
			*to = append(*to, item.text)
		}
	}
}

func (f *fields) boolean(name string, to *bool) {
	if v, ok := f.get(name, "boolean", optional); ok {
		*to = v.truth
	}
}

// integer reads a whole number from least to 2^63-1. null keeps the default.
func (f *fields) integer(name string, to *int64, least int64) {
	v, ok := f.get(name, "number", nullable)
	if !ok {
		return
	}
	v.text = withoutFraction(v.text)
	n, err := strconv.ParseInt(v.text, 10, 64)
	switch {
	case err != nil:
		f.fault(name, "is "+v.text+", want a whole number")
	case n < least:
		f.fault(name, fmt.Sprintf("is %d, want at least %d", n, least))
	default:
		*to = n
	}
}

// withoutFraction rewrites a whole number such as 1.0 or 1e3 with digits only. Other numbers
// stay as they are.
func withoutFraction(number string) string {
	// Long numbers and exponents would take much time, and fit no integer.
	if _, exponent, _ := strings.Cut(strings.ToLower(number), "e"); len(number) > 64 || len(exponent) > 4 {
		return number
	}
	if r, ok := new(big.Rat).SetString(number); ok && r.IsInt() && r.Num().IsInt64() {
		return r.RatString()
	}
	return number
}

// milliseconds reads a duration that is written as a whole number.
func (f *fields) milliseconds(name string, to *time.Duration) {
	ms := to.Milliseconds()
	f.integer(name, &ms, 0)
	*to = time.Duration(min(ms, millisecondsMax)) * time.Millisecond
}

func (f *fields) size(name string, to *int64) {
	v, ok := f.get(name, "string", optional)
	if !ok || v.text == "" {
		return
	}
	n, err := ParseSize(v.text)
	if err != nil {
		f.fault(name, err.Error())
		return
	}
	*to = n
}

// duration reads a time string. A null (if n allows it) is 0.
func (f *fields) duration(name string, to *time.Duration, n need) {
	v, ok := f.get(name, "string", n)
	if !ok {
		if v := f.raw(name); v != nil && v.kind == "null" && n == nullable {
			*to = 0
		}
		return
	}
	if v.text == "" && n != required {
		return
	}
	d, err := ParseTime(v.text)
	if err != nil {
		f.fault(name, err.Error())
		return
	}
	*to = d
}
