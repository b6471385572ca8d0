package appdiff

import (
	"bytes"
	"slices"
	"strconv"
	"strings"

	"synod/internal/script/unittest"
)

func (m *Migration) compareTables(before, after []unittest.Table) {
	nameOf := func(t unittest.Table) string { return t.Name }
	old := byName(before, nameOf)
	next := byName(after, nameOf)
	for _, name := range names(old, next) {
		was, had := old[name]
		is, has := next[name]
		table := "table " + label(name)
		switch {
		case !had:
			m.change("%s is new", table)
		case !has:
			m.warn("%s is left behind: its rows stay stored, but the new code does not declare it. A table of another name does not get them", table)
			m.risk("the rows of %s would be left behind", table)
		default:
			m.compareVersions(table, was, is)
			m.compareDefaults(table, was, is)
			m.compareKeys(table, was, is)
			m.compareViews(table, was, is)
		}
	}
}

func (m *Migration) compareVersions(table string, was, is unittest.Table) {
	switch {
	case is.Version < was.Version:
		m.warn("%s gets a lower version, %d -> %d. The new code fails with NewerRow on rows that have version %[2]d. "+
			"That is safe only while no row has been upgraded or written", table, was.Version, is.Version)
	case is.Version > was.Version:
		m.change("%s: version %d -> %d. Its job checks all rows, and then rewrites them", table, was.Version, is.Version)
	case adoptsRows(is) && !adoptsRows(was):
		m.change("%s: its job checks and upgrades the rows that were written without synod:db", table)
	}
	upgrades := map[int64]bool{}
	for _, from := range is.Upgrades {
		upgrades[from] = true
	}
	reached := was.Version
	for upgrades[reached] {
		reached++
	}
	if reached < is.Version {
		m.warn("%s has no upgrade from version %d, so the new code cannot read rows of version %[2]d or lower. If there are any, add upgrade[%[2]d]", table, reached)
		m.unreadable = append(m.unreadable, table)
	}
	var removed []string
	for _, from := range was.Upgrades {
		if from < is.Version && !upgrades[from] {
			removed = append(removed, strconv.FormatInt(from, 10))
		}
	}
	if len(removed) > 0 {
		m.warn("%s loses its upgrade from version %s. Such rows remain unless its job has finished, and the new code cannot upgrade them. "+
			"Feeds that start before the upgrade lose intermediate writes", table, listOf(removed))
	}
}

// adoptsRows reports whether a table upgrades the rows of code without synod:db.
func adoptsRows(t unittest.Table) bool { return slices.Contains(t.Upgrades, 0) }

func (m *Migration) compareDefaults(table string, was, is unittest.Table) {
	if is.Version > was.Version && len(was.Defaults) > 0 {
		m.changesDefaults = true
	}
	if was.Version != is.Version {
		return // the upgrade gets the old defaults
	}
	for _, field := range changedDefaults(was, is) {
		switch {
		case was.Defaults[field] == nil:
			m.change("%s: rows that lack the field %s get its default", table, label(field))
		case is.Defaults[field] == nil:
			m.warn("%s loses the default of %s, so the rows that were stored without this field lack it again", table, label(field))
		default:
			m.warn("%s gets another default of %s, on which stored rows depend. Raise its version, and add upgrade[%d]", table, label(field), is.Version)
			m.changesDefaults = true
			m.unreadable = append(m.unreadable, table)
		}
	}
}

// changedDefaults returns the fields whose default is new, removed or another.
func changedDefaults(was, is unittest.Table) []string {
	return slices.DeleteFunc(names(was.Defaults, is.Defaults), func(field string) bool {
		return bytes.Equal(was.Defaults[field], is.Defaults[field])
	})
}

// readsOneOf reports whether a view may depend on one of some fields.
func readsOneOf(v unittest.View, fields []string) bool {
	for _, selector := range v.Selectors {
		if selector.Function != "" && len(fields) > 0 {
			return true
		}
		for _, path := range selector.Fields {
			field, _, _ := strings.Cut(path, ".")
			if slices.Contains(fields, field) {
				return true
			}
		}
	}
	return false
}

