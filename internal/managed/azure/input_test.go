package azure

import (
	"fmt"
	"strings"
	"testing"

	"synod/internal/crypto/identity"
	"synod/internal/managed/api"
	"synod/internal/managed/model"
)

// TestBodyEncodingIsDecodedOrRefused takes a body from a file that an editor or PowerShell wrote, and refuses
// one in a code page, as Windows PowerShell sends text, instead of keeping it garbled.
func TestBodyEncodingIsDecodedOrRefused(t *testing.T) {
	s := newService(t)
	s.makeGroup(t)
	s.want(t, 201, "PUT", base+"/marked"+azure, "\uFEFF"+createBody())
	for body, want := range map[string]string{
		"{\n \"location\": \"J\xf6rg\"}": "line 2, column 16 (byte 17): 0xF6 is not UTF-8: save the file as UTF-8",
		"{\n  // here\n}":                "Invalid JSON in the request body: line 2, column 3.",
	} {
		if a := s.want(t, 400, "PUT", base+"/other"+azure, body); !strings.Contains(a.body, want) {
			t.Errorf("%q: got %s, want a message that names the mistake", body, a.body)
		}
	}
}

func TestKeyTwiceInABodyIsRefused(t *testing.T) {
	s := newService(t)
	s.makeGroup(t)
	for body, key := range map[string]string{
		`{"location": "a", "location": "b"}`:                                                 "location",
		`{"properties": {"nodeCount": 3, "NodeCount": 1}}`:                                   "NodeCount",
		`{"tags": {"team": "a", "team": "b"}}`:                                               "team",
		`{"properties": {"memberIdentityCertificates": [{"tags": {"role": 1, "role": 2}}]}}`: "role",
	} {
		want := `The key \"` + key + `\" appears twice`
		if a := s.want(t, 400, "PUT", base+"/other"+azure, body); !strings.Contains(a.body, want) {
			t.Errorf("%s: got %s, want %s", body, a.body, want)
		}
	}
}

// TestOptionalPropertiesAcceptEmptyStrings takes empty texts for properties that need not be sent.
func TestOptionalPropertiesAcceptEmptyStrings(t *testing.T) {
	s := newService(t)
	s.makeGroup(t)
	a := s.want(t, 201, "PUT", base+"/bank"+ownQuery, ownBody(`,"runningState":"","enclavePlatform":"","upgradeStrategy":"","release":"","constitution":""`))
	for path, want := range map[string]any{
		"properties.upgradeStrategy": model.Supervised, "properties.deploymentType.languageRuntime": "JS",
	} {
		if got := a.field(t, path); got != want {
			t.Errorf("%s is %v, want %v", path, got, want)
		}
	}
}

