package azure

import (
	"reflect"
	"testing"

	"synod/internal/lab/promises"
	"synod/internal/managed/api"
	"synod/internal/managed/model"
)

// TestPromisedRoutesKeepVersionsRightsAndProperties keeps each operation of the management API and
// of the identity service, with the api-versions and the right that it asks for, the properties
// that are sent and answered, and the codes of errors.
func TestPromisedRoutesKeepVersionsRightsAndProperties(t *testing.T) {
	offered := map[string]string{}
	asks := map[versionRule]string{versionAny: "any api-version", versionNetwork: "an api-version of networks", versionOwn: "our own api-version", versionNone: "no api-version"}
	for _, r := range routes {
		right := "open to all"
		if r.right != open {
			right = "right " + string(r.right) + " for " + r.action
		}
		offered[r.method+" /"+r.path] = asks[r.version] + ", " + right
	}
	for _, version := range versions {
		offered["api-version "+version] = "taken"
	}
	for role, rights := range model.Roles {
		for _, right := range rights {
			offered["role "+role+" has right "+string(right)] = "yes"
		}
	}
	for name, body := range map[string]any{
		"network, sent": api.NetworkRequest{}, "network, answered": api.Network{}, "restore, sent": api.RestoreRequest{},
		"operation, answered": api.Operation{}, "backup, answered": model.BackupRecord{}, "result of an operation": model.MessageResult{},
		"resource group, sent": groupInput{}, "resource group, answered": groupOutput{}, "subscription, answered": subscriptionOutput{},
		"provider, answered": providerOutput{}, "feature, answered": featureOutput{}, "audit entry, answered": model.AuditEntry{},
		"identity, answered": api.LedgerIdentity{}, "list, answered": api.List[any]{}, "error, answered": Error{},
		"invitation, sent": api.InvitationRequest{}, "invitation, answered": api.Invitation{}, "role assignment, answered": api.Assignment{},
		"access token, answered": api.Token{}, "incident, answered": model.Incident{}, "metrics, answered": model.MetricRange{},
	} {
		promises.AddType(offered, name+" ", reflect.TypeOf(body))
	}
	for _, code := range codes(t) {
		offered["error code "+code] = "answered"
	}
	promises.Keep(t, "testdata/promised-routes.txt", offered)
}
