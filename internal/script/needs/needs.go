package needs

import (
	"context"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"synod/internal/script/feedspec"
)

// Extension is the key of the List in an endpoint's openapi object.
const Extension = "x-synod-needs"

// What an application can need.
const (
	Range       = "range"
	FeedEvent   = "feed-event"
	Savepoints  = "savepoints"
	Rows1       = "rows1"
	Hold        = "hold"
	Attestation = "attestation"
	ECDH        = "ecdh"
)

// A need has a name, the words for it in messages, and the oldest release whose nodes meet it.
// Releases before oldest.Release do not count. CCF's nodes meet no need.
type need struct {
	name, words string
	since       release
}

// known has each need, in the order of a List. To add one, also let bundle.Needs find it.
var known = []need{
	{Range, "range() of ccf.kv, as synod:db does", release{0, 6, 0}},
	{FeedEvent, "a feed's event function", release{0, 6, 0}},
	{Savepoints, "atomic, insertMany or putMany of synod:db", release{0, 6, 0}},
	{Rows1, "synod:db", release{0, 7, 0}},
	{Hold, "ccf.rpc.holdUntilCommitted", release{0, 7, 0}},
	{Attestation, "ccf.attestation", release{0, 7, 0}},
	{ECDH, "ECDH", release{0, 7, 0}},
}

func (n need) isLackedBy(version string) bool {
	r, isRelease := releaseOf(version)
	return IsCCF(version) || isRelease && r.IsBefore(n.since)
}

// LackingAny reports whether a version, or the name of a release, is known to lack a need.
func LackingAny(version string) bool {
	return slices.ContainsFunc(known, func(n need) bool { return n.isLackedBy(version) })
}

// List has the needs of an application.
type List []string

// Of returns the needs that app.json states.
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

// Deployed returns the needs of the application that a service runs. read is Client.Governance, or works like it.
func Deployed(ctx context.Context, read func(ctx context.Context, path string, out any) error) (List, error) {
	var endpoints json.RawMessage
	err := read(ctx, "service/javascript-app?case=original", &endpoints)
	if err != nil {
		return nil, err
	}
	return Of(endpoints)
}

// marks matches an endpoint's needs, also where the bundle's JSON is a string in a script.
var marks = regexp.MustCompile(Extension + `[\\"\s]*:\s*\[([^\]]*)\]`)

// In returns the needs of a bundle that is a part of some text, such as a constitution that installs it.
func In(text []byte) List {
	var stated List
	for _, found := range marks.FindAllSubmatch(text, -1) {
		stated = append(stated, strings.FieldsFunc(string(found[1]), func(r rune) bool { return strings.ContainsRune("\\\", \t\r\n", r) })...)
	}
	return stated.With()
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
	var all List
	for _, n := range slices.Concat(l, more).needs() {
		all = append(all, n.name)
	}
	return all
}

func (l List) needs() []need {
	return slices.DeleteFunc(slices.Clone(known), func(n need) bool { return !slices.Contains(l, n.name) })
}

// IsLackedBy reports whether a version, or the name of a release, is known to lack one of these needs.
func (l List) IsLackedBy(version string) bool {
	return slices.ContainsFunc(l.needs(), func(n need) bool { return n.isLackedBy(version) })
}

// String returns a clause for messages. It names the newest release among the needs, and the needs that demand it.
func (l List) String() string {
	var newest release
	var words []string
	for _, n := range l.needs() {
		if newest.IsBefore(n.since) {
			newest = n.since
			words = nil
		}
		if n.since == newest {
			words = append(words, n.words)
		}
	}
	return fmt.Sprintf("the application needs Synod %s or later, because it uses %s", newest, strings.Join(words, ", and "))
}
