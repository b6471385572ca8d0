package azure

import (
	"net/http"
	"net/url"
	"slices"
	"strings"

	"synod/internal/managed/api"
	"synod/internal/managed/model"
)

// route is one operation of the API.
type route struct {
	method  string
	path    string // segments in lower case; {name} matches any segment
	version versionRule
	right   model.Right // the right that the caller needs at the route's scope
	action  string      // name in the audit log and in errors with status 403
	handler handler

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
	{"GET", "metadata/endpoints", versionNone, open, "", returns((*Server).endpoints, 200), nil},
	{"GET", "metadata/login", versionNone, open, "", returns((*Server).login, 200), nil},
	{"GET", "healthz", versionNone, open, "", returns((*Server).health, 200), nil},
	{"GET", "metrics", versionNone, model.Read, "metrics/read", sends("text/plain", (*Server).metrics), nil},
	{"GET", "ledgeridentity/{name}", versionNone, open, "", returns((*Server).identity, 200), nil},

	{"GET", "tenants", versionAny, model.Anywhere, "tenants/read", returns((*Server).tenants, 200), nil},
	{"GET", "subscriptions", versionAny, model.Anywhere, "subscriptions/read", returns((*Server).subscriptions, 200), nil},
	{"GET", "subscriptions/{subscription}", versionAny, model.Anywhere, "subscriptions/read", returns((*Server).subscription, 200), nil},
	{"GET", "subscriptions/{subscription}/locations", versionAny, model.Anywhere, "subscriptions/locations/read", returns((*Server).locations, 200), nil},

	{"GET", "subscriptions/{subscription}/resourcegroups", versionAny, model.Anywhere, "resourceGroups/read", returns((*Server).listGroups, 200), nil},
	{"PUT", "subscriptions/{subscription}/resourcegroups/{group}", versionAny, model.Write, "resourceGroups/write", returns((*Server).putGroup, 200, 201).reads(groupInput{}), nil},
	{"PATCH", "subscriptions/{subscription}/resourcegroups/{group}", versionAny, model.Write, "resourceGroups/write", returns((*Server).patchGroup, 200).reads(groupInput{}), nil},
	{"GET", "subscriptions/{subscription}/resourcegroups/{group}", versionAny, model.Anywhere, "resourceGroups/read", returns((*Server).getGroup, 200), nil},
	{"HEAD", "subscriptions/{subscription}/resourcegroups/{group}", versionAny, model.Anywhere, "resourceGroups/read", noBody((*Server).headGroup, 204), nil},
	{"DELETE", "subscriptions/{subscription}/resourcegroups/{group}", versionAny, model.Delete, "resourceGroups/delete", noBody((*Server).deleteGroup, 202), nil},
	{"GET", "subscriptions/{subscription}/operationresults/{operation}", versionAny, model.Anywhere, "resourceGroups/read", noBody((*Server).groupResult, 200, 202), nil},
	{"GET", "subscriptions/{subscription}/resources", versionAny, model.Anywhere, model.NetworkType + "/read", returns((*Server).listNetworks, 200), nil},
	{"GET", "subscriptions/{subscription}/resourcegroups/{group}/resources", versionAny, model.Anywhere, model.NetworkType + "/read", returns((*Server).listNetworks, 200), nil},

	{"GET", "subscriptions/{subscription}/providers/microsoft.confidentialledger/managedccfs", versionNetwork, model.Anywhere, model.NetworkType + "/read", returns((*Server).listNetworks, 200), nil},
	{"POST", "subscriptions/{subscription}/providers/microsoft.confidentialledger/checknameavailability", versionNetwork, model.Anywhere, model.ProviderName + "/checkNameAvailability/action", returns((*Server).checkName, 200).reads(api.NameRequest{}), nil},
	{"GET", "subscriptions/{subscription}/providers/microsoft.confidentialledger/backups", versionOwn, model.Anywhere, model.NetworkType + "/backups/read", returns((*Server).listBackups, 200), nil},
	// These three handlers check the right on the backup's network.
	{"POST", backupPath + "/verify", versionOwn, model.Anywhere, model.NetworkType + "/backups/verify/action", returns((*Server).verifyBackup, 200), nil},
	{"GET", backupPath + "/archive", versionOwn, model.Anywhere, model.NetworkType + "/backups/archive/read", sends("application/x-tar", (*Server).sendBackup), nil},
	{"DELETE", backupPath, versionOwn, model.Anywhere, model.NetworkType + "/backups/delete", noBody((*Server).deleteBackup, 204), nil},
	{"GET", "providers/microsoft.confidentialledger/operations", versionNetwork, model.Anywhere, model.ProviderName + "/operations/read", returns((*Server).listOperationNames, 200), nil},
	{"GET", "providers/microsoft.confidentialledger/locations/{location}/operationstatuses/{operation}", versionAny, model.Anywhere, model.NetworkType + "/read", returns((*Server).operationStatus, 200, 202), nil},
	{"GET", "providers/microsoft.confidentialledger/locations/{location}/operationresults/{operation}", versionAny, model.Anywhere, model.NetworkType + "/read", returns((*Server).operationResult, 200, 202, 204), nil},
	{"POST", "providers/microsoft.confidentialledger/locations/{location}/operationstatuses/{operation}/cancel", versionOwn, model.Anywhere, model.NetworkType + "/cancel/action", returns((*Server).cancelOperation, 202), nil},
	{"GET", "subscriptions/{subscription}/resourcegroups/{group}/providers/microsoft.confidentialledger/managedccfs", versionNetwork, model.Anywhere, model.NetworkType + "/read", returns((*Server).listNetworks, 200), nil},
	{"PUT", networkPath, versionNetwork, model.Write, model.NetworkType + "/write", returns((*Server).putNetwork, 201).reads(api.NetworkRequest{}), nil},
	{"GET", networkPath, versionNetwork, model.Read, model.NetworkType + "/read", ofNetwork((*Server).getNetwork), nil},
	{"HEAD", networkPath, versionNetwork, model.Read, model.NetworkType + "/read", noBody((*Server).headNetwork, 204), nil},
	{"PATCH", networkPath, versionNetwork, model.Operate, model.NetworkType + "/write", returns((*Server).patchNetwork, 200, 202).reads(api.NetworkRequest{}), nil},
	{"DELETE", networkPath, versionNetwork, model.Delete, model.NetworkType + "/delete", noBody((*Server).deleteNetwork, 202, 204), nil},
	{"POST", networkPath + "/attach", versionOwn, model.Grant, model.NetworkType + "/attach/action", returns((*Server).attach, 200).reads(model.Attachment{}), nil},
	{"POST", networkPath + "/backup", versionNetwork, model.Operate, model.NetworkType + "/backup/action", networkAction((*Server).backup).reads(api.BackupRequest{}), nil},
	{"POST", networkPath + "/restore", versionNetwork, model.Write, model.NetworkType + "/restore/action", noBody((*Server).restore, 202).reads(api.RestoreRequest{}), nil},
	{"POST", networkPath + "/rehearse", versionOwn, model.Operate, model.NetworkType + "/rehearse/action", networkAction((*Server).rehearse).reads(api.RestoreRequest{}), nil},
	{"POST", networkPath + "/upgrade", versionOwn, model.Operate, model.NetworkType + "/upgrade/action", networkAction((*Server).upgrade).reads(api.OwnRequest{}), nil},
	{"POST", networkPath + "/renew", versionOwn, model.Operate, model.NetworkType + "/renew/action", networkAction((*Server).renew), nil},
	{"POST", networkPath + "/recover", versionOwn, model.Operate, model.NetworkType + "/recover/action", actionOn((*Server).recoverableNetwork, (*Server).recover), nil},
	{"POST", networkPath + "/nodes/{ordinal}/replace", versionOwn, model.Operate, model.NetworkType + "/nodes/replace/action", networkAction((*Server).replaceNode).reads(api.ReplaceRequest{}), nil},
	{"GET", networkPath + "/operations", versionOwn, model.Read, model.NetworkType + "/operations/read", ofNetwork((*Server).listOperations), nil},
	{"GET", networkPath + "/incidents", versionOwn, model.Read, model.NetworkType + "/incidents/read", ofNetwork((*Server).listIncidents), nil},
	{"GET", networkPath + "/logs", versionOwn, model.Read, model.NetworkType + "/logs/read", ofNetwork((*Server).listLogs), nil},
	{"GET", networkPath + "/metrics", versionOwn, model.Read, model.NetworkType + "/metrics/read", sends("text/plain", (*Server).measure), nil},
	{"GET", networkPath + "/metrics/history", versionOwn, model.Read, model.NetworkType + "/metrics/read", ofNetwork((*Server).listMeasurements), nil},
	{"GET", networkPath + "/invitations", versionOwn, model.Read, model.NetworkType + "/invitations/read", ofNetwork((*Server).listInvitations), nil},
	{"POST", networkPath + "/invitations", versionOwn, model.Grant, model.NetworkType + "/invitations/write", returns((*Server).invite, 201).reads(api.InvitationRequest{}), nil},
	{"DELETE", networkPath + "/invitations/{invitation}", versionOwn, model.Grant, model.NetworkType + "/invitations/delete", noBody((*Server).withdrawInvitation, 204), nil},
	{"GET", networkPath + "/audit", versionOwn, model.Read, model.NetworkType + "/audit/read", ofNetwork((*Server).listAudit), nil},

	{"GET", "subscriptions/{subscription}/providers/microsoft.confidentialledger/ledgers", versionNetwork, model.Anywhere, model.LedgerResourceType + "/read", returns((*Server).listNetworks, 200), nil},
	{"GET", "subscriptions/{subscription}/resourcegroups/{group}/providers/microsoft.confidentialledger/ledgers", versionNetwork, model.Anywhere, model.LedgerResourceType + "/read", returns((*Server).listNetworks, 200), nil},
	{"PUT", ledgerPath, versionNetwork, model.Write, model.LedgerResourceType + "/write", returns((*Server).putNetwork, 201).reads(api.NetworkRequest{}), nil},
	{"GET", ledgerPath, versionNetwork, model.Read, model.LedgerResourceType + "/read", ofNetwork((*Server).getNetwork), nil},
	{"HEAD", ledgerPath, versionNetwork, model.Read, model.LedgerResourceType + "/read", noBody((*Server).headNetwork, 204), nil},
	{"PATCH", ledgerPath, versionNetwork, model.Operate, model.LedgerResourceType + "/write", returns((*Server).patchNetwork, 200, 201).reads(api.NetworkRequest{}), nil},
	{"DELETE", ledgerPath, versionNetwork, model.Delete, model.LedgerResourceType + "/delete", noBody((*Server).deleteNetwork, 202, 204), nil},
	{"POST", ledgerPath + "/backup", versionNetwork, model.Operate, model.LedgerResourceType + "/backup/action", networkAction((*Server).backup).reads(api.BackupRequest{}), nil},
	{"POST", ledgerPath + "/filesexport", versionNetwork, model.Operate, model.LedgerResourceType + "/filesExport/action", networkAction((*Server).backup).reads(api.BackupRequest{}), nil},
	{"POST", ledgerPath + "/restore", versionNetwork, model.Write, model.LedgerResourceType + "/restore/action", noBody((*Server).restore, 202).reads(api.RestoreRequest{}), nil},

	// The handlers of these routes check rights at the scope of the role or the token.
	{"GET", "providers/microsoft.confidentialledger/roleassignments", versionOwn, model.Anywhere, model.ProviderName + "/roleAssignments/read", returns((*Server).listRoles, 200), nil},
	{"POST", "providers/microsoft.confidentialledger/roleassignments", versionOwn, model.Anywhere, model.ProviderName + "/roleAssignments/write", returns((*Server).addRole, 201).reads(api.RoleRequest{}), nil},
	{"DELETE", "providers/microsoft.confidentialledger/roleassignments/{assignment}", versionOwn, model.Anywhere, model.ProviderName + "/roleAssignments/delete", noBody((*Server).removeRole, 204), nil},
	{"GET", "providers/microsoft.confidentialledger/accesstokens", versionOwn, model.Anywhere, model.ProviderName + "/accessTokens/read", returns((*Server).listTokens, 200), nil},
	{"POST", "providers/microsoft.confidentialledger/accesstokens", versionOwn, model.Anywhere, model.ProviderName + "/accessTokens/write", returns((*Server).createToken, 201).reads(api.TokenRequest{}), nil},
	{"POST", "providers/microsoft.confidentialledger/accesstokens/{token}/renew", versionOwn, model.Anywhere, model.ProviderName + "/accessTokens/renew/action", returns((*Server).renewToken, 200).reads(api.TokenRenewal{}), nil},
	{"DELETE", "providers/microsoft.confidentialledger/accesstokens/{token}", versionOwn, model.Anywhere, model.ProviderName + "/accessTokens/delete", noBody((*Server).revokeToken, 204), nil},

	{"GET", "subscriptions/{subscription}/providers/microsoft.features/features", versionAny, model.Anywhere, "Microsoft.Features/features/read", returns((*Server).listFeatures, 200), nil},
	{"GET", "subscriptions/{subscription}/providers/microsoft.features/providers/{namespace}/features", versionAny, model.Anywhere, "Microsoft.Features/features/read", returns((*Server).listFeatures, 200), nil},
	{"GET", "subscriptions/{subscription}/providers/microsoft.features/providers/{namespace}/features/{feature}", versionAny, model.Anywhere, "Microsoft.Features/features/read", returns((*Server).getFeature, 200), nil},
	{"GET", "subscriptions/{subscription}/providers/microsoft.features/featureproviders/{namespace}/subscriptionfeatureregistrations/{feature}", versionAny, model.Anywhere, "Microsoft.Features/features/read", returns((*Server).getFeature, 200), nil},
	{"PUT", "subscriptions/{subscription}/providers/microsoft.features/featureproviders/{namespace}/subscriptionfeatureregistrations/{feature}", versionAny, model.Write, "Microsoft.Features/features/register/action", returns((*Server).registerFeature, 200), nil},
	{"POST", "subscriptions/{subscription}/providers/microsoft.features/providers/{namespace}/features/{feature}/register", versionAny, model.Write, "Microsoft.Features/features/register/action", returns((*Server).registerFeature, 200), nil},
	{"POST", "subscriptions/{subscription}/providers/microsoft.features/providers/{namespace}/features/{feature}/unregister", versionAny, model.Write, "Microsoft.Features/features/unregister/action", returns((*Server).registerFeature, 200), nil},
	{"GET", "subscriptions/{subscription}/providers", versionAny, model.Anywhere, "providers/read", returns((*Server).listProviders, 200), nil},
	{"GET", "subscriptions/{subscription}/providers/{namespace}", versionAny, model.Anywhere, "providers/read", returns((*Server).getProvider, 200), nil},
	{"POST", "subscriptions/{subscription}/providers/{namespace}/register", versionAny, model.Write, "register/action", returns((*Server).registerProvider, 200), nil},
	{"POST", "subscriptions/{subscription}/providers/{namespace}/unregister", versionAny, model.Write, "unregister/action", returns((*Server).registerProvider, 200), nil},
	{"GET", "providers/{namespace}", versionAny, model.Anywhere, "providers/read", returns((*Server).getProvider, 200), nil},
})

const (
	networkPath = "subscriptions/{subscription}/resourcegroups/{group}/providers/microsoft.confidentialledger/managedccfs/{name}"
	backupPath  = "subscriptions/{subscription}/providers/microsoft.confidentialledger/backups/{backup}"
	ledgerPath  = "subscriptions/{subscription}/resourcegroups/{group}/providers/microsoft.confidentialledger/ledgers/{name}"
)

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

// scope returns the resource ID at which the caller needs the right of the route. It is the same for both
// paths of a ledger.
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
