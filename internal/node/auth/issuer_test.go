package auth

import "testing"

func TestSplitURLReturnsHostAndPath(t *testing.T) {
	for url, want := range map[string][2]string{
		"https://a.b/c/d?x#y":    {"a.b", "/c/d"},
		"https://a.b:443/c":      {"a.b", "/c"},
		"https://a.b":            {"a.b", ""},
		"https://a.b?x/y":        {"a.b", ""},
		"https://[::1]:443/c":    {"[::1]", "/c"},
		"https://[::1]/c":        {"[::1]", "/c"},
		"//a.b/c":                {"a.b", "/c"},
		"issuer":                 {"", "issuer"},
		"a.b/c":                  {"", "a.b/c"},
		"urn:a:b":                {"", "a:b"},
		"":                       {"", ""},
		"https://a.b#//evil/c":   {"a.b", ""},
		"https://a.b@evil.com/c": {"a.b@evil.com", "/c"},
	} {
		host, path := splitURL(url)
		if host != want[0] || path != want[1] {
			t.Errorf("%s: %q %q, want %q", url, host, path, want)
		}
	}
}

func TestIssuerMustMatchTheKeysConstraint(t *testing.T) {
	tid := func(s string) *string { return &s }
	const multi = "https://login.microsoftonline.com/{tenantid}/v2.0"
	for name, tc := range map[string]struct {
		iss        string
		tid        *string
		constraint string
		want       bool
	}{
		"equal":                         {"https://a", nil, "https://a", true},
		"different":                     {"https://a/", nil, "https://a", false},
		"tid elsewhere":                 {"https://a", tid("t"), "https://a", true},
		"tenant":                        {"https://login.microsoftonline.com/t/v2.0", tid("t"), multi, true},
		"other tenant":                  {"https://login.microsoftonline.com/t/v2.0", tid("u"), multi, false},
		"no tenant":                     {"https://login.microsoftonline.com/t/v2.0", nil, multi, false},
		"one tenant":                    {"https://login.microsoftonline.com/t/v2.0", tid("t"), "https://login.microsoftonline.com/t/v2.0", true},
		"one tenant, token of another":  {"https://login.microsoftonline.com/t/v2.0", tid("u"), "https://login.microsoftonline.com/t/v2.0", false},
		"tenant that looks like a path": {"https://login.microsoftonline.com/t/x/v2.0", tid("t/x"), multi, false},
		"v1.0":                          {"https://sts.windows.net/t/", tid("t"), "https://sts.windows.net/t/", true},
		"v1.0 of all tenants":           {"https://sts.windows.net/t/", tid("t"), "https://sts.windows.net/{tenantid}/", true},
		"v1.0 of another tenant":        {"https://sts.windows.net/u/", tid("u"), "https://sts.windows.net/t/", false},
		"v1.0 without a tenant":         {"https://sts.windows.net/t/", nil, "https://sts.windows.net/t/", false},
		"v1.0 where v2.0 is meant":      {"https://sts.windows.net/t/", tid("t"), multi, false},
		"US Government":                 {"https://login.microsoftonline.us/t/v2.0", tid("t"), "https://login.microsoftonline.us/{tenantid}/v2.0", true},
		"China":                         {"https://login.partner.microsoftonline.cn/t/v2.0", tid("t"), "https://login.partner.microsoftonline.cn/t/v2.0", true},
		"China, v1.0":                   {"https://sts.chinacloudapi.cn/t/", tid("t"), "https://sts.chinacloudapi.cn/t/", true},
		"External ID":                   {"https://t.ciamlogin.com/t/v2.0", tid("t"), "https://t.ciamlogin.com/t/v2.0", true},
		"a host that looks like Entra":  {"https://sts.windows.net.evil/t/", tid("t"), "https://sts.windows.net.evil/{tenantid}/", false},
		"placeholder in other letters":  {"https://login.microsoftonline.com/t/v2.0", tid("t"), "https://login.microsoftonline.com/{tenantId}/v2.0", true},
		"v1.0, empty tenant":            {"https://sts.windows.net//", tid(""), "https://sts.windows.net/{tenantid}/", false},
		"empty tenant":                  {"https://login.microsoftonline.com//v2.0", tid(""), multi, false},
	} {
		if got := issuerAllowed(tc.iss, tc.tid, tc.constraint); got != tc.want {
			t.Errorf("%s: got %v, want %v", name, got, tc.want)
		}
	}
}
