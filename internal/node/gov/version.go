package gov

import (
	"slices"
	"strings"

	"synod"
	"synod/app"
)

// version is an index into versions. An endpoint of a version also exists in later ones.
type version int

const (
	preview version = iota
	v1
)

var versions = [...]string{preview: "2023-06-01-preview", v1: "2024-07-01"}

// latest is the api-version that means the newest one. It is also the default.
const latest = "latest"

// check refuses an api-version that is unknown or older than v (CCF:
// src/node/gov/api_version.h).
func (v version) check(c *app.Context) error {
	asked, ok := c.Query("api-version")
	if !ok || asked == latest || slices.Contains(versions[v:], asked) {
		return nil
	}
	return synod.Errorf(400, synod.CodeUnsupportedAPIVersionValue,
		"Unsupported api-version '%s'. The supported api-versions are: %s, %s", asked, strings.Join(versions[v:], ", "), latest)
}
