package gov

import (
	"encoding/json"
	"strings"

	"synod/app"
)

// Documented returns the handler of /gov/api for requests with an api-version: it responds
// with the OpenAPI document of that version, or with an error if the version is unknown.
// Without api-version the handler returns false, and the front end's document is the response:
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

// document returns the OpenAPI document of a version.
func document(v version) ([]byte, error) {
	all, err := schemas()
	if err != nil {
		return nil, err
	}
	paths := object{}
	for _, r := range new(gov).routes() { // no handler is called
		if r.since <= v {
			paths["/gov"+r.path] = r.pathItem()
		}
	}
	failure := responseOf("An error with its code.", "application/json", schemaRef("Error"))
	used := map[string]object{}
	collectSchemas([]object{paths, failure}, all, used)
	apiVersion := parameter("query", "api-version", "The version of this document.", enum(versions[v]))
	apiVersion["required"] = true
	return json.MarshalIndent(object{
		"openapi": "3.0.0",
		"info": object{
			"title": "Governance of a service", "version": versions[v],
			"description": "Members submit signed messages to propose, vote and acknowledge. Anyone can read the state of governance.",
		},
		"servers": []string{},
		"paths":   paths,
		"components": object{
			"schemas":         used,
			"parameters":      object{"apiVersion": apiVersion},
			"responses":       object{"error": failure},
			"securitySchemes": object{"member_cose_sign1": object{"type": "http", "scheme": "cose_sign1", "description": "The body is signed by a member."}},
		},
	}, "", "  ")
}

// collectSchemas copies to used the schemas to which a part refers, also indirectly. So the document
// of an earlier version lacks those of later routes.
func collectSchemas(part any, all, used map[string]object) {
	switch part := part.(type) {
	case string:
		if name, ok := strings.CutPrefix(part, schemaPrefix); ok && used[name] == nil && all[name] != nil {
			used[name] = all[name]
			collectSchemas(all[name], all, used)
		}
	case object:
		for _, value := range part {
			collectSchemas(value, all, used)
		}
	case []object:
		for _, value := range part {
			collectSchemas(value, all, used)
		}
	}
}

// pathParameters are in the order in which paths have them.
var pathParameters = []struct {
	name, description string
	schema            object
}{
	{"proposalId", "A proposal's ID.", schemaRef("Id")},
	{"memberId", "A member's ID.", schemaRef("Id")},
	{"userId", "A user's ID.", schemaRef("Id")},
	{"nodeId", "A node's ID.", schemaRef("Id")},
	{"transactionId", "A transaction's ID.", schemaRef("TransactionId")},
	{"moduleName", "A module's name, percent-encoded.", object{"type": "string"}},
}

func (r route) pathItem() object {
	parameters := []object{{"$ref": "#/components/parameters/apiVersion"}}
	for _, p := range pathParameters {
		if strings.Contains(r.path, "{"+p.name+"}") {
			parameters = append(parameters, parameter("path", p.name, p.description, p.schema))
		}
	}
	op := object{"operationId": r.id, "summary": r.summary, "responses": r.responses()}
	if r.query != nil {
		op["parameters"] = r.query
	}
	if r.message == "" {
		return object{"parameters": parameters, "get": op}
	}
	signer := "an active member"
	if r.beforeActive {
		signer = "a member"
	}
	op["description"] = "Message type " + r.message + ", signed by " + signer + ". " + r.payload
	op["requestBody"] = object{"required": true, "content": object{"application/cose": object{"schema": schemaRef("Cose")}}}
	op["security"] = []object{{"member_cose_sign1": []string{}}}
	return object{"parameters": parameters, "post": op}
}

func (r route) responses() object {
	all := object{"default": object{"$ref": "#/components/responses/error"}}
	if r.returns == contentTypeJavaScript {
		all["200"] = responseOf("Success.", contentTypeJavaScript, object{"type": "string"})
	} else if r.returns != "" {
		all["200"] = responseOf("Success.", "application/json", schemaRef(r.returns))
	}
	if r.noContent != "" {
		all["204"] = object{"description": r.noContent}
	}
	return all
}

func responseOf(description, contentType string, schema object) object {
	return object{"description": description, "content": object{contentType: object{"schema": schema}}}
}

func parameter(in, name, description string, schema object) object {
	return object{"in": in, "name": name, "description": description, "required": in == "path", "schema": schema}
}
