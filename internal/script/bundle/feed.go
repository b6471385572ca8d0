package bundle

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"synod/internal/base/textfile"
	"synod/internal/script/feedspec"
)

// feedWhere is the place of an endpoint's feed in app.json; see docs/develop/history.md#offer-a-feed.
func (e endpoint) feedWhere() string { return e.where + ".openapi." + feedspec.Extension }

// feed returns nil if the endpoint is no feed, or checkFeed refuses it.
func (e endpoint) feed() *feedspec.Feed {
	feed, _ := feedspec.Of(e.openapi)
	return feed
}

// checkFeed looks at the form of an endpoint's feed, which may be absent.
func (e endpoint) checkFeed(fault func(where, text, hint string)) {
	const hint = `use {"maps": ["records"], "event": "toEvent"}`
	feed, err := feedspec.Of(e.openapi)
	switch {
	case err != nil:
		fault(e.feedWhere(), err.Error(), hint)
	case feed != nil && len(feed.Maps) == 0:
		fault(e.feedWhere(), "names no maps", hint)
	}
}

// checkEvent compares an endpoint's feed with the exports of its module.
func (e endpoint) checkEvent(exports []string, found *faults) {
	feed := e.feed()
	if feed.MakesEvents() {
		if !slices.Contains(exports, feed.Event) {
			found.add(Fault{
				File: "app.json", Where: e.feedWhere() + ".event",
				Text: fmt.Sprintf("module %s has no export %q", e.module, feed.Event),
				Hint: "export a function (request, change) that returns the caller's event",
			})
		}
		return
	}
	if isUndecided(feed) {
		found.add(Fault{File: "app.json", Where: e.feedWhere(), Text: undecidedText, Hint: undecidedHint})
	}
	// An unknown key that names an export is probably meant as the event. Other unknown keys are only warnings.
	var members map[string]any
	_ = json.Unmarshal(feedspec.Text(e.openapi), &members) // none, if it is no feed
	for _, key := range sortedKeys(members) {
		name, _ := members[key].(string)
		if slices.Contains(exports, name) {
			found.add(Fault{
				File: "app.json", Where: e.feedWhere() + "." + key,
				Text: "is not known, so each follower would get every row", Hint: fmt.Sprintf(`use "event": %q`, name),
			})
		}
	}
}

const (
	undecidedText = "has a private map, and does not say who gets which rows, so nodes refuse each follower"
	undecidedHint = `name a function in "event" that chooses what a caller gets. If each follower may read all rows, add "every_row": true`
)

// isUndecided reports whether app.ServeChanges would refuse a feed, which may be nil.
func isUndecided(feed *feedspec.Feed) bool {
	isPrivate := func(name string) bool { return !strings.HasPrefix(name, "public:") }
	return feed != nil && !feed.MakesEvents() && !feed.EveryRow && slices.ContainsFunc(feed.Maps, isPrivate)
}

// feedWarnings names the feeds of checked metadata that do not work as their author means.
func feedWarnings(metadata []byte, file string) (warnings []string) {
	for _, e := range parseManifest(metadata, file, new(faults)) {
		feed := e.feed()
		if feed == nil {
			continue
		}
		warn := func(text string) {
			warnings = append(warnings, Fault{File: file, Where: e.feedWhere(), Text: text}.String())
		}
		unknown, _ := textfile.CheckKeys(feedspec.Text(e.openapi), new(feedspec.Written)) // parseManifest reports the error
		for _, key := range unknown {
			warn(key.Message)
		}
		if isUndecided(feed) { // in a bundle that is built already
			warn(undecidedText + ": " + undecidedHint)
		}
	}
	return warnings
}
