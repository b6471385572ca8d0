package gov

import (
	_ "embed" // used for the document
	"encoding/json"
	"strings"

	"synod"
	"synod/app"
)

// openAPI describes the latest version of the API.
//
//go:embed openapi/gov.json
var openAPI []byte

// Documented returns the handler of /gov/api for requests with an api-version: it responds
// with the OpenAPI document of that version, or with an error if the version is unknown.
// Without api-version the handler returns false, and the generated document is the response:
// that of the classic API.
func Documented() (func(c *app.Context) (bool, error), error) {
	documents := map[string][]byte{}
	for v, name := range versions {
		doc, err := document(version(v))
		if err != nil {
			return nil, err
		}
		documents[name], documents[latest] = doc, doc
	}
	return func(c *app.Context) (bool, error) {
		name, ok := c.Query("api-version")
		if !ok {
			return false, nil
		}
		if err := preview.check(c); err != nil {
			return true, err
		}
		c.Bytes("application/json", documents[name])
		return true, nil
	}, nil
}

// laterPaths has the paths that are new in each version.
var laterPaths = map[version][]string{
	v1: {"/service/javascript-app", "/service/javascript-modules", "/service/javascript-modules/{moduleName}"},
}

// document returns openAPI without the paths that were added after version v.
func document(v version) ([]byte, error) {
	var doc struct {
		OpenAPI    string                     `json:"openapi"`
		Info       map[string]string          `json:"info"`
		Servers    []string                   `json:"servers"`
		Paths      map[string]json.RawMessage `json:"paths"`
		Components struct {
			Schemas         map[string]json.RawMessage `json:"schemas"`
			Parameters      map[string]map[string]any  `json:"parameters"`
			Responses       json.RawMessage            `json:"responses"`
			SecuritySchemes json.RawMessage            `json:"securitySchemes"`
		} `json:"components"`
	}
	if err := json.Unmarshal(openAPI, &doc); err != nil {
		return nil, synod.Errorf(500, synod.CodeInternalError, "the OpenAPI document of governance: %s", err)
	}
	doc.Info["version"] = versions[v]
	doc.Components.Parameters["apiVersion"]["schema"] = map[string]any{"type": "string", "enum": []string{versions[v]}}
	for later, paths := range laterPaths {
		for _, path := range paths {
			if later > v {
				delete(doc.Paths, "/gov"+path)
			}
		}
	}
	// Remove schemas without references. This can make further schemas unused, so repeat
	// it.
	for {
		text, err := json.MarshalIndent(doc, "", "  ")
		if err != nil {
			return nil, err
		}
		unused := false
		for name := range doc.Components.Schemas {
			if !strings.Contains(string(text), `"#/components/schemas/`+name+`"`) {
				delete(doc.Components.Schemas, name)
				unused = true
			}
		}
		if !unused {
			return text, nil
		}
	}
}
