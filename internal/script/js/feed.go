package js

import (
	"errors"
	"fmt"
	"slices"

	"synod"
	"synod/app"
	"synod/internal/script/feedspec"
	"synod/internal/store/tables"
)

// feedMapsMax bounds the maps of one feed.
const feedMapsMax = 32

// feedOf returns the feed that an endpoint is, nil if it is none.
func feedOf(e *app.Endpoint) (*feedspec.Feed, error) {
	feed, err := feedspec.Of(e.OpenAPI)
	switch {
	case err != nil:
		return nil, fmt.Errorf("%s: %w", feedspec.Extension, err)
	case feed == nil:
		return nil, nil
	case len(feed.Maps) == 0 || len(feed.Maps) > feedMapsMax:
		return nil, fmt.Errorf("%s: name 1 to %d maps", feedspec.Extension, feedMapsMax)
	case e.Method != "GET" || e.Mode == app.ReadWrite:
		return nil, errors.New(feedspec.Extension + ": only a GET endpoint of mode readonly or historical can be a feed")
	}
	for _, name := range feed.Maps {
		if kind := tables.Access(name); !kind.Public && kind.Category != tables.Application {
			return nil, fmt.Errorf("%s: an application cannot publish changes of the map %s", feedspec.Extension, name)
		}
	}
	return feed, nil
}

// follow serves a request to a feed. The endpoint's function says first whether the
// caller may follow: a result other than 2xx is the response.
func (s *scriptApp) follow(c *app.Context, e *scriptEndpoint, host AppHost) error {
	if c.Node() == nil {
		return synod.Errorf(500, synod.CodeInternalError, "Feed failed: %s", errNoHistory)
	}
	if err := s.runOn(c, e, host, nil); err != nil {
		return err
	}
	resp := c.Response()
	if resp.Status != 0 && (resp.Status < 200 || resp.Status > 299) {
		return nil
	}
	resp.Body = nil
	if slices.ContainsFunc(e.feed.Maps, s.forbidsReading) {
		return synod.Errorf(403, synod.CodeAuthorizationFailed, "The feed names a map that scripts must not read.")
	}
	feed := app.Feed{Maps: e.feed.Maps, EveryRow: e.feed.EveryRow}
	if e.feed.MakesEvents() {
		feed.Event = s.event
	}
	return app.ServeChanges(c, feed)
}

// forbidsReading reports whether a native application keeps a map from its scripts.
func (s *scriptApp) forbidsReading(name string) bool {
	if s.space == nil {
		return false
	}
	permit, _ := s.space.restricted(name, permitRead, "")
	return permit&permitRead == 0
}
