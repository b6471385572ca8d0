package expiry

import (
	"crypto/x509"
	"strings"
	"testing"
	"time"
)

func TestServiceIsAnnouncedThirtyDaysAhead(t *testing.T) {
	now := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	for _, c := range []struct {
		life, left time.Duration
		want       string
	}{
		{90 * Day, Notice + time.Second, ""},
		{90 * Day, Notice, "expires on 2030-01-31 00:00 UTC"},
		{7 * Day, 7 * Day, "expires on 2030-01-08"},
		{90 * Day, -time.Hour, "expired on 2029-12-31 23:00 UTC"},
		{Day, 9 * time.Hour, ""},
		{Day, 8 * time.Hour, "expires on 2030-01-01 08:00 UTC"},
	} {
		cert := &x509.Certificate{NotBefore: now.Add(c.left - c.life), NotAfter: now.Add(c.left)}
		for _, warnings := range [][]string{OfService(cert, nil, now), OfService(nil, cert, now)} {
			got := strings.Join(warnings, "")
			if !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
				t.Errorf("%v of %v left: got %q, want %q", c.left, c.life, got, c.want)
			}
		}
	}
}
