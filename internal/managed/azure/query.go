package azure

import (
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
)

// queries has the supported query parameters of each path besides api-version, in lower case.
var queries = map[string][]string{
	"subscriptions/{subscription}/resourcegroups":                                                            {"$filter", "$top", "$skiptoken"},
	"subscriptions/{subscription}/resources":                                                                 {"$filter", "$top", "$skiptoken", "$expand"},
	"subscriptions/{subscription}/resourcegroups/{group}/resources":                                          {"$filter", "$top", "$skiptoken", "$expand"},
	"subscriptions/{subscription}/providers/microsoft.confidentialledger/managedccfs":                        {"$filter", "$top", "$skiptoken"},
	"subscriptions/{subscription}/providers/microsoft.confidentialledger/ledgers":                            {"$filter", "$top", "$skiptoken"},
	"subscriptions/{subscription}/resourcegroups/{group}/providers/microsoft.confidentialledger/managedccfs": {"$filter", "$top", "$skiptoken"},
	"subscriptions/{subscription}/resourcegroups/{group}/providers/microsoft.confidentialledger/ledgers":     {"$filter", "$top", "$skiptoken"},
	"subscriptions/{subscription}/providers/microsoft.confidentialledger/backups":                            {"uri", "network", "asof", "hidden"},
	"subscriptions/{subscription}/resourcegroups/{group}":                                                    {"skipfinalbackup"},
	networkPath:                              {"skipfinalbackup"},
	ledgerPath:                               {"skipfinalbackup"},
	backupPath:                               {"uri", "network"},
	backupPath + "/archive":                  {"uri", "network"},
	backupPath + "/verify":                   {"uri", "network", "asof"},
	networkPath + "/logs":                    {"level", "tag", "contains", "node", "limit", "cursor"},
	networkPath + "/metrics/history":         {"from", "to", "points", "nodes"},
	"subscriptions/{subscription}/providers": {"$expand"}, // metadata and aliases, which do not exist here
	"subscriptions/{subscription}/providers/{namespace}": {"$expand"},
	"providers/{namespace}":                              {"$expand"},
}

// odata are the parameters of OData that change a list. OData 4.01 allows them without $.
var odata = []string{"filter", "top", "skip", "skiptoken", "expand", "select", "orderby", "count", "inlinecount", "search", "apply", "compute", "format"}

// harmless are parameters that clients add to any address, for example to avoid caches.
var harmless = []string{"_", "ctx"}

// isFilterName reports whether a user of other APIs could expect that this parameter filters a
// list.
func isFilterName(name string) bool {
	return filterable[name] != nil || slices.Contains([]string{"tag", "tags", "type", "group", "limit"}, name)
}

// readQuery reads the query parameters. Their names may have any case. It rejects unknown
// parameters that could change a list, and parameters with two values: a client that got too many
// elements could delete the wrong ones. It ignores other unknown parameters, because Azure's
// clients send some. Operations that only OwnVersion has accept no unknown parameters.
func (c *call) readQuery() error {
	given, err := url.ParseQuery(c.r.URL.RawQuery)
	if err != nil {
		return errorf(http.StatusBadRequest, CodeInvalidParameter, "", "Invalid query string. Percent-encode its values.")
	}
	c.query = url.Values{}
	known := queries[c.route.path]
	for _, name := range slices.Sorted(maps.Keys(given)) {
		values := given[name]
		lower := strings.ToLower(name)
		bare := strings.TrimPrefix(lower, "$")
		switch {
		case strings.Join(values, "") == "":
			continue // without a value it has no effect
		case lower == "api-version" || slices.Contains(known, lower):
			values = append(c.query[lower], values...)
			if slices.ContainsFunc(values, func(v string) bool { return v != values[0] }) {
				return errorf(http.StatusBadRequest, CodeInvalidParameter, lower, "The query parameter %s has two different values. Send one.", lower)
			}
		case slices.Contains(known, "$"+bare), name == "" && slices.Contains(known, "$filter"):
			return errorf(http.StatusBadRequest, CodeInvalidParameter, name,
				"Unknown query parameter: %.60q. The names begin with $: %s. In a shell, put the address in single quotation marks, or write %%24filter: in double ones, the shell replaces $filter.", name, strings.Join(known, ", "))
		case lower != bare, slices.Contains(odata, bare), slices.Contains(known, "$filter") && isFilterName(lower), c.route.version == versionOwn && !slices.Contains(harmless, lower):
			e := errorf(http.StatusBadRequest, CodeInvalidParameter, name, "The query parameter %.60q is not supported here.", name)
			if len(known) > 0 {
				e.Message += " Supported: " + strings.Join(known, ", ") + "."
			}
			return e
		}
		c.query[lower] = values
	}
	return nil
}
