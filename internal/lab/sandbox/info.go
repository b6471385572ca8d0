package sandbox

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"synod/internal/base/hint"
	"synod/internal/store/keyfile"
	"synod/internal/store/wholefile"
)

// Info describes an open sandbox. It is also in sandbox.json of its directory.
type Info struct {
	URL         string   `json:"url"`
	Dir         string   `json:"dir"`
	Ledger      string   `json:"ledger"` // directory of the first node's ledger
	ServiceCert string   `json:"service_cert"`
	TrustFile   string   `json:"trust_file,omitempty"`
	Members     []string `json:"members"` // names for --as
	User        string   `json:"user"`    // prefix of the files user0_cert.pem and user0_privk.pem
	Users       []string `json:"users"`   // all users, including User
	App         string   `json:"app"`
	OpenSeconds float64  `json:"open_seconds"`
	Commands    []string `json:"commands"`
	// Others has the nodes except the first.
	Others []*Node `json:"others,omitempty"`
}

// info describes the open service and writes sandbox.json.
func (s *sandbox) info(r *service, bundleJSON []byte, took time.Duration) (*Info, error) {
	info := &Info{
		URL: r.url, Dir: s.dir, Ledger: s.storage(0, "ledger"), ServiceCert: s.path("service_cert.pem"), User: s.path("user0"),
		TrustFile: r.trustFile, Others: r.described, App: s.App, OpenSeconds: took.Round(time.Millisecond).Seconds(),
	}
	for i := range s.Members {
		info.Members = append(info.Members, s.path(memberName(i)))
	}
	for i := range s.Users {
		info.Users = append(info.Users, s.path(userName(i)))
	}
	info.Commands = append([]string{info.curl("GET", "/node/network", nil, false)}, info.appCommands(bundleJSON)...)
	if s.LedgerType != "" {
		info.Commands = s.ledgerCommands(info)
	} else if s.native {
		info.Commands = append(info.Commands, info.curl("GET", "/app/api", nil, false))
	}
	text, err := json.MarshalIndent(info, "", "  ")
	if err != nil {
		return nil, fmt.Errorf("encode result: %w", err)
	}
	// A script that waits for this file must not see half of it.
	if err := wholefile.Write(s.path("sandbox.json"), append(text, '\n'), 0o644); err != nil {
		return nil, fmt.Errorf("write result: %w", err)
	}
	return info, nil
}

// curl is a command that works as it is.
func (i *Info) curl(method, path string, body []byte, asUser bool) string {
	parts := []string{"curl -sS --cacert", hint.Quote(i.ServiceCert)}
	if asUser {
		cert, key := keyfile.Names(i.User)
		parts = append(parts, "--cert", hint.Quote(cert), "--key", hint.Quote(key))
	}
	if method != "GET" {
		parts = append(parts, "-X", method)
	}
	if body != nil {
		parts = append(parts, "-H 'content-type: application/json' --data", hint.Quote(string(body)))
	}
	return strings.Join(append(parts, hint.Quote(i.URL+path)), " ")
}

// operation is the part of an endpoint's entry that a command is made of.
type operation struct {
	AuthnPolicies []json.RawMessage `json:"authn_policies"`
	OpenAPI       struct {
		Jobs       bool `json:"x-synod-jobs"` // the build has added it
		Parameters []struct {
			Name     string `json:"name"`
			In       string `json:"in"`
			Required bool   `json:"required"`
			Example  any    `json:"example"`
		} `json:"parameters"`
		RequestBody *struct {
			Content map[string]struct {
				Example json.RawMessage `json:"example"`
			} `json:"content"`
		} `json:"requestBody"`
	} `json:"openapi"`
}

// appCommands makes a command for each endpoint whose OpenAPI examples say
// enough: first those that write, so that those that read find something.
func (i *Info) appCommands(bundleJSON []byte) []string {
	var b struct {
		Metadata struct {
			Endpoints map[string]map[string]operation `json:"endpoints"`
		} `json:"metadata"`
	}
	if bundleJSON == nil || json.Unmarshal(bundleJSON, &b) != nil {
		return nil
	}
	paths := slices.Sorted(maps.Keys(b.Metadata.Endpoints))
	var out []string
	const shownMax = 8
	for _, method := range []string{"POST", "PUT", "GET"} {
		for _, path := range paths {
			for name, op := range b.Metadata.Endpoints[path] {
				if strings.ToUpper(name) != method || op.OpenAPI.Jobs || len(out) >= shownMax {
					continue
				}
				if target, body, ok := op.example(method, path); ok {
					out = append(out, i.curl(method, "/app"+target, body, !op.anybody()))
				}
			}
		}
	}
	return out
}

// anybody says that no client certificate is needed.
func (op *operation) anybody() bool {
	return len(op.AuthnPolicies) == 0 || slices.ContainsFunc(op.AuthnPolicies, func(p json.RawMessage) bool { return string(p) == `"no_auth"` })
}

// example fills in a path and a body; ok is false when something is missing.
func (op *operation) example(method, path string) (target string, body []byte, ok bool) {
	query := url.Values{}
	for _, p := range op.OpenAPI.Parameters {
		switch {
		case p.Example == nil && !p.Required:
		case p.Example == nil:
			return "", nil, false
		case p.In == "path":
			path = strings.ReplaceAll(path, "{"+p.Name+"}", url.PathEscape(fmt.Sprint(p.Example)))
		case p.In == "query":
			query.Set(p.Name, fmt.Sprint(p.Example))
		}
	}
	if strings.Contains(path, "{") {
		return "", nil, false
	}
	if len(query) > 0 {
		path += "?" + query.Encode()
	}
	if method == "GET" {
		return path, nil, true
	}
	if op.OpenAPI.RequestBody == nil {
		return "", nil, false
	}
	example := op.OpenAPI.RequestBody.Content["application/json"].Example
	return path, example, example != nil
}
