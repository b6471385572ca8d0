package server

import (
	"os"
	"testing"
)

// Only an empty password is allowed without encryption. That shows what was read.
func TestPasswordFile(t *testing.T) {
	for text, empty := range map[string]bool{"\xef\xbb\xbf\r\n": true, "\xff\xfe\r\x00\n\x00": true, "\xff\xfea\x00": false} {
		s := new(Server)
		s.Data = t.TempDir()
		e := &s.Config.Notifications.Email
		e.Server, e.From, e.Security, e.PasswordFile = "smtp.example.com:25", "synod@example.com", "none", s.path("password")
		if err := os.WriteFile(e.PasswordFile, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := s.openAlerts(&running{}); (err == nil) != empty {
			t.Errorf("%q: %v", text, err)
		}
	}
}
