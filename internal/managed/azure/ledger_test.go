package azure

import (
	"errors"
	"strings"
	"testing"

	"synod/internal/managed/api"
	"synod/internal/managed/model"
)

const (
	ledgers     = groupPath + "/providers/Microsoft.ConfidentialLedger/ledgers"
	ledgerQuery = "?api-version=2022-05-13"
	auditLedger = ledgers + "/audit" + ledgerQuery
	entraReader = `{"principalId":"11111111-1111-1111-1111-111111111111","tenantId":"22222222-2222-2222-2222-222222222222","ledgerRoleName":"Reader"}`
	entraUsers  = `"aadBasedSecurityPrincipals":[` + entraReader + `]`
)

func ledgerBody(properties string) string {
	return `{"location":"southcentralus","properties":{` + properties + `}}`
}

func certUsers(cert, role string) string {
	return `"certBasedSecurityPrincipals":[{"cert":` + jsonText(cert) + `,"ledgerRoleName":"` + role + `"}]`
}

func (a response) says(t *testing.T, want string) {
	t.Helper()
	if !strings.Contains(a.body, want) {
		t.Errorf("got %s, want %s in it", a.body, want)
	}
}

func TestBadLedgersAreRefused(t *testing.T) {
	s := newService(t)
	s.makeGroup(t)
	for _, c := range [][2]string{
		{``, "Nobody could use"},
		{entraUsers + `,"applicationType":"CodeTransparency"`, "Unsupported application type"},
		{entraUsers + `,"ledgerType":"Unknown"`, "Private or Public"},
		{entraUsers + `,"deploymentType":{"appSourceUri":"sample"}`, "cannot run the application"},
		{strings.Replace(entraUsers, "22222222-", "../common", 1), "UUIDs"},
		{strings.Replace(entraUsers, "[", "["+entraReader+",", 1), "twice"},
		{strings.Replace(entraUsers, "[", "["+strings.Repeat(entraReader+",", 1000), 1), "Too many"},
		{certUsers(testMember.CertPEM, ""), "Reader or Contributor"},
		{certUsers(testMember.CertPEM+testMember.KeyPEM, "Reader"), "private key"},
	} {
		s.want(t, 400, "PUT", auditLedger, ledgerBody(c[0])).says(t, c[1])
	}
	s.want(t, 400, "PUT", bankPath+ownQuery, createBody(","+entraUsers)).says(t, "Only a ledger")
	s.CheckRelease = func(_, kind string) error { return errors.New("nothing for a " + kind) }
	s.want(t, 400, "PUT", auditLedger, ledgerBody(entraUsers)).says(t, "Nothing for a ledger")
	s.want(t, 404, "GET", auditLedger, "")
}

func TestServerCannotChangeALedgersTypeOrUsers(t *testing.T) {
	b := newRestoreBench(t)
	oneLine := ledgerBody(certUsers(strings.ReplaceAll(testMember.CertPEM, "\n", ""), "administrator"))
	b.want(t, 201, "PUT", auditLedger, oneLine)
	b.finish(t)
	if d := b.named("audit").Desired; d.Ledger.Type != model.LedgerPrivate || len(d.Members) != 1 || d.Members[0].Certificate != testMember.CertPEM {
		t.Errorf("got %+v, want a private ledger with its administrator as a member", d)
	}
	b.want(t, 200, "PATCH", auditLedger, oneLine)
	for _, version := range ledgerVersions {
		at := ledgers + "/audit?api-version=" + version
		b.want(t, 200, "PATCH", at, b.want(t, 200, "GET", at, "").body).says(t, `"id":"`+ledgers+`/audit"`)
	}
	for _, at := range []string{auditLedger, base + "/audit" + ownQuery} {
		b.want(t, 400, "PATCH", at, ledgerBody(`"ledgerType":"Public"`)).says(t, "type cannot change")
		for _, users := range []string{entraUsers, certUsers(testMember.CertPEM, "Reader"), `"certBasedSecurityPrincipals":[]`} {
			b.want(t, 400, "PUT", at, ledgerBody(users)).says(t, "set_ledger_user")
		}
	}
	b.want(t, 400, "PATCH", bankPath+ownQuery, ledgerBody(`"kind":"ledger"`)).says(t, "kind cannot change")
}

