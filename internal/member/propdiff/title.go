package propdiff

import (
	"cmp"
	"context"
	_ "embed" // titles.json
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"unicode"

	"synod/internal/govwire"
	"synod/internal/govwire/displayname"
	"synod/internal/script/actiondesc"
	"synod/internal/store/tables"
)

// titlesFile has a sentence for each action. {name} stands for that argument, and {name?Yes:No} for the
// second word if the argument is false, else for the first. The portal has the
// same file, and its own code for the arguments; portal/src/testdata/titles.json tests both.
//
//go:embed titles.json
var titlesFile []byte

var titles = sync.OnceValue(func() map[string]string {
	all := map[string]string{}
	if err := json.Unmarshal(titlesFile, &all); err != nil {
		panic(fmt.Sprintf("titles.json: %s", err))
	}
	return all
})

// valueMax is how much of an argument a title shows, in characters.
const valueMax = 60

// Described has a constitution's descriptions of its own actions, by name. It may be nil.
type Described map[string]actiondesc.Description

// DescribedIn reads the descriptions in a constitution. Of two for one action, the last counts.
func DescribedIn(constitution string) Described {
	all, _ := actiondesc.Read(constitution) // the lint reports faults
	described := Described{}
	for _, d := range all {
		described[d.Name] = d
	}
	return described
}

// DescribedBy reads the descriptions in the constitution of a service.
func DescribedBy(ctx context.Context, read Reader) (Described, error) {
	var text []byte
	if err := read(ctx, govwire.ResourceConstitution, &text); err != nil {
		return nil, err
	}
	return DescribedIn(string(text)), nil
}

// Title says in one line what a proposal does, with the copy's names and constitution.
func (s *State) Title(body []byte) string {
	tx := s.store.Begin()
	defer tx.Release()
	row, _ := tx.Get(tables.Constitution, tables.UnitKey())
	return cmp.Or(ReplacementTitle(s.Replacement(body)), DescribedInRow(row).Title(body, s.Names()))
}

// DescribedInRow is DescribedIn for the value in the constitution's table.
func DescribedInRow(row []byte) Described { return DescribedIn(textOf(row)) }

// Title says in one line what a proposal does. names has the names of members and users by ID; a nil
// map is allowed. The title has no line breaks and no invisible characters.
func (d Described) Title(body []byte, names map[string]string) string {
	actions, err := tables.ProposedActions(body)
	if err != nil || len(actions) == 0 {
		return "Unreadable proposal"
	}
	ofSeat := d.seatTitle(actions, names)
	if ofSeat != "" {
		return ofSeat
	}
	first := 0
	for i, a := range actions {
		if d.weight(a) > d.weight(actions[first]) {
			first = i
		}
	}
	title := d.sentence(actions[first], names)
	switch more := len(actions) - 1; more {
	case 0:
	case 1:
		title += ", and 1 more change"
	default:
		title += fmt.Sprintf(", and %d more changes", more)
	}
	var fields map[string]json.RawMessage
	_ = json.Unmarshal(body, &fields) // it has actions
	if string(fields["suspend"]) == "true" {
		title += " (the proposer says that a recovery has undone this; a rejection lets these users in)"
	}
	return title
}

// weights are the actions that a title names first, the weightiest last. Otherwise a harmless action
// could hide them.
var weights = []string{"set_recovery_threshold", "set_member", "remove_member", "remove_js_app", "set_js_app", RetentionAction, "set_constitution"}

func (d Described) weight(a tables.ProposedAction) int {
	action := a.Name
	if action == RetentionAction && policyIn(a) == (tables.RetentionPolicy{}) {
		return -1 // it deletes nothing
	}
	if i := slices.Index(weights, action); i >= 0 {
		return i + 1
	}
	if _, ok := titles()[action]; ok {
		return -1
	}
	if _, ok := d[action]; ok {
		return 0 // a friendly title must not hide one of weights
	}
	return len(weights) // as much as the weightiest
}

var (
	placeholder = regexp.MustCompile(`\{[a-z_]+\}`)
	choice      = regexp.MustCompile(`\{([a-z_]+)\?(\w+):(\w+)\}`)
)

func (d Described) sentence(a tables.ProposedAction, names map[string]string) string {
	var args map[string]any
	_ = json.Unmarshal(a.Args, &args) // the service refuses others
	pattern, ok := titles()[a.Name]
	if !ok {
		return d.ownSentence(a.Name, args)
	}
	replaces, _ := args["replaces"].(string)
	if a.Name == "set_user" && replaces != "" {
		pattern = "Give user {replaces} the certificate of {cert}"
	}
	pattern = choice.ReplaceAllStringFunc(pattern, func(c string) string {
		parts := choice.FindStringSubmatch(c)
		if args[parts[1]] == false {
			return parts[3]
		}
		return parts[2]
	})
	return placeholder.ReplaceAllStringFunc(pattern, func(p string) string {
		switch name := p[1 : len(p)-1]; name {
		case "cert":
			data := args["member_data"]
			if data == nil {
				data = args["user_data"]
			}
			cert, _ := args[name].(string)
			if known := displayname.Of(data, cert); known != "" {
				return shown(known, nil)
			}
			return "without a name"
		case "bundle":
			return endpointCount(args[name])
		case "retention":
			return retentionTitle(policyIn(a))
		default:
			return shown(args[name], names)
		}
	})
}

// ownSentence is for an action that is not built in: its title, its first required argument, and its
// real name.
func (d Described) ownSentence(action string, args map[string]any) string {
	description, ok := d[action]
	if !ok {
		return "Unknown action " + shown(action, nil)
	}
	title := Visible(description.Title)
	if required := description.Required(); len(required) > 0 {
		if value := shown(args[required[0]], nil); value != "" && value != "?" {
			title += ": " + value
		}
	}
	return title + " (" + action + ")"
}

func endpointCount(bundle any) string {
	n := 0
	metadata, _ := field(bundle, "metadata").(map[string]any)
	endpoints, _ := metadata["endpoints"].(map[string]any)
	for _, methods := range endpoints {
		m, _ := methods.(map[string]any)
		n += len(m)
	}
	if n == 1 {
		return "1 endpoint"
	}
	return strconv.Itoa(n) + " endpoints"
}

func field(v any, name string) any {
	fields, _ := v.(map[string]any)
	return fields[name]
}

var digest = regexp.MustCompile(`^[0-9a-f]{64,128}$`)

// shown returns an argument as a part of a title.
func shown(v any, names map[string]string) string {
	var text string
	switch v := v.(type) {
	case string:
		text = v
	case float64:
		text = strconv.FormatFloat(v, 'f', -1, 64)
	case bool:
		text = strconv.FormatBool(v)
	default:
		return "?"
	}
	if name := names[text]; name != "" {
		return shown(name, nil)
	}
	if digest.MatchString(text) {
		return text[:8] + "…" + text[len(text)-4:]
	}
	runes := []rune(text)
	if len(runes) > valueMax {
		runes = append(runes[:valueMax:valueMax], '…')
	}
	return Visible(string(runes))
}

// Visible replaces control characters and invisible characters by their code points, so that a text
// of somebody else cannot change how the text around it looks.
func Visible(s string) string {
	var out strings.Builder
	for _, r := range s {
		switch {
		case unicode.In(r, unicode.Cc, unicode.Cf, unicode.Zl, unicode.Zp, unicode.Other_Default_Ignorable_Code_Point, unicode.Variation_Selector):
			fmt.Fprintf(&out, "⟨U+%04X⟩", r)
		default:
			out.WriteRune(r)
		}
	}
	return out.String()
}
