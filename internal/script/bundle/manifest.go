package bundle

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"sort"
	"strings"

	"synod/internal/base/origins"
	"synod/internal/base/textfile"
)

// endpoint is what the packer needs to know of one entry of app.json.
type endpoint struct {
	where    string // endpoints.<path>.<method>
	module   string // js_module as written, "" if it was missing
	function string
	openapi  json.RawMessage
	mayWrite bool
}

// properties is an endpoint's entry; members that are not named here are kept
// in the bundle but not looked at (CCF: include/ccf/endpoint.h).
type properties struct {
	JSModule            *string           `json:"js_module"`
	JSFunction          *string           `json:"js_function"`
	ForwardingRequired  *string           `json:"forwarding_required"`
	RedirectionStrategy *string           `json:"redirection_strategy"`
	AuthnPolicies       []json.RawMessage `json:"authn_policies"`
	Mode                *string           `json:"mode"`
	OpenAPI             json.RawMessage   `json:"openapi"`
	OpenAPIHidden       json.RawMessage   `json:"openapi_hidden"`
	InterpreterReuse    json.RawMessage   `json:"interpreter_reuse"`
}

// manifestKeys has the keys that app.json may have.
type manifestKeys struct {
	Endpoints    map[string]map[string]properties `json:"endpoints"`
	CORS         *origins.Setting                 `json:"cors"`
	AccessTables []string                         `json:"access_tables"`
}

var (
	methods      = []string{"DELETE", "GET", "HEAD", "OPTIONS", "PATCH", "POST", "PUT"}
	modes        = []string{"readwrite", "readonly", "historical"}
	forwarding   = []string{"sometimes", "always", "never"}
	redirections = []string{"none", "to_primary", "to_backup"}
	policies     = []string{"user_cert", "member_cert", "any_cert", "jwt", "user_cose_sign1", "no_auth"}
)

// parseManifest reads the content of app.json, adding what is wrong to fs
// under the given file name. Endpoints come in order of path and method.
func parseManifest(b []byte, file string, fs *faults) []endpoint {
	fault := func(where, text, hint string) {
		fs.add(Fault{File: file, Where: where, Text: text, Hint: hint})
	}
	var top struct {
		Endpoints    map[string]map[string]json.RawMessage `json:"endpoints"`
		CORS         json.RawMessage                       `json:"cors"`
		AccessTables json.RawMessage                       `json:"access_tables"`
	}
	_, err := textfile.CheckKeys(b, new(manifestKeys))
	if twice, ok := errors.AsType[*textfile.KeyError](err); ok {
		fs.add(Fault{File: file, Line: twice.Line, Column: twice.Column, Text: twice.Message})
		return nil
	}
	if err := decodeOne(b, &top); err != nil {
		line, col := position(b, err)
		fs.add(Fault{
			File: file, Line: line, Column: col, Text: err.Error(),
			Hint: `app.json is {"endpoints":{"/path":{"get":{"js_module":…,"js_function":…,…}}}}`,
		})
		return nil
	}
	if top.Endpoints == nil {
		fault("endpoints", "is missing", `list the application's endpoints by path and method`)
		return nil
	}
	checkCORS(top.CORS, fault)
	checkAccessTables(top.AccessTables, fault)
	var out []endpoint
	for _, path := range sortedKeys(top.Endpoints) {
		if !strings.HasPrefix(path, "/") {
			fault("endpoints."+path, "the path does not start with /", "")
		}
		for _, method := range sortedKeys(top.Endpoints[path]) {
			where := "endpoints." + path + "." + method
			if !slices.Contains(methods, strings.ToUpper(method)) {
				fault(where, "is not an HTTP method", "use one of "+strings.ToLower(strings.Join(methods, ", ")))
				continue
			}
			var p properties
			if err := decodeOne(top.Endpoints[path][method], &p); err != nil {
				fault(where, err.Error(), "")
				continue
			}
			out = append(out, checkProperties(p, where, fault))
		}
	}
	return out
}

// unknownKeys names the keys of app.json that nodes ignore. CCF accepts them, so they are
// warnings. Keys that begin with x- or $ are there for other tools.
func unknownKeys(b []byte, file string) (warnings []string) {
	unknown, _ := textfile.CheckKeys(b, new(manifestKeys)) // parseManifest reports the error
	for _, key := range unknown {
		text := key.Message
		switch {
		case strings.HasPrefix(key.Key, "x-synod-"):
			text = fmt.Sprintf(`%q has no effect here: move it into the endpoint's "openapi" object`, key.Key)
		case strings.HasPrefix(key.Key, "x-"), strings.HasPrefix(key.Key, "$"):
			continue
		}
		warnings = append(warnings, Fault{File: file, Line: key.Line, Column: key.Column, Text: text}.String())
	}
	return warnings
}

