package azure

import "testing"

// TestPromptForAccount asks for a choice of accounts only where the issuer has one.
func TestPromptForAccount(t *testing.T) {
	for _, c := range []struct {
		issuer    string
		supported []string
		want      string
	}{
		{"https://id.example", nil, "login"},
		{"https://id.example", []string{"none", "login", "consent"}, "login"},
		{"https://id.example", []string{"login", "select_account"}, "select_account"},
		{"https://accounts.google.com", nil, "select_account"},
	} {
		if got := promptForAccount(c.issuer, c.supported); got != c.want {
			t.Errorf("%s with %v: got %s, want %s", c.issuer, c.supported, got, c.want)
		}
	}
}
