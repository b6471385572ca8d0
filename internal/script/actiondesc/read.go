package actiondesc

import (
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"unicode/utf8"
)

const (
	countMax   = 200      // descriptions in a constitution
	sizeMax    = 32 << 10 // bytes of one
	depthMax   = 24       // of its JSON
	titleMax   = 60       // characters
	summaryMax = 500      // characters
)

// Description is what a constitution says about one action.
type Description struct {
	Name, Title string
	Schema      map[string]any
	At          int    // offset of the schema in the constitution
	text        string // of the schema
}

// Fault is a mistake in a description, at an offset in the constitution.
type Fault struct {
	At       int
	What, Do string
}

var (
	opening    = regexp.MustCompile(`(?:^|\n)\x{FEFF}?[ \t]*/\*[ \t]*@action[ \t]+([^ \t\r\n{*]*)`)
	actionName = regexp.MustCompile(`^[A-Za-z_][\w.-]{0,63}$`)
)

// Read returns the descriptions in their order, and a fault for each one that it cannot use.
func Read(constitution string) (all []Description, faults []Fault) {
	for at := 0; strings.Contains(constitution[at:], "@action"); { // much faster than the expression
		m := opening.FindStringSubmatchIndex(constitution[at:])
		if m == nil {
			break
		}
		d := Description{Name: constitution[at+m[2] : at+m[3]], At: at + m[1]}
		if len(all)+len(faults) == countMax {
			return all, append(faults, Fault{d.At, fmt.Sprintf("too many descriptions: the limit is %d", countMax), "remove some"})
		}
		var closed bool
		if d.text, _, closed = strings.Cut(constitution[d.At:], "*/"); !closed {
			return all, append(faults, Fault{d.At, "the description does not end", "end it with */"})
		}
		if fault := d.parse(); fault != nil {
			faults = append(faults, *fault)
		} else {
			all = append(all, d)
		}
		at = d.At + len(d.text)
	}
	return all, faults
}

func (d *Description) parse() *Fault {
	if !actionName.MatchString(d.Name) {
		return &Fault{d.At, fmt.Sprintf("cannot describe an action with the name %.80q", d.Name), "use up to 64 letters, digits, _, . and -, and begin with a letter"}
	}
	about := "the description of " + d.Name
	if len(d.text) > sizeMax {
		return &Fault{d.At, fmt.Sprintf("%s has %d bytes: the limit is %d", about, len(d.text), sizeMax), "shorten it"}
	}
	var v any
	if err := json.Unmarshal([]byte(d.text), &v); err != nil {
		at := d.At
		if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
			at += max(int(syntax.Offset)-1, 0)
		}
		return &Fault{at, about + " is not JSON: " + err.Error(), `use double quotes and no trailing commas; in a string, write */ as *\/`}
	}
	if depth(v) > depthMax {
		return &Fault{d.At, fmt.Sprintf("%s is nested too deeply: the limit is %d levels", about, depthMax), "leave out the inner schemas"}
	}
	d.Schema, _ = v.(map[string]any)
	d.Title, _ = d.Schema["title"].(string)
	// The action's real name follows the title in parentheses.
	if strings.Trim(d.Title, " ") == "" || utf8.RuneCountInString(d.Title) > titleMax || strings.ContainsAny(d.Title, "()") {
		return &Fault{d.At, about + " has no valid title", fmt.Sprintf(`give it a "title" of 1 to %d characters, without parentheses`, titleMax)}
	}
	return nil
}

func depth(v any) (n int) {
	switch v := v.(type) {
	case map[string]any:
		for _, inner := range v {
			n = max(n, depth(inner))
		}
	case []any:
		for _, inner := range v {
			n = max(n, depth(inner))
		}
	}
	return n + 1
}

// Placeholder matches the name of an argument in a summary, with its braces.
var Placeholder = regexp.MustCompile(`\{\w+\}`)

// Summary returns the sentences that voters read, with their placeholders, or "".
func (d Description) Summary() string {
	text, _ := d.Schema["summary"].(string)
	if utf8.RuneCountInString(text) > summaryMax {
		return ""
	}
	return text
}

// Required returns the names of the required arguments, in their order.
func (d Description) Required() []string { return required(d.Schema) }

func required(schema map[string]any) (names []string) {
	list, _ := schema["required"].([]any)
	for _, v := range list {
		if name, ok := v.(string); ok {
			names = append(names, name)
		}
	}
	return names
}
