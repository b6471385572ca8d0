//go:build e2e

package leaks

import (
	"cmp"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"synod/app"
	"synod/e2e/harness"
	"synod/internal/ledgerapp"
	"synod/internal/ledgerapp/wire"
	"synod/internal/node/nodeapi"
)

const (
	nobody        = "nobody"
	ledgerVersion = "api-version=" + wire.APIVersion
	govVersion    = "api-version=2024-07-01"
)

// route is a line of testdata/routes.txt.
type route struct {
	who, method, path, query string
}

func (r route) isRead() bool { return r.method == http.MethodGet || r.method == http.MethodHead }

// table returns the routes in some sections of the table. It fails unless they are exactly the listed ones.
func (s *service) table(listed map[string]bool, sections ...string) []route {
	var routes []route
	var section string
	untried := maps.Clone(listed)
	for line := range strings.Lines(harness.ReadText(s.t, "testdata/routes.txt")) {
		fields := strings.Fields(line)
		switch {
		case len(fields) == 0 || fields[0] == "#":
		case len(fields) == 1:
			section = strings.Trim(fields[0], "[]")
		case slices.Contains(sections, section):
			if !slices.Contains([]string{nobody, "user", "member"}, fields[0]) {
				s.t.Fatalf("testdata/routes.txt: unknown caller in %q", line)
			}
			path, query, _ := strings.Cut(fields[2], "?")
			for method := range strings.SplitSeq(fields[1], ",") {
				if !listed[method+" "+path] {
					s.t.Errorf("testdata/routes.txt has %s %s, which the service does not list", method, path)
				}
				delete(untried, method+" "+path)
				routes = append(routes, route{fields[0], method, path, query})
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(untried)) {
		s.t.Errorf("testdata/routes.txt lacks %s in one of the sections %s: say there who may get a marked value from it", name, sections)
	}
	return routes
}

// addDocument adds the routes of an OpenAPI document.
func (s *service) addDocument(listed map[string]bool, document string) {
	for path, item := range decode[struct{ Paths map[string]map[string]any }](s.t, document).Paths {
		for method := range item {
			if method != "parameters" {
				listed[strings.ToUpper(method)+" "+path] = true
			}
		}
	}
}

// addEndpoints also adds the routes that are in no document.
func addEndpoints(listed map[string]bool, prefix string, a *app.App) {
	for _, e := range a.Endpoints() {
		listed[e.Method+" "+prefix+e.Path] = true
	}
}

func (s *service) nodeRoutes() []route {
	listed := map[string]bool{}
	c := s.newCaller("a stranger")
	for _, path := range []string{"/node/api", "/gov/api", "/gov/api?" + govVersion, "/app/api"} {
		s.addDocument(listed, string(c.must(http.MethodGet, s.url+path, "").body))
	}
	addEndpoints(listed, "/node", new(nodeapi.API).Endpoints())
	if s.ledger == "" {
		return s.table(listed, "node", "notes")
	}
	addEndpoints(listed, "/app", ledgerapp.New())
	return s.table(listed, "node", "ledger")
}

type node struct {
	ID         string `json:"node_id"`
	Interfaces map[string]struct {
		Address string `json:"bind_address"`
	} `json:"rpc_interfaces"`
}

// nodeAddresses returns the service's address, and those of all interfaces of all nodes.
func (s *service) nodeAddresses() []string {
	c := s.newCaller("a stranger")
	addresses := []string{s.url}
	for _, n := range decode[struct{ Nodes []node }](s.t, string(c.must(http.MethodGet, s.url+"/node/network/nodes", "").body)).Nodes {
		s.values["nodeId"], s.values["node_id"] = n.ID, n.ID
		for _, i := range n.Interfaces {
			addresses = append(addresses, "https://"+i.Address)
		}
	}
	slices.Sort(addresses)
	return slices.Compact(addresses)
}

var parameter = regexp.MustCompile(`\{\w+\}`)

// fill returns the path and query of a route, with the names of what has the marks. Any other parameter is 1.
func (s *service) fill(r route) string {
	query := r.query
	switch {
	case strings.HasPrefix(r.path, "/app/") && s.ledger != "":
		query += "&" + ledgerVersion
	case strings.HasPrefix(r.path, "/subscriptions"), strings.HasPrefix(r.path, "/providers"), r.path == "/tenants":
		query += "&" + serverVersion
	}
	target := strings.Replace(r.path, "committed_prefix/{chunk_name}", "committed_prefix/{prefix_name}", 1)
	target = strings.ReplaceAll(target, "{transactionId}", "{tx}") + "?" + strings.TrimPrefix(query, "&")
	return parameter.ReplaceAllStringFunc(strings.TrimSuffix(target, "?"), func(name string) string {
		return cmp.Or(s.values[strings.Trim(name, "{}")], "1")
	})
}
