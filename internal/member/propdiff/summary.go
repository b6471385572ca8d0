package propdiff

import (
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"synod/internal/script/actiondesc"
	"synod/internal/store/tables"
)

const (
	summaryValueMax = 200 // characters. A digest stays whole: a proposer could find other code with the same first digits
	summaryItemsMax = 256
)

var plainWord = regexp.MustCompile(`^[\w./-]+$`)

// Summary says what an action means with its arguments, in the constitution's words. It is "" for an action that is
// built in, or that has no summary. portal/src/summary.ts does the same; portal/src/testdata/summaries.json tests both.
func (d Described) Summary(a tables.ProposedAction) string {
	if titles()[a.Name] != "" {
		return ""
	}
	var args map[string]any
	_ = json.Unmarshal(a.Args, &args) // an unreadable argument is shown as missing
	return Visible(actiondesc.Placeholder.ReplaceAllStringFunc(d[a.Name].Summary(), func(p string) string {
		return argumentInWords(args[p[1:len(p)-1]])
	}))
}

func argumentInWords(v any) string {
	var items []string
	switch v := v.(type) {
	case []any:
		for _, item := range v {
			items = append(items, valueInWords(item))
		}
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(v)) {
			items = append(items, valueInWords(v[key])+" for "+valueInWords(key))
		}
	default:
		return valueInWords(v)
	}
	if len(items) > summaryItemsMax {
		items = append(items[:summaryItemsMax], fmt.Sprintf("%d more", len(items)-summaryItemsMax))
	}
	switch last := len(items) - 1; last {
	case -1:
		return "none"
	case 0:
		return items[0]
	default:
		return strings.Join(items[:last], ", ") + " and " + items[last]
	}
}

// valueInWords quotes a text that could pass for words of the constitution, because the proposer has chosen it.
func valueInWords(v any) string {
	switch v := v.(type) {
	case bool:
		return strconv.FormatBool(v)
	case float64:
		const inexact = 1 << 53
		if v > -inexact && v < inexact {
			text, _ := json.Marshal(v) // as JavaScript writes it
			return string(text)
		}
	case string:
		runes := []rune(v)
		if len(runes) > summaryValueMax {
			v = string(runes[:summaryValueMax]) + "…"
		}
		if plainWord.MatchString(v) {
			return v
		}
		return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(v) + `"`
	}
	return "?"
}