func hasOtherSource(was, is unittest.Table) bool { return is.Source == "" || was.Source != is.Source }

func (m *Migration) compareKeys(table string, was, is unittest.Table) {
	if was.TextKey == is.TextKey && sameSelector(was.Key, is.Key) {
		if is.KeyNeedsSource && hasOtherSource(was, is) {
			m.change("%s: its key function may use code that has changed. New rows, keys without a row, and lists are NotReady until its job has checked all rows", table)
		}
		return
	}
	meanwhile := "All calls of the table are NotReady until its job has checked that"
	if is.Key.Function != "" {
		meanwhile = "New rows, keys without a row, and lists are NotReady until its job has checked that"
	}
	m.warn("%s gets another key, %s -> %s. Rows are not moved, so this works only if each row keeps its key. %s", table, keyText(was), keyText(is), meanwhile)
	if losesKeys(was, is) {
		m.unreadable = append(m.unreadable, table)
	}
}

// losesKeys reports whether a changed key is known to differ for the stored rows. A function with another text may
// give the same keys, an upgrade may rename the key's fields, and a lower version is a rollback.
func losesKeys(was, is unittest.Table) bool {
	switch {
	case is.Version < was.Version:
		return false
	case was.TextKey != is.TextKey:
		return true
	case was.Key.Function != "" || is.Key.Function != "":
		return false
	}
	return is.Version == was.Version || len(is.Key.Fields) != len(was.Key.Fields)
}

func (m *Migration) compareViews(table string, was, is unittest.Table) {
	idOf := func(v unittest.View) string { return v.ID }
	old := byName(was.Views, idOf)
	next := byName(is.Views, idOf)
	newFormat := was.Version != is.Version || adoptsRows(was) != adoptsRows(is)
	newDefaults := changedDefaults(was, is)
	var waiting []string
	for _, id := range names(old, next) {
		before, had := old[id]
		after, has := next[id]
		switch {
		case !has:
			m.change("%s: %s is removed", table, viewText(before))
		case !had:
			m.change("%s: %s is new", table, viewText(after))
			waiting = append(waiting, label(id))
		case before.Unique != after.Unique || !slices.EqualFunc(before.Selectors, after.Selectors, sameSelector):
			m.change("%s: %s is changed", table, viewText(after))
			waiting = append(waiting, label(id))
		case newFormat, readsOneOf(after, newDefaults), hasFunctions(after) && hasOtherSource(was, is):
			waiting = append(waiting, label(id))
		}
	}
	if len(waiting) > 0 {
		m.change("%s: NotReady until its job has been through all rows: %s", table, listOf(waiting))
	}
}

func hasFunctions(v unittest.View) bool {
	return slices.ContainsFunc(v.Selectors, func(s unittest.Selector) bool { return s.Function != "" })
}

func sameSelector(a, b unittest.Selector) bool {
	return a.Function == b.Function && slices.Equal(a.Fields, b.Fields)
}

func keyText(t unittest.Table) string {
	switch {
	case t.TextKey:
		return "textKey " + excerpt(t.Key.Function)
	case t.Key.Function != "":
		return excerpt(t.Key.Function)
	}
	fields := make([]string, len(t.Key.Fields))
	for i, field := range t.Key.Fields {
		fields[i] = label(field)
	}
	return "[" + listOf(fields) + "]"
}

func viewText(v unittest.View) string {
	switch {
	case strings.HasPrefix(v.ID, "sums."):
		return "the sum " + label(v.ID)
	case v.Unique:
		return "the unique index " + label(v.ID)
	}
	return "the index " + label(v.ID)
}

func byName[T any](items []T, nameOf func(T) string) map[string]T {
	named := make(map[string]T, len(items))
	for _, item := range items {
		named[nameOf(item)] = item
	}
	return named
}
