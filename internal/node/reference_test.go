package node_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"

	"synod/client"
	"synod/internal/lab/refpage"
	"synod/internal/node"
)

const httpIntro = `# HTTP API of a node

The routes that every node serves. Made from the code by ` + "`make tidy`" + `, mostly from the OpenAPI documents
that a node serves at ` + "`/node/api`, `/gov/api?api-version=2024-07-01` and `/app/api`" + `: change the code, not this page.

- Routes under ` + "`/app`" + ` belong to the application, except for those in the first section.
- Bodies are JSON. [Error codes](errors.md) lists the codes of errors.
- The [call protocol](call-protocol.md) describes forwarding, redirects and retries.
- *Member, signed*: the body is a COSE_Sign1 message (RFC 9052), signed with a member's key, with content type
  ` + "`application/cose`" + `. [Vote](../govern/vote.md) shows how to sign.
`

// TestReferenceMatchesTheServedEndpoints keeps docs/reference/http.md equal to what a node serves.
func TestReferenceMatchesTheServedEndpoints(t *testing.T) {
	t.Parallel()
	s := start(t, nil)
	s.open()
	c := s.dial(nil)
	document := func(path string) *httpPage {
		r, err := c.Do(t.Context(), client.Request{Method: http.MethodGet, Path: path})
		if err != nil {
			t.Fatal(err)
		}
		var root object
		if err := json.Unmarshal(r.Body, &root); err != nil {
			t.Fatal(err)
		}
		return &httpPage{root: root}
	}
	var b strings.Builder
	b.WriteString(httpIntro)
	common := document("/app/api")
	b.WriteString("\n## Transactions and documents\n\nThese routes also exist under `/node` and `/gov`.\n\n")
	common.routes(&b, func(string) bool { return true })
	own := func(path string) bool {
		paths, _ := common.root["paths"].(object)
		_, ok := paths["/app"+path[strings.Index(path[1:], "/")+1:]]
		return !ok
	}
	b.WriteString("\n## Nodes and service\n\nResponses are JSON objects by default. `/node/api` has the schemas.\n\n")
	nodes := document("/node/api")
	nodes.unlinked = true
	nodes.routes(&b, own)
	b.WriteString("\n## Files and recovery\n\nThese routes are not in the OpenAPI document.\n\n")
	hidden := object{}
	for _, e := range node.HiddenEndpoints() {
		operation := object{}
		if err := json.Unmarshal(e.OpenAPI, &operation); err != nil {
			t.Fatal(err)
		}
		hidden["/node"+e.Path] = object{strings.ToLower(e.Method): operation}
	}
	(&httpPage{root: object{"paths": hidden}}).routes(&b, own)
	gov := document("/gov/api?api-version=2024-07-01")
	b.WriteString("\n## Governance\n\nClients should send the query parameter `api-version=2024-07-01`. Without it, or with `latest`, the newest version\nresponds. Version `2023-06-01-preview` has the same routes, except for those of the JavaScript application.\n\n")
	gov.routes(&b, own)
	b.WriteString("\n## Classic governance\n\nThe API of CCF 4 to 6 and of Azure Managed CCF, for existing scripts. It works on the same proposals and members,\nand ignores `api-version`. Its bodies are in the OpenAPI document at `/gov/api`.\n\n")
	document("/gov/api").routes(&b, func(path string) bool { return own(path) && !strings.HasPrefix(path, "/gov/kv/") })
	b.WriteString("\n`GET /gov/kv/members/info` returns the whole [table](tables.md) `public:ccf.gov.members.info`. The other governance tables\nof CCF 4 to 6 have such a route too.\n")
	b.WriteString("\n## Bodies of governance\n")
	gov.schemas(&b)
	refpage.Keep(t, "http.md", b.String())
}

// httpPage writes parts of an OpenAPI document.
type httpPage struct {
	root     object
	unlinked bool // the page does not list the schemas of this document
}

// resolve follows a reference; name is that of the schema it names, or "".
func (p *httpPage) resolve(v any) (o object, name string) {
	o, _ = v.(object)
	reference, ok := o["$ref"].(string)
	if !ok {
		return o, ""
	}
	at := p.root
	for part := range strings.SplitSeq(strings.TrimPrefix(reference, "#/"), "/") {
		at, _ = at[part].(object)
		name = part
	}
	return at, name
}

func text(o object, key string) string { s, _ := o[key].(string); return s }