// TestBadRequestsNameTheirFaultAndChangeNothing is each wrong input, and what its sender is told.
func TestBadRequestsNameTheirFaultAndChangeNothing(t *testing.T) {
	s := newService(t, func(c *Config) {
		c.CheckTarget = func(address string) error {
			if !strings.HasPrefix(address, "store:") {
				return fmt.Errorf("a backup store's address begins with store:")
			}
			return nil
		}
		c.Locations = []string{"South Central US", "local"}
	})
	s.makeGroup(t)
	s.want(t, 201, "PUT", base+"/there"+azure, createBody())
	s.finish(t)
	other, err := identity.NewMember("other", identity.Secp384r1, s.clock.now())
	if err != nil {
		t.Fatal(err)
	}
	keyPEM, publicPEM, err := identity.NewEncryptionKey()
	if err != nil {
		t.Fatal(err)
	}
	member := func(cert, key string) string {
		return `{"location":"local","properties":{"memberIdentityCertificates":[{"certificate":` + jsonText(cert) + `,"encryptionkey":` + jsonText(key) + `}]}}`
	}
	long := strings.Repeat("x", 300)
	for _, test := range []struct {
		name, method, path, body string
		status                   int
		code, target             string
	}{
		{"no api-version", "GET", base + "/there", "", 400, CodeMissingAPIVersion, "api-version"},
		{"unknown api-version", "GET", base + "/there?api-version=2026-02-23", "", 400, CodeInvalidAPIVersion, "api-version"},
		{"api-version of another kind", "GET", sub + "?api-version=latest", "", 400, CodeInvalidAPIVersion, "api-version"},
		{"own operation, Azure's version", "POST", base + "/there/renew" + azure, "", 400, CodeInvalidAPIVersion, "api-version"},
		{"no such path", "GET", "/subscriptions/x/nothing/here" + azure, "", 404, CodeNoSuchPath, ""},
		{"broken escape", "GET", "/subscriptions/%ff%00/resourcegroups/a/b/c" + azure, "", 404, CodeNoSuchPath, ""},
		{"method", "POST", base + "/there" + azure, "", 405, CodeMethodNotAllowed, ""},
		{"no subscription", "GET", "/subscriptions/none/resourcegroups/x" + azure, "", 404, CodeSubscriptionNotFound, ""},
		{"no group", "GET", sub + "/resourcegroups/none/providers/Microsoft.ConfidentialLedger/managedCCFs/x" + azure, "", 404, api.CodeGroupNotFound, ""},
		{"no group to create in", "PUT", sub + "/resourcegroups/none/providers/Microsoft.ConfidentialLedger/managedCCFs/abc" + azure, createBody(), 404, api.CodeGroupNotFound, ""},
		{"no network", "GET", base + "/none" + azure, "", 404, CodeNotFound, ""},
		{"no network to patch", "PATCH", base + "/none" + azure, "{}", 404, CodeNotFound, ""},
		{"no network to back up", "POST", base + "/none/backup" + azure, `{"uri":"store:x"}`, 404, CodeNotFound, ""},
		{"short name", "PUT", base + "/ab" + azure, createBody(), 400, CodeInvalidName, "appName"},
		{"long name", "PUT", base + "/a" + long + azure, createBody(), 400, CodeInvalidName, "appName"},
		{"name with a digit first", "PUT", base + "/1abc" + azure, createBody(), 400, CodeInvalidName, "appName"},
		{"name with a hyphen last", "PUT", base + "/abc-" + azure, createBody(), 400, CodeInvalidName, "appName"},
		{"name with a slash", "PUT", base + "/ab%2Fcd" + azure, createBody(), 400, CodeInvalidName, "appName"},
		{"name with dots", "PUT", base + "/..%2F..%2Fetc" + azure, createBody(), 400, CodeInvalidName, "appName"},
		{"empty body", "PUT", base + "/new" + azure, "", 400, CodeLocationRequired, "location"},
		{"no location", "PUT", base + "/new" + azure, `{"properties":{}}`, 400, CodeLocationRequired, "location"},
		{"unknown location", "PUT", base + "/new" + azure, strings.Replace(createBody(), "southcentralus", "westeurope", 1), 400, model.CodeInvalidContent, "location"},
		{"not JSON", "PUT", base + "/new" + azure, `{"location":`, 400, model.CodeInvalidContent, ""},
		{"JSON of another kind", "PUT", base + "/new" + azure, `[1]`, 400, model.CodeInvalidContent, ""},
		{"location of another kind", "PUT", base + "/new" + azure, `{"location":1}`, 400, model.CodeInvalidContent, "location"},
		{"properties of another kind", "PUT", base + "/new" + azure, `{"location":"local","properties":7}`, 400, model.CodeInvalidContent, "properties"},
		{"tags of another kind", "PUT", base + "/new" + azure, `{"location":"local","tags":{"a":1}}`, 400, model.CodeInvalidContent, "tags"},
		{"node count as a text", "PUT", base + "/new" + azure, createBody(`,"nodeCount":"3"`), 400, model.CodeInvalidContent, "properties.nodeCount"},
		{"node count with a fraction", "PUT", base + "/new" + azure, createBody(`,"nodeCount":3.5`), 400, model.CodeInvalidContent, "properties.nodeCount"},
		{"even node count", "PUT", base + "/new" + azure, createBody(`,"nodeCount":4`), 400, model.CodeInvalidContent, "properties.nodeCount"},
		{"negative node count", "PUT", base + "/new" + azure, createBody(`,"nodeCount":-1`), 400, model.CodeInvalidContent, "properties.nodeCount"},
		{"huge node count", "PUT", base + "/new" + azure, createBody(`,"nodeCount":99999999999999999999`), 400, model.CodeInvalidContent, "properties.nodeCount"},
		{"language", "PUT", base + "/new" + azure, strings.Replace(createBody(), `"JS"`, `"CPP"`, 1), 400, model.CodeInvalidContent, "properties.deploymentType.languageRuntime"},
		{"running state", "PUT", base + "/new" + azure, createBody(`,"runningState":"Asleep"`), 400, model.CodeInvalidContent, "properties.runningState"},
		{"no members", "PUT", base + "/new" + azure, `{"location":"local","properties":{}}`, 400, model.CodeInvalidContent, "properties.memberIdentityCertificates"},
		{"empty members", "PUT", base + "/new" + azure, `{"location":"local","properties":{"memberIdentityCertificates":[]}}`, 400, model.CodeInvalidContent, "properties.memberIdentityCertificates"},
		{"members of another kind", "PUT", base + "/new" + azure, `{"location":"local","properties":{"memberIdentityCertificates":"PEM"}}`, 400, model.CodeInvalidContent, "properties.memberIdentityCertificates"},
		{"certificate that is none", "PUT", base + "/new" + azure, member("hello", ""), 400, model.CodeInvalidContent, "properties.memberIdentityCertificates[0].certificate"},
		{"certificate of noise", "PUT", base + "/new" + azure, member("-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----", ""), 400, model.CodeInvalidContent, "properties.memberIdentityCertificates[0].certificate"},
		{"a private key", "PUT", base + "/new" + azure, member(keyPEM, ""), 400, model.CodeInvalidContent, "properties.memberIdentityCertificates[0].certificate"},
		{"encryption key that is none", "PUT", base + "/new" + azure, member(testMember.CertPEM, testMember.CertPEM), 400, model.CodeInvalidContent, "properties.memberIdentityCertificates[0].encryptionkey"},
		{"a private encryption key", "PUT", base + "/new" + azure, member(testMember.CertPEM, keyPEM), 400, model.CodeInvalidContent, "properties.memberIdentityCertificates[0].encryptionkey"},
		{"tag without a name", "PATCH", base + "/there" + azure, `{"tags":{"":"x"}}`, 400, model.CodeInvalidContent, "tags"},
		{"long tag", "PATCH", base + "/there" + azure, `{"tags":{"a":"` + long + `"}}`, 400, model.CodeInvalidContent, "tags"},
		{"another location", "PATCH", base + "/there" + azure, `{"location":"local"}`, 409, CodeInvalidLocation, "location"},
		{"another location", "PUT", base + "/there" + azure, strings.Replace(createBody(), "southcentralus", "local", 1), 409, CodeInvalidLocation, "location"},
		{"other members", "PATCH", base + "/there" + azure, strings.Replace(member(other.CertPEM, publicPEM), `"location":"local",`, "", 1), 400, model.CodeInvalidContent, "properties.memberIdentityCertificates"},
		{"zones", "PUT", base + "/new" + ownQuery, createBody(`,"zones":["a b"]`), 400, model.CodeInvalidContent, "properties.zones"},
		{"zones of another kind", "PUT", base + "/new" + ownQuery, createBody(`,"zones":1`), 400, model.CodeInvalidContent, "properties.zones"},
		{"backup policy of another kind", "PUT", base + "/new" + ownQuery, createBody(`,"backupPolicy":{"continuous":"yes"}`), 400, model.CodeInvalidContent, "properties.backupPolicy.continuous"},
		{"platform", "PUT", base + "/new" + azure, createBody(`,"enclavePlatform":"Toaster"`), 400, model.CodeInvalidContent, "properties.enclavePlatform"},
		{"a zone twice", "PUT", base + "/new" + ownQuery, createBody(`,"zones":["a","a"]`), 400, model.CodeInvalidContent, "properties.zones"},
		{"release", "PUT", base + "/new" + ownQuery, createBody(`,"release":"../../bin/sh"`), 400, model.CodeInvalidContent, "properties.release"},
		{"strategy", "PUT", base + "/new" + ownQuery, createBody(`,"upgradeStrategy":"Hope"`), 400, model.CodeInvalidContent, "properties.upgradeStrategy"},
		{"too many readers", "PUT", base + "/new" + ownQuery, createBody(`,"readers":17`), 400, model.CodeInvalidContent, "properties.readers"},
		{"negative readers", "PATCH", base + "/there" + ownQuery, `{"properties":{"readers":-1}}`, 400, model.CodeInvalidContent, "properties.readers"},
		{"certificate days", "PUT", base + "/new" + ownQuery, createBody(`,"certificateDays":0`), 400, model.CodeInvalidContent, "properties.certificateDays"},
		{"backup target", "PUT", base + "/new" + ownQuery, createBody(`,"backupPolicy":{"target":"file:///etc"}`), 400, model.CodeInvalidContent, "properties.backupPolicy.target"},
		{"backup interval", "PUT", base + "/new" + ownQuery, createBody(`,"backupPolicy":{"every":"1s"}`), 400, model.CodeInvalidContent, "properties.backupPolicy.every"},
		{"constitution of a network that lives", "PATCH", base + "/there" + ownQuery, `{"properties":{"constitution":"export function resolve() {}"}}`, 400, model.CodeInvalidContent, "properties.constitution"},
		{"backup without an address", "POST", base + "/there/backup" + azure, `{}`, 400, model.CodeInvalidContent, "uri"},
		{"backup to an empty address", "POST", base + "/there/backup" + azure, `{"uri":""}`, 400, model.CodeInvalidContent, "uri"},
		{"backup to a wrong address", "POST", base + "/there/backup" + azure, `{"uri":"ftp://x"}`, 400, model.CodeInvalidContent, "uri"},
		{"restore of nothing", "POST", base + "/new/restore" + azure, `{}`, 400, model.CodeInvalidContent, "fileShareName"},
		{"restore of a path", "POST", base + "/new/restore" + azure, `{"fileShareName":"../x","restoreRegion":"local","uri":"store:a"}`, 400, model.CodeInvalidContent, "fileShareName"},
		{"restore elsewhere", "POST", base + "/new/restore" + azure, `{"fileShareName":"x","restoreRegion":"mars","uri":"store:a"}`, 400, model.CodeInvalidContent, "restoreRegion"},
		{"upgrade to nothing", "POST", base + "/there/upgrade" + ownQuery, `{}`, 400, model.CodeInvalidContent, "release"},
		{"replacement of no node", "POST", base + "/there/nodes/77/replace" + ownQuery, "", 404, CodeNotFound, "ordinal"},
		{"replacement of no number", "POST", base + "/there/nodes/x/replace" + ownQuery, "", 404, CodeNotFound, "ordinal"},
		{"no such operation", "GET", "/providers/Microsoft.ConfidentialLedger/locations/LOCAL/operationStatuses/abc*DEF?api-version=2020-12-01-preview", "", 404, CodeOperationNotFound, ""},
		{"skip token of one's own", "GET", base + azure + "&$skiptoken=%25", "", 400, CodeInvalidParameter, "$skiptoken"},
		{"page of no size", "GET", base + azure + "&$top=0", "", 400, CodeInvalidParameter, "$top"},
		{"name to check is missing", "POST", sub + "/providers/Microsoft.ConfidentialLedger/checkNameAvailability" + azure, "{}", 400, model.CodeInvalidContent, "name"},
		{"type to check is another", "POST", sub + "/providers/Microsoft.ConfidentialLedger/checkNameAvailability" + azure, `{"name":"abc","type":"x"}`, 400, model.CodeInvalidContent, "type"},
		{"group of a wrong name", "PUT", sub + "/resourcegroups/a.?api-version=2021-04-01", `{"location":"local"}`, 400, CodeInvalidName, "resourceGroupName"},
		{"group without a location", "PUT", sub + "/resourcegroups/a?api-version=2021-04-01", `{}`, 400, CodeLocationRequired, "location"},
		{"group elsewhere", "PUT", groupPath + "?api-version=2021-04-01", `{"location":"local"}`, 409, "InvalidResourceGroupLocation", "location"},
		{"subscription of a wrong name", "PUT", "/subscriptions/a%20b/resourcegroups/a?api-version=2021-04-01", `{"location":"local"}`, 400, CodeInvalidName, "subscriptionId"},
		{"no such provider", "POST", sub + "/providers/Microsoft.Nothing/register?api-version=2021-04-01", "", 404, CodeInvalidNamespace, ""},
		{"no such feature", "GET", sub + "/providers/Microsoft.Features/providers/Microsoft.ConfidentialLedger/features/x?api-version=2021-07-01", "", 404, "FeatureNotFound", ""},
	} {
		t.Run(test.method+" "+test.name, func(t *testing.T) {
			a := s.do(t, test.method, test.path, test.body)
			target, _ := a.field(t, "error.target").(string)
			if a.status != test.status || a.code(t) != test.code || target != test.target {
				t.Errorf("%d %q: got %s, want the status, code and target of the table", a.status, target, a.body)
			}
			if message, _ := a.field(t, "error.message").(string); message == "" || strings.Contains(a.body, "PRIVATE KEY-----\\n") {
				t.Errorf("the message is of no use: %s", a.body)
			}
		})
	}
	if all, err := s.Store.Networks(t.Context(), model.Filter{}); err != nil || len(all) != 1 {
		t.Errorf("something was half made: %v, %v", all, err)
	}
	if running, err := s.Store.RunningOperations(t.Context()); err != nil || len(running) != 0 {
		t.Errorf("something runs: %v, %v", running, err)
	}
	if a := s.want(t, 400, "PUT", base+"/new"+ownQuery, createBody(`,"nodeCount":2,"zones":["?"]`)); len(a.field(t, "error.details").([]any)) != 2 {
		t.Errorf("not all faults are told: %s", a.body)
	}
}

