package config

import (
	"strings"
	"testing"
)

func TestPublishedHostCompletesTheAddresses(t *testing.T) {
	for _, c := range []struct{ bind, published, host, want string }{
		{"0.0.0.0:8080", "", "node-0.bank.svc", "node-0.bank.svc:8080"},
		{"10.0.0.5:8080", "", "node-0", "node-0:8080"},
		{"0.0.0.0:0", "", "node-0", "node-0:0"}, // the node replaces port 0
		{"0.0.0.0:8080", "0.0.0.0:443", "10.1.2.3", "10.1.2.3:443"},
		{"[::]:8080", "[::]:443", "fd00::1", "[fd00::1]:443"},
		{"[::]:8080", "", "[fd00::1]", "[fd00::1]:8080"},
		{"0.0.0.0:8080", "bank.example.com:443", "node-0", "bank.example.com:443"},
		{"127.0.0.1:8080", "", "node-0", ""},
		{"localhost:8080", "", "node-0", ""},
		{"[::1]:8080", "", "node-0", ""},
		{"127.0.0.1:8080", "0.0.0.0:443", "node-0", "node-0:443"},
	} {
		config := mustParse(t, smallest)
		itf := config.Network.RPCInterfaces["main"]
		itf.BindAddress, itf.PublishedAddress = c.bind, c.published
		config.Network.RPCInterfaces["main"] = itf
		config.Network.NodeToNode = NodeToNode{BindAddress: c.bind, PublishedAddress: c.published}
		host, err := ParseHost(c.host)
		if err != nil {
			t.Errorf("%+v: %v", c, err)
			continue
		}
		config.Publish(host)
		if got := config.Network.RPCInterfaces["main"].PublishedAddress; got != c.want {
			t.Errorf("%+v: clients are told %q", c, got)
		}
		if got := config.Network.NodeToNode.PublishedAddress; got != c.want {
			t.Errorf("%+v: nodes are told %q", c, got)
		}
		if err := config.Validate(); err != nil {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

func TestParseHostRefuses(t *testing.T) {
	for host, want := range map[string]string{
		"":                        "empty",
		"0.0.0.0":                 "connect to",
		"[::]":                    "connect to",
		"fe80::1%eth0":            "zone",
		"node-0:8080":             `character ':'`,
		"https://node-0":          `character ':'`,
		"$(POD_IP)":               `character '$'`,
		"10.0.0.1,fd00::1":        `character ','`,
		"node-0\n":                `character '\n'`,
		"nöde":                    `character 'ö'`,
		"10.0.0.256":              "ends with a number",
		"node-0.":                 "empty part",
		"-node":                   "hyphen",
		"[node-0]":                `character '['`,
		strings.Repeat("a", 64):   "63 characters",
		strings.Repeat("a.", 127): "253 characters",
	} {
		if got, err := ParseHost(host); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %q and %v, want an error with %q", host, got, err, want)
		}
	}
}