func checkProperties(p properties, where string, fault func(where, text, hint string)) endpoint {
	e := endpoint{where: where, openapi: p.OpenAPI, mayWrite: p.Mode != nil && *p.Mode == "readwrite"}
	needText := func(name string, v *string) string {
		if v == nil || *v == "" {
			fault(where+"."+name, "is missing", "")
			return ""
		}
		return *v
	}
	oneOf := func(name string, v *string, allowed []string, required bool) {
		switch {
		case v == nil && required:
			fault(where+"."+name, "is missing", "use one of "+strings.Join(allowed, ", "))
		case v != nil && *v == "" && !required: // absent
		case v != nil && !slices.Contains(allowed, *v):
			fault(where+"."+name, fmt.Sprintf("%q is not known", *v), "use one of "+strings.Join(allowed, ", "))
		}
	}
	e.module = needText("js_module", p.JSModule)
	e.function = needText("js_function", p.JSFunction)
	oneOf("mode", p.Mode, modes, true)
	oneOf("forwarding_required", p.ForwardingRequired, forwarding, false)
	oneOf("redirection_strategy", p.RedirectionStrategy, redirections, false)
	if p.AuthnPolicies == nil {
		fault(where+".authn_policies", "is missing", `use [] for an endpoint that everyone may call`)
	}
	for i, raw := range p.AuthnPolicies {
		checkPolicy(raw, fmt.Sprintf("%s.authn_policies[%d]", where, i), fault)
	}
	if t := bytes.TrimSpace(p.OpenAPI); len(t) > 0 && t[0] != '{' && string(t) != "null" && string(t) != `""` {
		fault(where+".openapi", "is not an object", "")
	}
	e.checkFeed(fault)
	return e
}

func checkPolicy(raw json.RawMessage, where string, fault func(where, text, hint string)) {
	known := "use one of " + strings.Join(policies, ", ")
	var name string
	if json.Unmarshal(raw, &name) == nil {
		if !slices.Contains(policies, name) {
			fault(where, fmt.Sprintf("%q is not known", name), known)
		}
		return
	}
	var all struct {
		AllOf []string `json:"all_of"`
	}
	if json.Unmarshal(raw, &all) != nil || len(all.AllOf) == 0 {
		fault(where, `is neither a policy's name nor {"all_of":[names]}`, known)
		return
	}
	for _, name := range all.AllOf {
		if !slices.Contains(policies, name) {
			fault(where+".all_of", fmt.Sprintf("%q is not known", name), known)
		}
	}
}

// editEndpoints returns checked metadata without the key drop, after edit has changed each endpoint.
func editEndpoints(metadata []byte, drop string, edit func(properties map[string]json.RawMessage) error) ([]byte, error) {
	var top map[string]json.RawMessage
	var endpoints map[string]map[string]map[string]json.RawMessage
	err := json.Unmarshal(metadata, &top)
	err = errors.Join(err, json.Unmarshal(top["endpoints"], &endpoints))
	for _, byMethod := range endpoints {
		for _, properties := range byMethod {
			err = errors.Join(err, edit(properties))
		}
	}
	if err == nil {
		top["endpoints"], err = json.Marshal(endpoints)
	}
	if err != nil {
		return nil, fmt.Errorf("rewrite the endpoints of app.json: %w", err)
	}
	if drop != "" {
		delete(top, drop)
	}
	return json.Marshal(top)
}

func decodeOne(b []byte, v any) error {
	dec := json.NewDecoder(bytes.NewReader(b))
	if err := dec.Decode(v); err != nil {
		if errors.Is(err, io.EOF) {
			return errors.New("is empty")
		}
		wrong, isWrong := errors.AsType[*textfile.ValueError](textfile.Locate(b, v, err))
		if isWrong {
			return wrongValue{wrong}
		}
		return err
	}
	if _, err := dec.Token(); !errors.Is(err, io.EOF) {
		return errors.New("there is data after the JSON value")
	}
	return nil
}

// wrongValue leaves the position out of the message, because a Fault has it apart.
type wrongValue struct{ *textfile.ValueError }

func (e wrongValue) Error() string { return e.Message }

// position finds line and column of a JSON error, or 0, 0.
func position(b []byte, err error) (line, column int) {
	var offset int64
	var syntax *json.SyntaxError
	var typ *json.UnmarshalTypeError
	switch {
	case errors.As(err, &syntax):
		offset = syntax.Offset
	case errors.As(err, &typ):
		offset = typ.Offset
	case errors.Is(err, io.ErrUnexpectedEOF):
		offset = int64(len(b))
	default:
		return 0, 0
	}
	return textfile.Position(b, max(int(offset)-1, 0))
}

func sortedKeys[V any](m map[string]V) []string {
	keys := make([]string, 0, len(m))
	for k := range m {
		keys = append(keys, k)
	}
	sort.Strings(keys)
	return keys
}
