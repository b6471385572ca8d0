package portal

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"

	"synod/internal/lab/refpage"
	"synod/internal/managed/api"
	"synod/internal/managed/azure"
)

// abbreviations shorten the paths on the page. They are applied in order.
var abbreviations = []struct{ short, long string }{
	{"SUBSCRIPTION", "/subscriptions/{subscription}"},
	{"GROUP", "SUBSCRIPTION/resourcegroups/{group}"},
	{"PROVIDER", "providers/microsoft.confidentialledger"},
	{"FEATURES", "SUBSCRIPTION/providers/microsoft.features"},
	{"NETWORK", "GROUP/PROVIDER/managedccfs/{name}"},
	{"LEDGER", "GROUP/PROVIDER/ledgers/{name}"},
}

// TestReferenceDescribesEachManagementOperation keeps docs/reference/management-api.md equal to the routes
// of package azure. What each route is for comes from testdata/management-api-operations.txt.
func TestReferenceDescribesEachManagementOperation(t *testing.T) {
	d := document{t: t, schemas: object{}, types: map[string]reflect.Type{}}
	d.schema(reflect.TypeFor[api.ErrorResponse]())
	intro, err := os.ReadFile("testdata/management-api-intro.txt")
	if err != nil {
		t.Fatal(err)
	}
	var b strings.Builder
	b.Write(intro)
	refpage.Head(&b, "Name", "Stands for")
	for _, a := range abbreviations {
		refpage.Row(&b, refpage.Code(a.short), refpage.Code(a.long))
	}
	d.writeOperations(&b)
	b.WriteString("\n## Schemas\n\nA *required* property is never missing. A request may need more, depending on the operation: the error then names it.\n")
	for _, name := range slices.Sorted(maps.Keys(d.schemas)) {
		b.WriteString("\n### " + name + "\n\n")
		refpage.Head(&b, "Property", "Type", "Required")
		schema, _ := d.schemas[name].(object)
		writeProperties(&b, "", schema)
	}
	refpage.Keep(t, "management-api.md", b.String())
}

func (d document) writeOperations(b *strings.Builder) {
	endpoints := map[string]api.Endpoint{}
	for _, e := range azure.Endpoints() {
		request := e.Method + " " + e.Path
		for _, a := range abbreviations {
			request = strings.Replace(request, a.long, a.short, 1)
		}
		endpoints[request] = e
	}
	purposes, err := os.ReadFile("testdata/management-api-operations.txt")
	if err != nil {
		d.t.Fatal(err)
	}
	for line := range strings.Lines(string(purposes)) {
		if strings.HasPrefix(line, "#") {
			b.WriteString("\n" + line + "\n")
			refpage.Head(b, "Request", "Purpose", "Role", "Body", "Response")
			continue
		}
		request, purpose, _ := strings.Cut(strings.TrimSpace(line), ": ")
		e, ok := endpoints[request]
		if !ok {
			d.t.Fatalf("management-api-operations.txt has %q, which is not a route", request)
		}
		delete(endpoints, request)
		d.writeOperation(b, request, purpose, e)
	}
	for request := range endpoints {
		d.t.Errorf("add %q to testdata/management-api-operations.txt", request)
	}
}

func (d document) writeOperation(b *strings.Builder, request, purpose string, e api.Endpoint) {
	if e.Query != nil {
		purpose += " Query: `" + strings.Join(e.Query, "`, `") + "`."
	}
	if e.Versions == nil {
		purpose += " Needs no `api-version`."
	} else if slices.Equal(e.Versions, []string{azure.OwnVersion}) {
		purpose += " *Only Synod's version.*"
	}
	role := "no sign-in"
	if !e.Open {
		_, roles, _ := strings.Cut(strings.TrimSuffix(e.Description, "."), "Needs the role ")
		role = refpage.Code(strings.Fields(roles)[0])
	}
	body := func(t reflect.Type) string {
		if t == nil {
			return ""
		}
		return typeInWords(d.schema(t))
	}
	var statuses []string
	for _, status := range e.Statuses {
		statuses = append(statuses, strconv.Itoa(status))
	}
	response := strings.Join(statuses, ", ") + " " + cmp.Or(refpage.Code(e.MediaType), body(e.Response))
	refpage.Row(b, refpage.Code(request), purpose, role, body(e.Request), strings.TrimSpace(response))
}

// writeProperties writes a row for each property, also for those of inner objects without a name.
func writeProperties(b *strings.Builder, prefix string, schema object) {
	properties, _ := schema["properties"].(object)
	required, _ := schema["required"].([]string)
	for _, name := range slices.Sorted(maps.Keys(properties)) {
		property, _ := properties[name].(object)
		mark := ""
		if slices.Contains(required, name) {
			mark = "yes"
		}
		refpage.Row(b, refpage.Code(prefix+name), typeInWords(property), mark)
		writeProperties(b, prefix+name+".", property)
	}
}

func typeInWords(schema object) string {
	if reference, ok := schema["$ref"].(string); ok {
		name := path.Base(reference)
		return "[" + name + "](#" + strings.ToLower(name) + ")"
	}
	if choices, ok := schema["anyOf"].([]object); ok {
		return typeInWords(choices[0]) + " or null"
	}
	if values, ok := schema["enum"].([]string); ok {
		return `one of "` + strings.Join(values, `", "`) + `"`
	}
	if items, ok := schema["items"].(object); ok {
		return "list of " + typeInWords(items)
	}
	if values, ok := schema["additionalProperties"].(object); ok {
		return "map of " + typeInWords(values)
	}
	return fmt.Sprint(cmp.Or[any](schema["format"], schema["contentEncoding"], schema["type"], "any JSON"))
}
