package azure

import (
	"net/url"
	"slices"
	"strings"
	"testing"
)

func names(t *testing.T, a response) (all []string) {
	t.Helper()
	list, _ := a.field(t, "value").([]any)
	for _, one := range list {
		all = append(all, one.(map[string]any)["name"].(string)) //nolint:forcetypeassert // a test
	}
	slices.Sort(all)
	return all
}

// TestFilterAcceptsAzureSyntax lists by what Azure's documentation, CLI and PowerShell write.
func TestFilterAcceptsAzureSyntax(t *testing.T) {
	s := newService(t)
	s.makeGroup(t)
	s.want(t, 201, "PUT", sub+"/resourceGroups/Other?api-version=2021-04-01", `{"location":"local","tags":{"env":"test"}}`)
	for name, tags := range map[string]string{"prod": `"env":"prod","owner":"test",`, "test": `"env":"test",`, "plain": ``} {
		s.want(t, 201, "PUT", base+"/"+name+azure, strings.Replace(createBody(), `"tags":{`, `"tags":{`+tags, 1))
	}
	s.want(t, 201, "PUT", sub+"/resourceGroups/Other/providers/Microsoft.ConfidentialLedger/managedCCFs/far"+azure, strings.Replace(createBody(), `"tags":{`, `"tags":{"Environment":"it's",`, 1))
	s.finish(t)
	for filter, want := range map[string]string{
		"": "far plain prod test",
		"tagName eq 'env' and tagValue eq 'test'":                                        "test",
		"tagname eq 'ENV'":                                                               "prod test",
		"tagname eq 'env' and tagvalue eq 'Test'":                                        "",
		"tagName EQ 'environment' AND tagValue EQ 'it''s'":                               "far",
		"startswith(tagname, 'env')":                                                     "far prod test",
		"resourceType eq 'microsoft.confidentialledger/managedccfs'":                     "far plain prod test",
		"resourceType eq 'Microsoft.Compute/virtualMachines'":                            "",
		"resourceType ne 'Microsoft.Compute/virtualMachines' and name ne 'prod'":         "far plain test",
		"resourceGroup eq 'contoso'":                                                     "plain prod test",
		"ledgerType eq 'Public'":                                                         "far plain prod test",
		"name eq 'nobody'":                                                               "",
		"location eq 'South Central US'":                                                 "far plain prod test",
		"location eq 'westeurope'":                                                       "",
		"substringof('RO', name) or substringof('oth', resourceGroup)":                   "far prod",
		"(name eq 'prod' or name eq 'test') and tagName eq 'env' and tagValue eq 'test'": "test",
		"name eq 'plain' or tagName eq 'env' and tagValue eq 'prod'":                     "plain prod",
	} {
		for _, list := range []string{"/resources?api-version=2021-04-01", "/providers/Microsoft.ConfidentialLedger/managedCCFs/" + azure} {
			// A page at a time, as clients follow it.
			var got []string
			next := sub + list + "&$top=1&$filter=" + url.QueryEscape(filter)
			for next != "" {
				a := s.want(t, 200, "GET", next, "")
				got = append(got, names(t, a)...)
				link, _ := a.field(t, "nextLink").(string)
				next = strings.TrimPrefix(link, "https://synod.example:8400")
			}
			if slices.Sort(got); strings.Join(got, " ") != want {
				t.Errorf("%s: %v, want %s", filter, got, want)
			}
		}
	}
	if got := names(t, s.want(t, 200, "GET", groupPath+"/resources?api-version=2021-04-01&$filter="+url.QueryEscape("name ne 'prod'"), "")); !slices.Equal(got, []string{"plain", "test"}) {
		t.Errorf("of a group: %v", got)
	}
	groups := sub + "/resourcegroups?api-version=2021-04-01"
	for filter, want := range map[string]string{"": "Contoso Other", "tagname eq 'env' and tagvalue eq 'test'": "Other", "tagname eq 'env' and tagvalue eq ''": "", "startswith(tagName,'a')": "Contoso"} {
		if got := names(t, s.want(t, 200, "GET", groups+"&$filter="+url.QueryEscape(filter), "")); strings.Join(got, " ") != want {
			t.Errorf("groups with %s: %v, want %s", filter, got, want)
		}
	}
	first := s.want(t, 200, "GET", groups+"&$top=1", "")
	second := s.want(t, 200, "GET", strings.TrimPrefix(first.field(t, "nextLink").(string), "https://synod.example:8400"), "") //nolint:forcetypeassert // a test
	if got := append(names(t, first), names(t, second)...); !slices.Equal(got, []string{"Contoso", "Other"}) || second.field(t, "nextLink") != nil {
		t.Errorf("groups, one at a time: %v, then %v", got, second.field(t, "nextLink"))
	}
	expanded := s.want(t, 200, "GET", sub+"/resources?api-version=2021-04-01&$filter=&$expand=createdTime%2CchangedTime%2CprovisioningState", "")
	one := expanded.field(t, "value").([]any)[0].(map[string]any) //nolint:forcetypeassert // a test
	if one["createdTime"] == nil || one["changedTime"] == nil || one["provisioningState"] != "Succeeded" {
		t.Errorf("got %v, want createdTime, changedTime and provisioningState", one)
	}
}

