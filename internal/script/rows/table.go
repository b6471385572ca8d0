package rows

import (
	"cmp"
	"encoding/json"
	"errors"
	"slices"
	"strconv"
	"strings"

	"synod"
	"synod/internal/base/jsonwalk"
)

// Host is the transaction of a request, and its limits. If the request may not go on, a method does not return.
type Host interface {
	Get(mapName string, key []byte) ([]byte, bool)
	// Range returns at most limit entries with from <= key < to.
	Range(mapName string, from, to []byte, reverse bool, limit int) []Entry
	VersionOfPreviousWrite(mapName string, key []byte) (synod.SeqNo, bool)
	Put(mapName string, key, value []byte)
	Delete(mapName string, key []byte)

	// Spend counts work on so many bytes toward the time limit.
	Spend(bytes int)
	// Hold says that a result has grown to so many bytes.
	Hold(bytes int)

	// Compute returns the JSON of the shares that the application's functions give a row. A computed key is
	// among them as "key", in the form of an index's share.
	Compute(row []byte) (shares []byte, ok bool)
	// Upgrade returns a row of an older version in the table's.
	Upgrade(row []byte, version int64, key []byte) (upgraded []byte, ok bool)
}

// Entry is a key of a map with its value.
type Entry struct{ Key, Value []byte }

// Table is a table as the running code declares it.
type Table struct {
	name     string
	findings string // the map of the job's check
	version  int64
	head     []byte // of the envelopes of this version
	key      view
	views    []view
	defaults []member
	computes bool // whether the key or a view is computed
	// places numbers the members of a row that fields and defaults need, so that one pass finds all.
	places map[string]int
}

// A view is an index or a sum. The key is described like an index.
type view struct {
	id       string
	unique   bool
	computed bool
	fields   []field
	amount   field // of a sum
}

// A field is a member of a row, and the further steps of a path such as price.minor.
type field struct {
	place int
	path  []string
}

// A member has the default for a row that lacks it.
type member struct {
	place int
	value []byte
	text  []byte // "name":value
}

// declaration is what described.ts writes.
type declaration struct {
	Name     string
	Version  int64
	Key      declaredView
	Views    []declaredView
	Defaults string // the JSON of an object, or empty
}

type declaredView struct {
	ID     string
	Unique bool
	Fields []string // nil if the view is computed
	Amount string
}

const (
	indexPrefix = "by."
	sumPrefix   = "sums."
	keyID       = "key"
)

// Names can be private, so no error of this package has one, or any stored value.
var errDeclaration = errors.New("the description of the table is malformed")

// ParseTable reads the description of a table.
func ParseTable(text []byte) (*Table, error) {
	var d declaration
	err := json.Unmarshal(text, &d)
	if err != nil || d.Version < 1 {
		return nil, errDeclaration
	}
	t := &Table{name: d.Name, findings: d.Name + "#check", version: d.Version, places: map[string]int{}}
	t.head = []byte(envelopeStart + strconv.FormatInt(d.Version, 10) + offsetName)
	d.Key.ID = keyID
	t.key = t.newView(d.Key)
	for _, v := range d.Views {
		if !isViewID(v.ID) {
			return nil, errDeclaration
		}
		t.views = append(t.views, t.newView(v))
	}
	defaults := []byte(cmp.Or(d.Defaults, "{}"))
	if defaults[0] != '{' || !json.Valid(defaults) {
		return nil, errDeclaration
	}
	w := jsonwalk.New(defaults)
	for w.Enter(); w.More(); {
		name := w.Value()
		value := w.Value()
		place := t.placeOf(string(jsonwalk.Unquote(name)))
		t.defaults = append(t.defaults, member{place, value, slices.Concat(name, []byte{':'}, value)})
	}
	return t, nil
}

func (t *Table) newView(d declaredView) view {
	v := view{id: d.ID, unique: d.Unique, computed: d.Fields == nil}
	t.computes = t.computes || v.computed
	for _, name := range d.Fields {
		v.fields = append(v.fields, t.newField(name))
	}
	if isSum(d.ID) && !v.computed {
		v.amount = t.newField(d.Amount)
	}
	return v
}

func (t *Table) newField(name string) field {
	path := strings.Split(name, ".")
	return field{t.placeOf(path[0]), path[1:]}
}

func (t *Table) placeOf(name string) int {
	place, known := t.places[name]
	if !known {
		place = len(t.places)
		t.places[name] = place
	}
	return place
}

func (t *Table) mapOf(id string) string { return t.name + "#" + id }

func isSum(id string) bool { return strings.HasPrefix(id, sumPrefix) }

// isViewID accepts only what needs no escapes in JSON.
func isViewID(id string) bool {
	needsEscape := strings.ContainsFunc(id, func(r rune) bool { return r < ' ' || r > '~' || r == '"' || r == '\\' })
	return !needsEscape && (isSum(id) || strings.HasPrefix(id, indexPrefix))
}
