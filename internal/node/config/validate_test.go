package config

import (
	"fmt"
	"strings"
	"testing"
)

// A redirect is "https://", an address and the request's path. With the address
// "node:8000/app/log/public#", the host would make a client send a private body to that endpoint.
func TestAddressCannotChooseThePathOfARedirect(t *testing.T) {
	const static = `"redirections": {"%s": {"kind": "StaticAddress", "target": {"address": %%q}}}`
	for key, format := range map[string]string{
		"published_address":                      `"published_address": %q`,
		"redirections.to_primary.target.address": fmt.Sprintf(static, "to_primary"),
		"redirections.to_backup.target.address":  fmt.Sprintf(static, "to_backup"),
	} {
		for address, allowed := range map[string]bool{
			"writes.example.com": true, "node_1:8000": true, "10.0.0.1:443": true, "[::1]:8000": true,
			"node:8000/app/log/public#":   false,
			"node:8000/app/log/public#:1": false,
			`node:8000\app\log\public\:1`: false, // browsers read these as slashes
			"node:8000?id=1&:1":           false,
			"node:8000#:1":                false,
			"user:password@node:8000":     false,
		} {
			const bind = `"bind_address": "127.0.0.1:8000"`
			c, err := Parse([]byte(strings.Replace(smallest, bind, bind+", "+fmt.Sprintf(format, address), 1)))
			if err == nil {
				err = c.ValidateOnHardware()
			}
			if allowed && err != nil {
				t.Errorf("%s %q: got %v, want no error", key, address, err)
			}
			if want := "main." + key + " is"; !allowed && (err == nil || !strings.Contains(err.Error(), want)) {
				t.Errorf("%s %q: got %v, want an error with %q", key, address, err, want)
			}
		}
	}
}