// TestUnsupportedFiltersAreRefusedWhole: what is not understood is not half of a response.
func TestUnsupportedFiltersAreRefusedWhole(t *testing.T) {
	for filter, why := range map[string]string{
		"tagName eq env": `"env"`, "tagName eq 'env": `"'env"`, "tagName": "incomplete", "tagName eq": "incomplete",
		"tagName eq 'a' tagValue eq 'b'": `"tagValue"`, "tagName eq 'a' and": "incomplete", "plan/publisher eq 'x'": `"plan/publisher"`,
		"identity eq 'x'": `"identity"`, "tagName ne 'a'": "eq only", "name gt 'a'": `"gt"`,
		"not (name eq 'a')": `"not"`, "endswith(name, 'a')": `"endswith"`, "startswith(name, 'a')": `"name"`, "substringof('a', tagName)": `"tagname"`,
		"tagName eq 'a' and tagValue eq 'b' and tagName eq 'c' and tagValue eq 'd'": "one tag only",
		"tagName eq 'a' and (tagName eq 'b')":                                       "one tag only", "(name eq 'x' or tagName eq 'a') and (tagName eq 'b' or name eq 'y')": "one tag only",
		"(name eq 'a'": "incomplete", "name eq 'a')": `")"`, "name eq 'a' or or name eq 'b'": "or", "''": "Unexpected", ",": "Unexpected",
		"substringof(": "incomplete", "substringof('a' name)": `"name"`, strings.Repeat("(", 1000): "parentheses", "name eq 'a''": "'a''", "name eq 'it's'": `"s"`,
	} {
		if _, err := parseFilter(filter); err == nil || !strings.Contains(err.Error(), why) {
			t.Errorf("%.80s: %v, want %s", filter, err, why)
		}
	}
}

func FuzzFilter(f *testing.F) {
	f.Add("tagName eq 'a' and (tagValue eq 'b''c' or substringof('x', name))")
	f.Add("startswith(tagName, 'a')")
	f.Fuzz(func(_ *testing.T, text string) {
		if wanted, err := parseFilter(text); err == nil {
			wanted.matches(&listed{name: "a", tags: map[string]string{"a": "b"}})
		}
	})
}

// TestQueryParametersAreObeyedOrRefused: parameters that change what a response means are obeyed or refused, by
// name; what Azure's clients add to any address is let through.
func TestQueryParametersAreObeyedOrRefused(t *testing.T) {
	s := newService(t)
	s.makeGroup(t)
	s.want(t, 201, "PUT", base+"/bank"+azure, createBody())
	s.finish(t)
	const any = "?api-version=2021-04-01"
	for _, tt := range []struct {
		path, query string
		target      string // of the refusal; "-" for none
	}{
		{sub + "/resources" + any, "&$select=name", "$select"},
		{sub + "/resources" + any, "&$orderby=name", "$orderby"},
		{sub + "/resources" + any, "&$skip=1", "$skip"},
		{sub + "/resources" + any, "&$expand=plan", "$expand"},
		{sub + "/resources" + any, "&$top=0", "$top"},
		{sub + "/resources" + any, "&$skiptoken=!", "$skiptoken"},
		{sub + "/resources" + any, "&filter=name%20eq%20'x'", "filter"},
		{sub + "/resources" + any, "&=name%20eq%20'x'", "$filter"},
		{sub + "/resources" + any, "&$Filter=name%20eq%20'x'", "-"},
		{sub + "/resources" + any, "&$filter=name%20eq%20'a;b'", "query"},
		{sub + "/resources" + any, "&$filter=name%20eq%20'50%'", "query"},
		{sub + "/resources" + any, "&$filter=name%20eq%20'a'&$filter=name%20eq%20'b'", "$filter"},
		{sub + "/resources" + any, "&$Filter=name%20eq%20'a'&$filter=name%20eq%20'b'", "$filter"},
		{sub + "/resources" + any, "&tagName=env&tagValue=test", "tagName"},
		{sub + "/resources" + any, "&tag=env", "tag"},
		{sub + "/resources" + any, "&api-version=2021-04-01", "-"},
		{sub + "/resources" + any, "&api-version=2022-04-01", "api-version"},
		{sub + "/resources" + any, "&_=17&ctx=a&$select=&", "-"},
		{sub + "/resourcegroups" + any, "&$expand=x", "$expand"},
		{sub + "/locations" + any, "&includeExtendedLocations=true", "-"},
		{sub + "/locations" + any, "&$filter=x", "$filter"},
		{sub + "/providers" + any, "&$expand=metadata", "-"},
		{"/subscriptions" + any, "&$top=1", "$top"},
		{base + "/bank" + azure, "&$expand=x", "$expand"},
		{base + "/bank/logs" + ownQuery, "&lvl=fail", "lvl"},
		{base + "/bank/logs" + ownQuery, "&level=fail&_=1", "-"},
		{sub + "/providers/Microsoft.ConfidentialLedger/backups" + ownQuery, "&net=bank", "net"},
		{"/ledgerIdentity/bank?api-version=x", "&$filter=x", "$filter"},
		{"/metrics", "?$filter=x", "$filter"},
	} {
		a := s.do(t, "GET", tt.path+tt.query, "")
		if tt.target == "-" {
			if a.status >= 400 && !strings.Contains(tt.path, "ledgerIdentity") {
				t.Errorf("%s: got %d %s, want success", tt.query, a.status, a.body)
			}
			continue
		}
		if message, _ := a.field(t, "error.message").(string); a.status != 400 || a.code(t) != CodeInvalidParameter || !strings.Contains(message+" "+a.header.Get("x")+jsonText(a.field(t, "error.target")), tt.target) {
			t.Errorf("%s: got %d %s, want 400 InvalidParameter that names the parameter", tt.query, a.status, a.body)
		}
	}
	if got := names(t, s.want(t, 200, "GET", sub+"/resources"+any+"&$Filter=name%20eq%20'x'&$filter=", "")); len(got) > 0 {
		t.Errorf("an empty filter hides one in another case: %v", got)
	}
	// A delete that asks for more than is understood deletes nothing.
	s.want(t, 400, "DELETE", base+"/bank"+azure+"&$filter=x", "")
	s.want(t, 200, "GET", base+"/bank"+azure, "")
}
