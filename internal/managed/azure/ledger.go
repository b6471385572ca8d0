package azure

import (
	"cmp"
	"encoding/pem"
	"fmt"
	"net/http"
	"reflect"
	"slices"
	"strings"

	"synod/internal/crypto/identity"
	"synod/internal/managed/api"
	"synod/internal/managed/model"
)

// The resource type ledgers is a second path to the networks of the kind ledger. It has the handlers of
// managedCCFs. Roles and the audit log know a network by one ID, whichever path a request takes: see scope.

// ledgerVersions are the api-versions of ledgers, oldest first. They include those of managedCCFs.
var ledgerVersions = slices.Sorted(slices.Values(append([]string{
	"2020-12-01-preview", "2021-05-13-preview", "2022-05-13", ledgerDefaultVersion, "2026-05-22-preview",
}, versions...)))

const (
	ledgerDefaultVersion = "2026-02-23"
	ledgerApplication    = "ConfidentialLedger"
)

func (r *route) ofLedgers() bool     { return slices.Contains(r.segments, "ledgers") }
func (r *route) ofManagedCCFs() bool { return slices.Contains(r.segments, "managedccfs") }

// versions returns the api-versions of a route with the rule versionNetwork.
func (r *route) versions() []string {
	if r.ofManagedCCFs() {
		return versions
	}
	return ledgerVersions
}

// sees reports whether a network has the resource type of the path. For Azure's clients the two types are
// disjoint, so that a script that cleans up one spares the other. With OwnVersion, managedCCFs has all networks.
func (c *call) sees(d model.Desired) bool {
	if d.Kind == model.KindLedger {
		return !c.route.ofManagedCCFs() || c.isOwnVersion()
	}
	return !c.route.ofLedgers()
}

// typeOf returns the resource type under which the response shows a network.
func (c *call) typeOf(d model.Desired) string {
	if c.route.ofLedgers() || d.Kind == model.KindLedger && !c.route.ofManagedCCFs() {
		return model.LedgerResourceType
	}
	return model.NetworkType
}

func otherType(n model.Network) error {
	return errorf(http.StatusConflict, model.CodeAlreadyExists, "", "The name %q belongs to %s. Choose another name.", n.ID.Name, model.DescribeKind(n.Desired.LedgerType()))
}

// asLedger gives the response for a network the ID and the properties of the type ledgers.
func asLedger(out *api.Network, n model.Network) {
	out.Type = model.LedgerResourceType
	out.ID = "/subscriptions/" + n.ID.Subscription + "/resourceGroups/" + n.ID.Group + "/providers/" + out.Type + "/" + n.ID.Name
	p := &out.Properties
	p.LedgerName, p.LedgerURI, p.ApplicationType, p.DeploymentType = n.ID.Name, n.Status.AppURI, ledgerApplication, nil
	p.LedgerSettings = api.SettingsOf(n).LedgerSettings
}

// readCertUsers returns users with their certificates in standard PEM. It accepts the forms that readPEM does.
func readCertUsers(users []model.CertUser, f *api.Faults) []model.CertUser {
	users = slices.Clone(users)
	for i, u := range users {
		block := readPEM(u.Cert, "CERTIFICATE", fmt.Sprintf("%s[%d].cert", api.TargetCertUsers, i), f)
		if block == nil {
			return nil
		}
		users[i].Cert = string(pem.EncodeToMemory(block))
	}
	return users
}

// withTenants gives the server's tenant to users without one, as Azure gives them that of the subscription.
func (s *Server) withTenants(users []model.EntraUser, f *api.Faults) []model.EntraUser {
	users = slices.Clone(users)
	for i, u := range users {
		if users[i].TenantID = cmp.Or(u.TenantID, s.EntraTenant); users[i].TenantID == "" {
			f.Add(fmt.Sprintf("%s[%d].tenantId", api.TargetEntraUsers, i), "The principal has no tenantId. Add it, or set entra.tenant in the server's configuration.")
			return nil
		}
	}
	return users
}

// checkLedger adds to f what a request must not do to a ledger. before is d without the request.
func checkLedger(d *model.Desired, before model.Desired, in api.RequestProperties, exists, governed bool, f *api.Faults) {
	if t := in.ApplicationType; t != "" && !strings.EqualFold(t, ledgerApplication) {
		f.Add("properties.applicationType", "Unsupported application type: %.60q. Use %s.", t, ledgerApplication)
	}
	if d.Kind != before.Kind && exists {
		f.Add("properties.kind", "The network is not a ledger, and its kind cannot change. Create the ledger under another name.")
		return
	}
	if d.HasFirstApp() {
		f.Add("properties.deploymentType.appSourceUri", "A ledger cannot run the application %s. Remove the application from the request.", d.AppSourceURI)
	}
	if d.LedgerType() != before.LedgerType() && exists {
		f.Add("properties.ledgerType", "The ledger is %s, and its type cannot change. Create another ledger.", before.LedgerType())
	}
	if !governed {
		if in.Members == nil && (len(before.Members) == 0 || reflect.DeepEqual(before.Members, administrators(before.Ledger))) {
			d.Members = administrators(d.Ledger)
		}
		if len(*f)+len(d.Members)+len(d.Ledger.CertUsers)+len(d.Ledger.EntraUsers) == 0 {
			f.Add(api.TargetCertUsers, "Nobody could use this ledger. Name a security principal, or a member in memberIdentityCertificates.")
		}
		return
	}
	const refusal = "The server cannot change who may use a ledger. An administrator can, with PATCH /app/ledgerUsers/ID at the ledger's address, " +
		"and so can members, with a proposal of set_ledger_user. In this request, omit the property, or send it without changes."
	if in.CertUsers != nil && !sameUsers(d.Ledger.CertUsers, readCertUsers(before.Ledger.CertUsers, new(api.Faults))) {
		f.Add(api.TargetCertUsers, refusal)
	}
	if !sameUsers(d.Ledger.EntraUsers, before.Ledger.EntraUsers) {
		f.Add(api.TargetEntraUsers, refusal)
	}
	d.Ledger = before.Ledger // another order is no change
}

// sameUsers compares two lists without duplicates, in any order.
func sameUsers[T comparable](a, b []T) bool {
	return len(a) == len(b) && !slices.ContainsFunc(a, func(u T) bool { return !slices.Contains(b, u) })
}

// administrators returns the members of a ledger whose request names none, as those of Azure's clients do not:
// the administrators whose keys can sign proposals.
func administrators(l model.Ledger) (members []model.Member) {
	for _, u := range l.CertUsers {
		if cert, err := identity.ParseCertPEM([]byte(u.Cert)); err == nil && u.Role == model.LedgerAdministrator && memberCurve(cert) {
			members = append(members, model.Member{Certificate: u.Cert})
		}
	}
	return members
}
