package azure

import (
	"net/http"
	"net/url"
	"slices"
	"strings"

	"synod/internal/managed/model"
)

// route is one operation of the API.
type route struct {
	method  string
	path    string // segments in lower case; {name} matches any segment
	version versionRule
	right   model.Right // the right that the caller needs at the route's scope
	action  string      // name in the audit log and in errors with status 403
	handle  func(*Server, *call) error

	segments []string
}

// versionRule selects the api-versions that a route accepts.
type versionRule int

const (
	versionAny     versionRule = iota // any well-formed version
	versionNetwork                    // the versions of networks
	versionOwn                        // only OwnVersion: Azure does not have this operation
	versionNone                       // no version is needed
)

// open marks routes without authentication.
const open model.Right = ""

// routes are matched in order, so fixed segments come before {name}.
var routes = parseRoutes([]route{
	{"GET", "metadata/endpoints", versionNone, open, "", (*Server).endpoints, nil},
	{"GET", "healthz", versionNone, open, "", (*Server).health, nil},
	{"GET", "metrics", versionNone, model.Read, "metrics/read", (*Server).metrics, nil},
	{"GET", "ledgeridentity/{name}", versionNone, open, "", (*Server).identity, nil},

	{"GET", "tenants", versionAny, model.Anywhere, "tenants/read", (*Server).tenants, nil},
	{"GET", "subscriptions", versionAny, model.Anywhere, "subscriptions/read", (*Server).subscriptions, nil},
	{"GET", "subscriptions/{subscription}", versionAny, model.Anywhere, "subscriptions/read", (*Server).subscription, nil},
	{"GET", "subscriptions/{subscription}/locations", versionAny, model.Anywhere, "subscriptions/locations/read", (*Server).locations, nil},

	{"GET", "subscriptions/{subscription}/resourcegroups", versionAny, model.Anywhere, "resourceGroups/read", (*Server).listGroups, nil},
	{"PUT", "subscriptions/{subscription}/resourcegroups/{group}", versionAny, model.Write, "resourceGroups/write", (*Server).putGroup, nil},
	{"PATCH", "subscriptions/{subscription}/resourcegroups/{group}", versionAny, model.Write, "resourceGroups/write", (*Server).patchGroup, nil},
	{"GET", "subscriptions/{subscription}/resourcegroups/{group}", versionAny, model.Anywhere, "resourceGroups/read", (*Server).getGroup, nil},
	{"HEAD", "subscriptions/{subscription}/resourcegroups/{group}", versionAny, model.Anywhere, "resourceGroups/read", (*Server).headGroup, nil},
	{"DELETE", "subscriptions/{subscription}/resourcegroups/{group}", versionAny, model.Delete, "resourceGroups/delete", (*Server).deleteGroup, nil},
	{"GET", "subscriptions/{subscription}/operationresults/{operation}", versionAny, model.Anywhere, "resourceGroups/read", (*Server).groupResult, nil},
	{"GET", "subscriptions/{subscription}/resources", versionAny, model.Anywhere, model.NetworkType + "/read", (*Server).listNetworks, nil},
	{"GET", "subscriptions/{subscription}/resourcegroups/{group}/resources", versionAny, model.Anywhere, model.NetworkType + "/read", (*Server).listNetworks, nil},

	{"GET", "subscriptions/{subscription}/providers/microsoft.confidentialledger/managedccfs", versionNetwork, model.Anywhere, model.NetworkType + "/read", (*Server).listNetworks, nil},
	{"POST", "subscriptions/{subscription}/providers/microsoft.confidentialledger/checknameavailability", versionNetwork, model.Anywhere, model.ProviderName + "/checkNameAvailability/action", (*Server).checkName, nil},
	{"GET", "subscriptions/{subscription}/providers/microsoft.confidentialledger/backups", versionOwn, model.Anywhere, model.NetworkType + "/backups/read", (*Server).listBackups, nil},
	{"GET", "providers/microsoft.confidentialledger/operations", versionNetwork, model.Anywhere, model.ProviderName + "/operations/read", (*Server).listOperationNames, nil},
	{"GET", "providers/microsoft.confidentialledger/locations/{location}/operationstatuses/{operation}", versionAny, model.Anywhere, model.NetworkType + "/read", (*Server).operationStatus, nil},
	{"GET", "providers/microsoft.confidentialledger/locations/{location}/operationresults/{operation}", versionAny, model.Anywhere, model.NetworkType + "/read", (*Server).operationResult, nil},
	{"POST", "providers/microsoft.confidentialledger/locations/{location}/operationstatuses/{operation}/cancel", versionOwn, model.Anywhere, model.NetworkType + "/cancel/action", (*Server).cancelOperation, nil},
	{"GET", "subscriptions/{subscription}/resourcegroups/{group}/providers/microsoft.confidentialledger/managedccfs", versionNetwork, model.Anywhere, model.NetworkType + "/read", (*Server).listNetworks, nil},
	{"PUT", networkPath, versionNetwork, model.Write, model.NetworkType + "/write", (*Server).putNetwork, nil},
	{"GET", networkPath, versionNetwork, model.Read, model.NetworkType + "/read", (*Server).getNetwork, nil},
	{"HEAD", networkPath, versionNetwork, model.Read, model.NetworkType + "/read", (*Server).headNetwork, nil},
	{"PATCH", networkPath, versionNetwork, model.Operate, model.NetworkType + "/write", (*Server).patchNetwork, nil},
	{"DELETE", networkPath, versionNetwork, model.Delete, model.NetworkType + "/delete", (*Server).deleteNetwork, nil},
	{"POST", networkPath + "/backup", versionNetwork, model.Operate, model.NetworkType + "/backup/action", (*Server).backup, nil},
	{"POST", networkPath + "/restore", versionNetwork, model.Write, model.NetworkType + "/restore/action", (*Server).restore, nil},
	{"POST", networkPath + "/rehearse", versionOwn, model.Operate, model.NetworkType + "/rehearse/action", (*Server).rehearse, nil},
	{"POST", networkPath + "/upgrade", versionOwn, model.Operate, model.NetworkType + "/upgrade/action", (*Server).upgrade, nil},
	{"POST", networkPath + "/renew", versionOwn, model.Operate, model.NetworkType + "/renew/action", (*Server).renew, nil},
	{"POST", networkPath + "/recover", versionOwn, model.Operate, model.NetworkType + "/recover/action", (*Server).recover, nil},
	{"POST", networkPath + "/nodes/{ordinal}/replace", versionOwn, model.Operate, model.NetworkType + "/nodes/replace/action", (*Server).replaceNode, nil},
	{"GET", networkPath + "/operations", versionOwn, model.Read, model.NetworkType + "/operations/read", (*Server).listOperations, nil},
	{"GET", networkPath + "/incidents", versionOwn, model.Read, model.NetworkType + "/incidents/read", (*Server).listIncidents, nil},
	{"GET", networkPath + "/logs", versionOwn, model.Read, model.NetworkType + "/logs/read", (*Server).listLogs, nil},
	{"GET", networkPath + "/metrics", versionOwn, model.Read, model.NetworkType + "/metrics/read", (*Server).measure, nil},
	{"GET", networkPath + "/metrics/history", versionOwn, model.Read, model.NetworkType + "/metrics/read", (*Server).listMeasurements, nil},
	{"GET", networkPath + "/invitations", versionOwn, model.Read, model.NetworkType + "/invitations/read", (*Server).listInvitations, nil},
	{"POST", networkPath + "/invitations", versionOwn, model.Grant, model.NetworkType + "/invitations/write", (*Server).invite, nil},
	{"DELETE", networkPath + "/invitations/{invitation}", versionOwn, model.Grant, model.NetworkType + "/invitations/delete", (*Server).withdrawInvitation, nil},
	{"GET", networkPath + "/audit", versionOwn, model.Read, model.NetworkType + "/audit/read", (*Server).listAudit, nil},

	// The handlers of these routes check rights at the scope of the role or the token.
	{"GET", "providers/microsoft.confidentialledger/roleassignments", versionOwn, model.Anywhere, model.ProviderName + "/roleAssignments/read", (*Server).listRoles, nil},
	{"POST", "providers/microsoft.confidentialledger/roleassignments", versionOwn, model.Anywhere, model.ProviderName + "/roleAssignments/write", (*Server).addRole, nil},
	{"DELETE", "providers/microsoft.confidentialledger/roleassignments/{assignment}", versionOwn, model.Anywhere, model.ProviderName + "/roleAssignments/delete", (*Server).removeRole, nil},
	{"GET", "providers/microsoft.confidentialledger/accesstokens", versionOwn, model.Anywhere, model.ProviderName + "/accessTokens/read", (*Server).listTokens, nil},
	{"POST", "providers/microsoft.confidentialledger/accesstokens", versionOwn, model.Anywhere, model.ProviderName + "/accessTokens/write", (*Server).createToken, nil},
	{"DELETE", "providers/microsoft.confidentialledger/accesstokens/{token}", versionOwn, model.Anywhere, model.ProviderName + "/accessTokens/delete", (*Server).revokeToken, nil},

	{"GET", "subscriptions/{subscription}/providers/microsoft.features/features", versionAny, model.Anywhere, "Microsoft.Features/features/read", (*Server).listFeatures, nil},
	{"GET", "subscriptions/{subscription}/providers/microsoft.features/providers/{namespace}/features", versionAny, model.Anywhere, "Microsoft.Features/features/read", (*Server).listFeatures, nil},
	{"GET", "subscriptions/{subscription}/providers/microsoft.features/providers/{namespace}/features/{feature}", versionAny, model.Anywhere, "Microsoft.Features/features/read", (*Server).getFeature, nil},
	{"GET", "subscriptions/{subscription}/providers/microsoft.features/featureproviders/{namespace}/subscriptionfeatureregistrations/{feature}", versionAny, model.Anywhere, "Microsoft.Features/features/read", (*Server).getFeature, nil},
	{"PUT", "subscriptions/{subscription}/providers/microsoft.features/featureproviders/{namespace}/subscriptionfeatureregistrations/{feature}", versionAny, model.Write, "Microsoft.Features/features/register/action", (*Server).registerFeature, nil},
	{"POST", "subscriptions/{subscription}/providers/microsoft.features/providers/{namespace}/features/{feature}/register", versionAny, model.Write, "Microsoft.Features/features/register/action", (*Server).registerFeature, nil},
	{"POST", "subscriptions/{subscription}/providers/microsoft.features/providers/{namespace}/features/{feature}/unregister", versionAny, model.Write, "Microsoft.Features/features/unregister/action", (*Server).registerFeature, nil},
	{"GET", "subscriptions/{subscription}/providers", versionAny, model.Anywhere, "providers/read", (*Server).listProviders, nil},
	{"GET", "subscriptions/{subscription}/providers/{namespace}", versionAny, model.Anywhere, "providers/read", (*Server).getProvider, nil},
	{"POST", "subscriptions/{subscription}/providers/{namespace}/register", versionAny, model.Write, "register/action", (*Server).registerProvider, nil},
	{"POST", "subscriptions/{subscription}/providers/{namespace}/unregister", versionAny, model.Write, "unregister/action", (*Server).registerProvider, nil},
	{"GET", "providers/{namespace}", versionAny, model.Anywhere, "providers/read", (*Server).getProvider, nil},
})