func TestResourceTypesAreDisjointButShareRolesAndAudit(t *testing.T) {
	b := newRestoreBench(t)
	b.want(t, 201, "PUT", auditLedger, ledgerBody(entraUsers))
	b.finish(t)
	for _, wrong := range []string{ledgers + "/bank" + ledgerQuery, base + "/audit" + azure} {
		b.want(t, 404, "GET", wrong, "")
		b.want(t, 404, "PATCH", wrong, "{}")
		b.want(t, 409, "PUT", wrong, createBody())
		b.want(t, 204, "DELETE", wrong, "")
	}
	for list, want := range map[string]int{
		ledgers + ledgerQuery: 1, base + azure: 1, base + ownQuery: 2, ledgers + ledgerQuery + "&$filter=ledgerType+eq+'Public'": 0,
		sub + "/resources" + ledgerQuery + "&$filter=resourceType+eq+'" + model.LedgerResourceType + "'": 1,
	} {
		if got := strings.Count(b.want(t, 200, "GET", list, "").body, `"systemData"`); got != want {
			t.Errorf("%s: got %d resources, want %d", list, got, want)
		}
	}
	b.want(t, 201, "POST", rolesPath+ownQuery, `{"principal":"cert:reader","role":"reader","scope":"`+ledgers+`/audit"}`)
	b.grant("eve", "owner", bankPath)
	for _, at := range []string{auditLedger, base + "/audit" + ownQuery} {
		got := [3]int{b.as(t, "reader", "GET", at, "").status, b.as(t, "reader", "DELETE", at, "").status, b.as(t, "eve", "GET", at, "").status}
		if want := [3]int{200, 403, 403}; got != want {
			t.Errorf("%s: got %v, want %v", at, got, want)
		}
	}
	b.want(t, 202, "POST", ledgers+"/audit/filesExport"+ledgerQuery, `{"uri":"store:default"}`)
	for _, action := range []string{"ledgers/write", "ledgers/delete", "ledgers/filesExport", "managedCCFs/delete"} {
		b.want(t, 200, "GET", base+"/audit/audit"+ownQuery, "").says(t, action)
	}
}

func TestKindFollowsTheBackup(t *testing.T) {
	b := newRestoreBench(t)
	const body = `{"fileShareName":"bank-1","inPlace":true}`
	b.want(t, 409, "POST", ledgers+"/twin/restore"+ownQuery, body).says(t, "Restore ledgers as")
	b.manifest.LedgerType = model.LedgerPublic // against the server's record
	b.want(t, 409, "POST", twinPath+"/restore"+ownQuery, body).says(t, "is of a public ledger")
	b.manifest.Service, b.manifest.Network = "of another server", ""
	b.want(t, 200, "PATCH", bankPath+ownQuery, ledgerBody(`"deleteProtection":false`))
	b.want(t, 409, "POST", bankPath+"/restore"+ownQuery, body).says(t, "is of a public ledger")
	b.want(t, 202, "POST", twinPath+"/restore"+ownQuery, body)
	if got := b.named("twin").Desired.LedgerType(); got != model.LedgerPublic {
		t.Errorf("got the type %q, want Public", got)
	}
}

// Otherwise, a repeat of the failed request, which names no type, would create a public ledger.
func TestKindAndTypeAreFixedBeforeThereIsAService(t *testing.T) {
	s := newService(t)
	s.makeGroup(t)
	s.want(t, 201, "PUT", auditLedger, ledgerBody(entraUsers))
	s.want(t, 201, "PUT", bankPath+ownQuery, ownBody())
	finish(t.Context(), t, s.Store, &model.Error{Code: model.CodeFirstNodeFailed})
	s.want(t, 400, "PATCH", auditLedger, ledgerBody(`"ledgerType":"Public"`)).says(t, "type cannot change")
	s.want(t, 400, "PATCH", bankPath+ownQuery, ledgerBody(`"kind":"ledger","deploymentType":{"appSourceUri":""}`)).says(t, "kind cannot change")
}

func TestLedgerWithoutMembersAcceptsItsOwnBodyBeforeItServes(t *testing.T) {
	s := newService(t)
	s.makeGroup(t)
	s.want(t, 201, "PUT", auditLedger, ledgerBody(entraUsers))
	s.want(t, 201, "PUT", auditLedger, s.want(t, 200, "GET", auditLedger, "").body)
}

// With kubectl, certificates are stored as they were typed.
func TestAnotherSpellingOfACertificateIsNoChange(t *testing.T) {
	cert := strings.TrimSpace(testMember.CertPEM)
	users := []model.CertUser{{Cert: cert, Role: model.LedgerReader}}
	d := model.Desired{Kind: model.KindLedger, Ledger: model.Ledger{CertUsers: users}, Members: []model.Member{{Certificate: cert}}}
	var in api.RequestProperties
	in.CertUsers, in.Members = users, []api.Member{{Certificate: cert}}
	var f api.Faults
	if new(Server).applyProperties(&d, in, false, true, true, &f); len(f) > 0 {
		t.Errorf("got %v, want no fault", f)
	}
}

// Azure's quickstart templates name no tenant.
func TestPrincipalWithoutATenantIsInThatOfTheServer(t *testing.T) {
	const tenant = "22222222-2222-2222-2222-222222222222"
	b := newRestoreBench(t)
	body := ledgerBody(strings.Replace(entraUsers, `"tenantId":"`+tenant+`",`, "", 1))
	b.want(t, 400, "PUT", auditLedger, body).says(t, "entra.tenant")
	b.EntraTenant = tenant
	b.want(t, 201, "PUT", auditLedger, body).says(t, entraUsers)
	b.finish(t)
	b.want(t, 201, "PUT", auditLedger, body)
}
