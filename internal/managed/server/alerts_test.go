package server

import (
	"os"
	"testing"
)

// Only an empty password is allowed without encryption. That shows what was read.
func TestPasswordFileIsReadAsText(t *testing.T) {
	for text, empty := range map[string]bool{"\xef\xbb\xbf\r\n": true, "\xff\xfe\r\x00\n\x00": true, "\xff\xfea\x00": false} {
		s := newUpgrade(t)
		e := &s.Config.Notifications.Email
		e.Server, e.From, e.Security, e.PasswordFile = "smtp.example.com:25", "synod@example.com", "none", s.path("password")
		if err := os.WriteFile(e.PasswordFile, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := s.start(); (err == nil) != empty {
			t.Errorf("%q: got %v, want success: %t", text, err, empty)
		}
	}
}

func TestOAuthOfMailIsReadFromItsFiles(t *testing.T) {
	t.Chdir(t.TempDir())
	for name, text := range map[string]string{
		"secret": "s\n", "consent": "r\r\n",
		"config.json": `{"notifications":{"email":{"oauth":{"tokenUrl":"u","clientId":"c","scope":"m","clientSecretFile":"secret","refreshTokenFile":"consent"}}}}`,
	} {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	c, err := ReadConfig("config.json")
	if err != nil {
		t.Fatal(err)
	}
	m, err := (&Server{Options: Options{Config: c}}).mail()
	if err != nil {
		t.Fatal(err)
	}
	if got := m.OAuth.TokenURL + m.OAuth.ClientID + m.OAuth.Scope + m.OAuth.ClientSecret + m.OAuth.RefreshToken; got != "ucmsr" {
		t.Errorf("got %q, want ucmsr", got)
	}
}

func TestPublicURLLosesItsLastSlash(t *testing.T) {
	s := &Server{Options: Options{Config: Config{PublicURL: "https://[2001:db8::1]:8400/"}}}
	if got, want := s.url(nil), "https://[2001:db8::1]:8400"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
