package bundle

import (
	"encoding/json"
	"fmt"

	"synod/internal/base/accesstables"
	"synod/internal/base/origins"
)

// checkCORS looks at the value of cors in app.json, which may be absent.
func checkCORS(raw json.RawMessage, fault func(where, text, hint string)) {
	if raw == nil {
		return
	}
	var s origins.Setting
	if json.Unmarshal(raw, &s) != nil || s.Origins == nil {
		fault("cors", "has no list of origins", `use {"origins": ["https://shop.example"]}`)
		return
	}
	for i, origin := range s.Origins {
		if err := origins.Check(origin); err != nil {
			fault(fmt.Sprintf("cors.origins[%d]", i), err.Error(), "")
		}
	}
}

// checkAccessTables looks at the value of access_tables in app.json, which may be absent.
func checkAccessTables(raw json.RawMessage, fault func(where, text, hint string)) {
	var names []string
	if raw != nil && json.Unmarshal(raw, &names) != nil {
		fault("access_tables", "is not a list of names", `use ["public:roles"]`)
		return
	}
	for i, name := range names {
		if err := accesstables.Check(name); err != nil {
			fault(fmt.Sprintf("access_tables[%d]", i), err.Error(), "")
		}
	}
}

// spreadSettings moves the settings at the top of checked metadata into each endpoint, where nodes find them.
func spreadSettings(metadata []byte) ([]byte, error) {
	var top struct {
		CORS         *origins.Setting `json:"cors"`
		AccessTables []string         `json:"access_tables"`
	}
	err := json.Unmarshal(metadata, &top)
	if err == nil && top.CORS != nil {
		metadata, err = spread(metadata, "cors", origins.Extension, top.CORS)
	}
	if err == nil && top.AccessTables != nil {
		metadata, err = spread(metadata, "access_tables", accesstables.Extension, top.AccessTables)
	}
	return metadata, err
}

// spread replaces a key at the top of metadata by an extension in the openapi object of each endpoint.
func spread(metadata []byte, key, extension string, value any) ([]byte, error) {
	return editEndpoints(metadata, key, func(properties map[string]json.RawMessage) error {
		return setExtension(properties, extension, value)
	})
}

// setExtension sets a member of an endpoint's openapi object.
func setExtension(properties map[string]json.RawMessage, extension string, value any) (err error) {
	var operation map[string]json.RawMessage
	if json.Unmarshal(properties["openapi"], &operation) != nil || operation == nil { // absent, null or ""
		operation = map[string]json.RawMessage{}
	}
	operation[extension], err = json.Marshal(value)
	if err != nil {
		return err
	}
	properties["openapi"], err = json.Marshal(operation)
	return err
}
