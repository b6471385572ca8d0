package sharedstate

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

var (
	// A primitive has no brackets or regular expression, and neither has the content of a frozen object.
	constant = regexp.MustCompile(`^const \S+ = ((?:[^()\[\]{}/>]| / )*|Object\.freeze\([\[{][^()\[\]{}/>]*[\]}]\));\n$`)
	quoted   = regexp.MustCompile(`"[^"\\\n]*"`)
	function = regexp.MustCompile(`^((async )?function\b|const \S+ = (async )?(function\b(?s:.*)\};\n$|\([^()]*\) => ))`)
	// constantOfCall and returnOfCall end where the called name begins.
	constantOfCall = regexp.MustCompile(`^const \S+ = $`)
	returnOfCall   = regexp.MustCompile(`^const \S+ = \([^()]*\) => $|\n  return $`)
	call           = regexp.MustCompile(`^(\.table)?\(`)

	endOfOption    = regexp.MustCompile(`^(,| \}|\n)`)
	optionsOnLines = regexp.MustCompile(`^const \S+ = (\S+\.)?table\(("[^"]*"|[\w$.]+), \{\n`)
	rowCheckLines  = regexp.MustCompile(`\n  (schema|upgrade)\b.*(\n   .*|\n  [\])}].*)*`)
	schemaInLine   = regexp.MustCompile(`^(const \S+ = (?:\S+\.)?table\((?:"[^"]*"|[\w$.]+), \{[^{}\n]*) (schema: [\w$]+)`)

	readOfGlobals = regexp.MustCompile(`\bglobalThis\.ccf\b|\.prototype\.[\w$]+\.(call|apply)\(`)
	useOfGlobals  = regexp.MustCompile(`\bglobalThis\b|\beval\(|\.prototype\b|__proto__|\b` + builtIns + `\.[\w$]+ ?[?|]*=[^=]|\.(assign|definePropert\w+|set)\(` + builtIns + `,`)

	assignment    = regexp.MustCompile(`^(\.[\w$]+|\[[^\]\n]*\])*( (\*\*|<<|>>>?|&&|\|\||\?\?|[-+*/%&|^])?= |\+\+|--)`)
	changingStart = regexp.MustCompile(`(\bdelete |\bObject\.assign\(|\+\+|--)$`)
	collection    = regexp.MustCompile(`^\S+ \S+ = (/\* @__PURE__ \*/ )?(\[|new (Map|Set)\b)`)
	changingCall  = regexp.MustCompile(`^\.(set|add|delete|clear|push|pop|shift|unshift|splice)\(`)
)

const builtIns = `(Array|BigInt|Date|Intl|JSON|Math|Number|Object|RegExp|String|Uint8Array|ccf)`

// MayChangeGlobals reports whether some code may change the global object or a built-in one.
func MayChangeGlobals(code string) bool {
	return useOfGlobals.MatchString(readOfGlobals.ReplaceAllString(code, ""))
}

// withoutRowChecks takes the schema and the upgrades out of a table's declaration. No stored key or sum depends on them,
// and handlers share the schema's library.
func withoutRowChecks(text string) (rest, checks string) {
	if optionsOnLines.MatchString(text) {
		return rowCheckLines.ReplaceAllString(text, ""), strings.Join(rowCheckLines.FindAllString(text, -1), "")
	}
	// Only right after the brace is the short form surely an option, and no argument in a function.
	long := strings.Replace(text, ", { schema, ", ", { schema: schema, ", 1)
	found := schemaInLine.FindStringSubmatch(long)
	if found == nil {
		return text, ""
	}
	return found[1] + long[len(found[0]):], found[2]
}

type statements = map[*statement]bool

// Graph knows through which statements a value can pass. Two are linked if one mentions the other, unless the
// mentioned one holds no state: a table, a primitive constant, or a function that uses only those.
type Graph struct {
	*program
	tables    statements // those that declare a constant which is a table
	stateless statements
	links     map[*statement][]*statement
}

