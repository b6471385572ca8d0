package app

import (
	"slices"

	"synod/internal/base/origins"
)

// AllowOrigins lets web pages of these origins call the application, as cors in app.json does. An origin
// has the form https://shop.example. "*" allows all pages, but not with a client certificate.
// AllowOrigins panics for other text.
func (a *App) AllowOrigins(list ...string) *App {
	for _, origin := range list {
		if err := origins.Check(origin); err != nil {
			panic("app: " + err.Error())
		}
	}
	a.origins = append(a.origins, list...)
	return a
}

// AllowedOrigins returns the origins of AllowOrigins.
func (a *App) AllowedOrigins() []string { return slices.Clone(a.origins) }
