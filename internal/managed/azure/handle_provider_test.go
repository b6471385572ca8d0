package azure

import (
	"strings"
	"testing"
)

func TestProviderRegistrationIsRequired(t *testing.T) {
	s := newService(t)
	s.makeGroup(t)
	const v, provider = "?api-version=2021-04-01", sub + "/providers/Microsoft.ConfidentialLedger"
	if a := s.want(t, 200, "GET", provider+v, ""); a.field(t, "registrationState") != "Registered" {
		t.Errorf("got %v, want registrationState Registered", a.body)
	}
	s.want(t, 200, "POST", provider+"/unregister"+v, "")
	if a := s.want(t, 409, "PUT", base+"/bank"+azure, createBody()); a.code(t) != CodeMissingRegistration {
		t.Errorf("got %v, want code %v", a.body, CodeMissingRegistration)
	}
	if a := s.want(t, 200, "POST", provider+"/register"+v, ""); a.field(t, "registrationState") != "Registered" {
		t.Errorf("got %v, want registrationState Registered", a.body)
	}
	s.want(t, 201, "PUT", base+"/bank"+azure, createBody())
	const feature = sub + "/providers/Microsoft.Features/providers/Microsoft.ConfidentialLedger/features/managedccf"
	if a := s.want(t, 200, "POST", feature+"/register"+v, ""); a.field(t, "properties.state") != "Registered" {
		t.Errorf("got %v, want properties.state Registered", a.body)
	}
	s.want(t, 200, "POST", feature+"/unregister"+v, "")
	const registration = sub + "/providers/Microsoft.Features/featureProviders/Microsoft.ConfidentialLedger/subscriptionFeatureRegistrations/ManagedCCF"
	if a := s.want(t, 200, "PUT", registration+v, "{}"); a.field(t, "properties.state") != "Registered" || a.field(t, "id") != registration {
		t.Errorf("got %v, want properties.state Registered and id %v", a.body, registration)
	}
	for _, path := range []string{
		feature, registration, sub + "/providers", "/providers/Microsoft.ConfidentialLedger", sub + "/providers/Microsoft.Features/features",
		sub + "/providers/Microsoft.Features/providers/Microsoft.ConfidentialLedger/features",
	} {
		s.want(t, 200, "GET", path+v, "")
	}
	if a := s.want(t, 200, "GET", "/providers/Microsoft.ConfidentialLedger/operations"+azure, ""); len(a.field(t, "value").([]any)) < 6 {
		t.Errorf("got %v, want at least 6 operations", a.body)
	}
	for _, v := range []string{"", "?api-version=2015-01-01", "?api-version=2019-05-01", "?api-version=2022-09-01"} {
		a := s.want(t, 200, "GET", "/metadata/endpoints"+v, "", "Authorization", "")
		if (a.body[0] == '[') != (v == "?api-version=2022-09-01") || !strings.Contains(a.body, `"loginEndpoint":"https://synod.example:8400"`) {
			t.Errorf("got %v, want the login endpoint, in an array only for api-version 2022-09-01", a.body)
		}
	}
}