// NewGraph takes all files of an application, by name.
func NewGraph(files map[string]File) *Graph {
	p := readProgram(files)
	s := &Graph{program: p, tables: statements{}, stateless: statements{p.table: true}, links: map[*statement][]*statement{}}
	for _, each := range p.all {
		s.tables[each] = s.callsTable(each, constantOfCall, statements{})
		s.stateless[each] = s.tables[each] || function.MatchString(each.text) || constant.MatchString(quoted.ReplaceAllString(each.text, ""))
	}
	for _, each := range p.all {
		for _, m := range each.mentions {
			// A function is an object too, and its name may be a variable. A table only calls its options.
			isCalled := strings.HasPrefix(m.after, "(") || s.tables[each] && isOption(m)
			if !isCalled && function.MatchString(m.target.text) {
				s.stateless[m.target] = false
			}
		}
	}
	hasState := func(m mention) bool { return !s.stateless[m.target] }
	for changed := true; changed; {
		changed = false
		for _, each := range p.all {
			if s.stateless[each] && !s.tables[each] && slices.ContainsFunc(each.mentions, hasState) {
				s.stateless[each], changed = false, true
			}
		}
	}
	for _, each := range p.all {
		for _, m := range each.mentions {
			if hasState(m) {
				s.links[each] = append(s.links[each], m.target)
				s.links[m.target] = append(s.links[m.target], each)
			}
		}
	}
	return s
}

func isOption(m mention) bool {
	return strings.HasSuffix(m.before, ": ") && endOfOption.MatchString(m.after)
}

// callsTable reports whether a statement calls table, or a function that returns such a call, at a place.
func (s *Graph) callsTable(caller *statement, place *regexp.Regexp, seen statements) bool {
	seen[caller] = true
	return slices.ContainsFunc(caller.mentions, func(m mention) bool {
		if !call.MatchString(m.after) || seen[m.target] || !place.MatchString(m.before) {
			return false
		}
		return m.target == s.table || function.MatchString(m.target.text) && s.callsTable(m.target, returnOfCall, seen)
	})
}

// walk returns some statements, and all to which next leads from them.
func walk(from []*statement, next func(*statement) []*statement) statements {
	found := statements{}
	for todo := slices.Clone(from); len(todo) > 0; todo = todo[1:] {
		if !found[todo[0]] {
			found[todo[0]] = true
			todo = append(todo, next(todo[0])...)
		}
	}
	return found
}

// mentioned returns the statements that some use, as far as follow allows.
func mentioned(from []*statement, follow func(*statement) bool) statements {
	return walk(from, func(each *statement) (targets []*statement) {
		for _, m := range each.mentions {
			if follow(m.target) {
				targets = append(targets, m.target)
			}
		}
		return targets
	})
}

func (s *Graph) usedBy(from ...*statement) statements {
	return mentioned(from, func(target *statement) bool { return !s.tables[target] })
}

// Verdict is about the tables that a file declares while it loads.
type Verdict struct {
	// IsPrivate says that the file declares tables, and that only its source can reach the values which they use.
	IsPrivate bool
	// Change says how another file changes such a value. It is empty if none is seen to.
	Change string
}

// Judge takes a file, and its source.
func (s *Graph) Judge(file string, source map[string]bool) Verdict {
	declarations := slices.DeleteFunc(slices.Clone(s.files[file].statements), func(each *statement) bool { return !s.usedBy(each)[s.table] })
	if len(declarations) == 0 {
		return Verdict{}
	}
	linked := walk(append(slices.Clone(declarations), s.globals), func(each *statement) []*statement { return s.links[each] })
	isShared := slices.ContainsFunc(s.all, func(each *statement) bool { return linked[each] && !source[each.file] })
	if isShared {
		return Verdict{Change: s.changeFromOutside(declarations, source)}
	}
	return Verdict{IsPrivate: true}
}

// changeFromOutside says how a file outside the source changes a value that some declarations use, or returns "".
// The table's own functions may change such a value, as a cache does.
func (s *Graph) changeFromOutside(declarations []*statement, source map[string]bool) string {
	used := s.usedBy(declarations...)
	for _, file := range sortedKeys(s.files) {
		if source[file] {
			continue
		}
		run := mentioned(s.files[file].statements, func(target *statement) bool { return function.MatchString(target.text) })
		for _, each := range s.all {
			if !run[each] || used[each] {
				continue
			}
			for _, m := range each.mentions {
				if used[m.target] && !s.stateless[m.target] && m.target.name != "" && m.isChange() {
					return fmt.Sprintf("%s changes %s of %s", file, m.target.name, m.target.file)
				}
			}
		}
	}
	return ""
}

func (m mention) isChange() bool {
	return assignment.MatchString(m.after) || changingStart.MatchString(lastLine(m.before)) ||
		collection.MatchString(m.target.text) && changingCall.MatchString(m.after)
}
