package feedspec

import (
	"encoding/json"
	"errors"
)

// Extension is the setting's key in an endpoint's openapi object, which CCF hands through unread.
const Extension = "x-synod-feed"

// Feed is the setting of one endpoint.
type Feed struct {
	Maps     []string
	Event    string // the export that makes each caller's event; "" sends all writes
	EveryRow bool   // that is meant, also for private maps
}

// Written has the keys of the setting.
type Written struct {
	Event    json.RawMessage `json:"event"`
	Maps     []string        `json:"maps,omitempty"`
	EveryRow bool            `json:"every_row,omitempty"`
	// EventMaps is what releases 0.4.0 to 0.6.0 have built of Maps, in a feed with an event. Deployed applications have it.
	EventMaps []string `json:"event_maps,omitempty"`
}

// Text returns the setting in an openapi object, or nil.
func Text(openapi json.RawMessage) json.RawMessage {
	var members map[string]json.RawMessage
	_ = json.Unmarshal(openapi, &members) // it may be anything
	return members[Extension]
}

// Of returns the feed that an openapi object declares, or nil.
func Of(openapi json.RawMessage) (*Feed, error) {
	text := Text(openapi)
	if text == nil {
		return nil, nil
	}
	var w Written
	if err := json.Unmarshal(text, &w); err != nil {
		return nil, err
	}
	feed := &Feed{Maps: w.Maps, EveryRow: w.EveryRow}
	if w.Event == nil && w.EventMaps == nil {
		return feed, nil
	}
	err := json.Unmarshal(w.Event, &feed.Event)
	if err != nil || feed.Event == "" {
		return nil, errors.New("event must be the name of an exported function")
	}
	if w.EventMaps == nil {
		return feed, nil
	}
	if w.Maps != nil {
		return nil, errors.New("use maps or event_maps, not both")
	}
	feed.Maps = w.EventMaps
	return feed, nil
}

// MakesEvents reports whether f is a feed with an event function. f may be nil.
func (f *Feed) MakesEvents() bool { return f != nil && f.Event != "" }
