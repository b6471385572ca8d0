package needs

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"synod/internal/script/feedspec"
)

// Extension is the key of the List in an endpoint's openapi object.
const Extension = "x-synod-needs"

// What an application can need. Both came with firstRelease.
const (
	Range     = "range"
	FeedEvent = "feed-event"
)

const firstRelease = "Synod 0.4.0"

var (
	// older matches what /node/version says before firstRelease, and the usual names of those releases.
	older   = regexp.MustCompile(`^(ccf-\d|(synod-|v)?0\.[0-3]\.\d)`)
	ofSynod = regexp.MustCompile(`^synod-\d+\.\d+\.\d`)
)

// Lacking reports whether a version, or the name of a release, is known to lack all needs.
func Lacking(version string) bool { return older.MatchString(version) }

// Known reports whether Lacking can judge a version.
func Known(version string) bool { return Lacking(version) || ofSynod.MatchString(version) }

// List has the needs of an application.
type List []string

// Of returns the needs that app.json states, or the response of /gov/service/javascript-app?case=original.
func Of(metadata []byte) (List, error) {
	var manifest struct {
		Endpoints map[string]map[string]struct{ OpenAPI json.RawMessage }
	}
	if err := json.Unmarshal(metadata, &manifest); err != nil {
		return nil, fmt.Errorf("read the application's endpoints: %w", err)
	}
	var stated List
	for _, methods := range manifest.Endpoints {
		for _, e := range methods {
			stated = append(stated, ofEndpoint(e.OpenAPI)...)
		}
	}
	return stated.With(), nil
}

func ofEndpoint(openapi json.RawMessage) List {
	var marked struct {
		Needs List `json:"x-synod-needs"`
	}
	_ = json.Unmarshal(openapi, &marked) // it may be anything
	feed, _ := feedspec.Of(openapi)      // nil if it is malformed
	if feed.MakesEvents() {
		return append(marked.Needs, FeedEvent)
	}
	return marked.Needs
}

// With returns the known needs of l and more, once each and in a fixed order.
func (l List) With(more ...string) List {
	return slices.DeleteFunc(List{Range, FeedEvent}, func(need string) bool {
		return !slices.Contains(l, need) && !slices.Contains(more, need)
	})
}

// String returns a clause for messages.
func (l List) String() string {
	words := strings.NewReplacer(Range, "range() of ccf.kv, as synod:db does", FeedEvent, "a feed's event function")
	return "the application needs " + firstRelease + " or later, because it uses " + words.Replace(strings.Join(l, ", and "))
}
