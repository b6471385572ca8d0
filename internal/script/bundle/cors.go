package bundle

import (
	"encoding/json"
	"fmt"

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

// spreadCORS moves cors from the top of checked metadata into each endpoint, where nodes find it.
func spreadCORS(metadata []byte) ([]byte, error) {
	var top struct {
		CORS *origins.Setting `json:"cors"`
	}
	if err := json.Unmarshal(metadata, &top); err != nil || top.CORS == nil {
		return metadata, err
	}
	return editEndpoints(metadata, "cors", func(properties map[string]json.RawMessage) (err error) {
		var operation map[string]json.RawMessage
		if json.Unmarshal(properties["openapi"], &operation) != nil || operation == nil { // absent, null or ""
			operation = map[string]json.RawMessage{}
		}
		if operation[origins.Extension], err = json.Marshal(top.CORS); err != nil {
			return err
		}
		properties["openapi"], err = json.Marshal(operation)
		return err
	})
}