const networkPath = "subscriptions/{subscription}/resourcegroups/{group}/providers/microsoft.confidentialledger/managedccfs/{name}"

func parseRoutes(all []route) []route {
	for i := range all {
		all[i].segments = strings.Split(all[i].path, "/")
	}
	return all
}

// IsPath reports whether a path belongs to this API.
func IsPath(path string) bool {
	first, _, _ := strings.Cut(strings.ToLower(strings.TrimPrefix(path, "/")), "/")
	return slices.ContainsFunc(routes, func(r route) bool { return r.segments[0] == first })
}

// findRoute returns the route of a request and the parameters of its path, in the caller's case. If
// the path exists with other methods only, it returns these in allowed.
func findRoute(method, escapedPath string) (found *route, params map[string]string, allowed []string) {
	var segments, lower []string
	for s := range strings.SplitSeq(strings.TrimSuffix(strings.TrimPrefix(escapedPath, "/"), "/"), "/") {
		plain, err := url.PathUnescape(s)
		if err != nil || plain == "" {
			return nil, nil, nil
		}
		segments, lower = append(segments, plain), append(lower, strings.ToLower(plain))
	}
	for i := range routes {
		r := &routes[i]
		p, ok := r.match(segments, lower)
		if !ok {
			continue
		}
		if r.method == method {
			return r, p, nil
		}
		allowed = append(allowed, r.method)
	}
	return nil, nil, allowed
}

func (r *route) match(segments, lower []string) (map[string]string, bool) {
	if len(r.segments) != len(segments) {
		return nil, false
	}
	params := map[string]string{}
	for i, s := range r.segments {
		if name, ok := strings.CutPrefix(s, "{"); ok {
			params[strings.TrimSuffix(name, "}")] = segments[i]
		} else if s != lower[i] {
			return nil, false
		}
	}
	return params, true
}

// writes reports whether a request of the route may change something.
func (r *route) writes() bool { return r.method != http.MethodGet && r.method != http.MethodHead }

// scope returns the resource ID at which the caller needs the right of the route.
func scope(params map[string]string) string {
	var b strings.Builder
	if s, ok := params["subscription"]; ok {
		b.WriteString("/subscriptions/" + s)
	}
	if g, ok := params["group"]; ok {
		b.WriteString("/resourceGroups/" + g)
	}
	if n, ok := params["name"]; ok {
		b.WriteString("/providers/" + model.NetworkType + "/" + n)
	}
	if b.Len() == 0 {
		return "/"
	}
	return b.String()
}
