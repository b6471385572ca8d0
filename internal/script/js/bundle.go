package js

import "synod/internal/store/tables"

// BundleMetadata is the content of an application's app.json. Endpoints are sorted by path
// and then by method, in any case.
type BundleMetadata struct {
	Endpoints map[string]map[string]tables.EndpointProperties `json:"endpoints"`
}