func (p *httpPage) routes(b *strings.Builder, wanted func(path string) bool) {
	refpage.Head(b, "Request", "Caller", "Purpose", "Query parameters", "Response")
	paths, _ := p.root["paths"].(object)
	for _, path := range slices.Sorted(maps.Keys(paths)) {
		if !wanted(path) {
			continue
		}
		item, _ := paths[path].(object)
		for _, method := range slices.Sorted(maps.Keys(item)) {
			if method == "parameters" {
				continue
			}
			operation, _ := item[method].(object)
			caller, about := "anyone", refpage.Text(refpage.Sentence(text(operation, "summary")))
			if more := text(operation, "description"); more != "" {
				about += " " + refpage.Text(refpage.Sentence(more))
				if strings.Contains(more, "a member's certificate") {
					caller = "member"
				}
			}
			if security, _ := operation["security"].([]any); security != nil && len(security[0].(object)) > 0 {
				caller = "member, signed"
			}
			query := p.parameters(item["parameters"], operation["parameters"])
			refpage.Row(b, refpage.Code(strings.ToUpper(method)+" "+path), caller, about, query, p.response(operation))
		}
	}
}

func (p *httpPage) parameters(lists ...any) string {
	var all []string
	for _, list := range lists {
		items, _ := list.([]any)
		for _, item := range items {
			o, _ := p.resolve(item)
			if name := text(o, "name"); name != "api-version" && text(o, "in") == "query" {
				s := refpage.Code(name)
				if about := text(o, "description"); about != "" {
					s += ": " + refpage.Text(strings.TrimSuffix(about, "."))
				} else if o["required"] == true {
					s += ": required"
				}
				all = append(all, s)
			}
		}
	}
	return strings.Join(all, "; ")
}

// response shows the successful statuses, with the type of the body if it has a name.
func (p *httpPage) response(operation object) string {
	responses, _ := operation["responses"].(object)
	var all []string
	for _, status := range slices.Sorted(maps.Keys(responses)) {
		if status == "default" {
			continue
		}
		response, _ := p.resolve(responses[status])
		content, _ := response["content"].(object)
		if content == nil && status == "200" {
			continue // nothing is known of it
		}
		for _, media := range slices.Sorted(maps.Keys(content)) {
			of, _ := content[media].(object)
			if _, name := p.resolve(of["schema"]); name != "" && !p.unlinked && strings.ToUpper(name[:1]) == name[:1] && !strings.Contains(name, "__") {
				status += " " + linkTo(name)
			} else if media != "application/json" {
				status += " " + refpage.Code(media)
			}
		}
		all = append(all, status)
	}
	return strings.Join(all, ", ")
}

func linkTo(name string) string { return "[" + name + "](#" + strings.ToLower(name) + ")" }

func (p *httpPage) schemas(b *strings.Builder) {
	components, _ := p.root["components"].(object)
	schemas, _ := components["schemas"].(object)
	for _, name := range slices.Sorted(maps.Keys(schemas)) {
		schema, _ := schemas[name].(object)
		fmt.Fprintf(b, "\n### %s\n\n", name)
		if about := text(schema, "description"); about != "" {
			b.WriteString(refpage.Text(about) + "\n\n")
		}
		if schema["properties"] == nil {
			b.WriteString(refpage.Sentence(p.kind(schema)) + "\n")
			continue
		}
		refpage.Head(b, "Property", "Type", "Present", "Meaning")
		p.properties(b, "", schema)
	}
}

// properties writes the members of an object, and those of objects within it.
func (p *httpPage) properties(b *strings.Builder, prefix string, schema object) {
	required, _ := schema["required"].([]any)
	properties, _ := schema["properties"].(object)
	for _, key := range slices.Sorted(maps.Keys(properties)) {
		property, _ := properties[key].(object)
		present := "always"
		if !slices.Contains(required, any(key)) {
			present = "optional"
		}
		refpage.Row(b, refpage.Code(prefix+key), p.kind(property), present, refpage.Text(text(property, "description")))
		inner, path := property, prefix+key
		for {
			if items, ok := inner["items"].(object); ok {
				inner, path = items, path+"[]"
			} else if values, ok := inner["additionalProperties"].(object); ok {
				inner, path = values, path+".*"
			} else {
				break
			}
		}
		if inner["$ref"] == nil {
			p.properties(b, path+".", inner)
		}
	}
}

func (p *httpPage) kind(schema object) string {
	if _, name := p.resolve(schema); name != "" {
		return linkTo(name)
	}
	if values, _ := schema["enum"].([]any); values != nil {
		var all []string
		for _, v := range values {
			all = append(all, refpage.Code(fmt.Sprint(v)))
		}
		return strings.Join(all, ", ")
	}
	switch kind := text(schema, "type"); kind {
	case "string":
		if text(schema, "format") == "byte" {
			return "Base64"
		}
		return "text"
	case "integer":
		return "number"
	case "boolean":
		return "boolean"
	case "array":
		items, _ := schema["items"].(object)
		return "list of " + p.kind(items)
	case "object":
		if values, ok := schema["additionalProperties"].(object); ok {
			return "object of " + p.kind(values)
		}
		return "object"
	}
	return "any JSON"
}
