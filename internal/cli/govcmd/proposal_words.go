package govcmd

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"synod/internal/cli/command"
	"synod/internal/member/propdiff"
	"synod/internal/store/tables"
)

// actionInWords returns a sentence for an action, and a line for each of its values. Only the bundle of an application
// is counted instead: the changes, which a vote shows below, have its code and its endpoints.
func (r *review) actionInWords(action any, raw json.RawMessage) string {
	fields, _ := action.(map[string]any)
	name, named := fields["name"].(string)
	args, hasArgs := fields["args"].(map[string]any)
	usual := named && (len(fields) == 1 || (len(fields) == 2 && hasArgs))
	if !usual {
		return "not a name with arguments\n" + valueLines("  action", cut(action))
	}
	var out strings.Builder
	sentence := r.described.Title(fmt.Appendf(nil, `{"actions":[%s]}`, raw), r.names)
	realName := " (" + fieldName(name) + ")" // the title of a described action ends with it already
	out.WriteString(strings.TrimSuffix(sentence, realName) + realName + "\n")
	for _, key := range slices.Sorted(maps.Keys(args)) { // every argument is shown
		bundle, isObject := args[key].(map[string]any)
		if name == "set_js_app" && key == "bundle" && isObject {
			modules, _ := bundle["modules"].([]any)
			fmt.Fprintf(&out, "  bundle: %s, and the endpoints. synod proposal diff compares them with the present ones\n", command.Counted(len(modules), "module"))
			continue
		}
		out.WriteString(valueLines("  "+fieldName(key), cut(args[key])))
	}
	return out.String()
}

func summariesOf(described propdiff.Described, body []byte) (summaries []string) {
	actions, _ := tables.ProposedActions(body) // an unreadable proposal has none
	for _, a := range actions {
		summary := described.Summary(a)
		if summary != "" {
			summaries = append(summaries, summary)
		}
	}
	return summaries
}

func (r *review) printSummaries(w io.Writer) {
	for _, summary := range r.Summaries {
		printField(w, "means", summary)
	}
}

// valueLines has a line for each text, number and empty value in a JSON value. Texts keep their quotation marks,
// so that none can pass for a number, or for another line.
func valueLines(path string, value any) string {
	var out strings.Builder
	switch v := value.(type) {
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(v)) {
			out.WriteString(valueLines(path+"."+fieldName(key), v[key]))
		}
	case []any:
		for i, element := range v {
			out.WriteString(valueLines(fmt.Sprintf("%s[%d]", path, i), element))
		}
	case string:
		return fmt.Sprintf("%s: %q\n", path, v)
	}
	if out.Len() > 0 {
		return out.String()
	}
	text, _ := json.Marshal(value) // it was JSON before
	return fmt.Sprintf("%s: %s\n", path, text)
}

var plainName = regexp.MustCompile(`^\w+$`)

// fieldName quotes a name that could pass for a path or for a sentence.
func fieldName(name string) string {
	if plainName.MatchString(name) {
		return name
	}
	return strconv.Quote(name)
}

// endpointInWords replaces the JSON of an endpoint with a line for each property. If these lines would hide a
// difference, the row stays as it is.
func endpointInWords(c propdiff.Change) propdiff.Change {
	lines := func(value []byte) (text []byte) {
		properties := propdiff.Fields(c.Table, value)
		for _, name := range slices.Sorted(maps.Keys(properties)) {
			text = fmt.Appendf(text, "%s: %s\n", name, properties[name])
		}
		return append(text, extensionLines(value)...)
	}
	before, after := lines(c.Old), lines(c.New)
	if slices.Equal(before, after) || (before == nil) != (c.Old == nil) || (after == nil) != (c.New == nil) {
		return c
	}
	c.Old, c.New = before, after
	return c
}

// extensionLines has the extensions in the description of an endpoint. The rest of a description is only for readers, and
// so is shown as a digest. But nodes act on extensions: x-synod-cors, for one, says which web pages may call.
func extensionLines(endpoint []byte) string {
	var row map[string]any
	in := json.NewDecoder(bytes.NewReader(endpoint))
	in.UseNumber()
	_ = in.Decode(&row) // propdiff.Fields shows a row that is no object
	description, _ := row["openapi"].(map[string]any)
	var out strings.Builder
	for _, name := range slices.Sorted(maps.Keys(description)) {
		if strings.HasPrefix(strings.ToLower(name), "x-") { // a decoder may ignore the case
			out.WriteString(valueLines(fieldName(name), description[name]))
		}
	}
	return out.String()
}