func TestWrongTypeErrorsNameJSONTypes(t *testing.T) {
	s := newService(t)
	s.makeGroup(t)
	for body, want := range map[string]string{
		`[1]`:                               "The request body must be an object, not an array.",
		`{"location":1}`:                    `The property "location" must be a string, not a number.`,
		`{"location":"a","tags":{"a":1}}`:   "Each value in tags must be a string, not a number.",
		createBody(`,"nodeCount":3.5`):      `The property "properties.nodeCount" must be a whole number.`,
		createBody(`,"nodeCount":"3"`):      `The property "properties.nodeCount" must be a whole number, not a string.`,
		createBody(`,"deleteProtection":1`): `The property "properties.deleteProtection" must be a boolean, not a number.`,
	} {
		if message := s.want(t, 400, "PUT", base+"/new"+ownQuery, body).field(t, "error.message"); message != want {
			t.Errorf("%q instead of %q", message, want)
		}
	}
}

func TestBodiesAreBounded(t *testing.T) {
	s := newService(t)
	s.makeGroup(t)
	a := s.want(t, 413, "PUT", base+"/bank"+azure, `{"location":"`+strings.Repeat("x", BodyMax)+`"}`)
	if a.code(t) != CodeContentTooLarge {
		t.Errorf("got %v, want code %v", a.body, CodeContentTooLarge)
	}
	if a := s.want(t, 415, "PUT", base+"/bank"+azure, "a=b", "Content-Type", "application/x-www-form-urlencoded"); a.code(t) != CodeUnsupportedMediaType {
		t.Errorf("got %v, want code %v", a.body, CodeUnsupportedMediaType)
	}
}

func TestOneLinePEM(t *testing.T) {
	s := newService(t)
	s.makeGroup(t)
	one := strings.NewReplacer("\n", "", "\\n", "").Replace(testMember.CertPEM)
	a := s.want(t, 201, "PUT", base+"/bank"+azure, strings.Replace(createBody(), jsonText(testMember.CertPEM), jsonText(one+"\n\x00"), 1))
	if got := a.field(t, "properties.memberIdentityCertificates").([]any)[0].(map[string]any); got["certificate"] != testMember.CertPEM {
		t.Errorf("got %q, want the member's certificate in normal PEM", got["certificate"])
	}
}
