package provision

import (
	"context"
	"testing"

	"synod/internal/managed/provision/provisiontest"
)

type namingDriver struct {
	*fakeDriver
	hosts []string
}

func (d namingDriver) Hosts(context.Context, string) ([]string, error) { return d.hosts, nil }

// With a name that never matches, nodes would be replaced without end.
func TestChosenHostsAreComparedAsCertificatesHaveThem(t *testing.T) {
	t.Parallel()
	m := newIdle(t, nil)
	m.manager.host = ""
	for host, lacks := range map[string]bool{"Bank.Example.com": false, "[2001:DB8:0::1]": false, "::ffff:192.0.2.1": false, "new.example.com": true} {
		m.manager.o.Driver = namingDriver{m.driver, []string{"bank.example.com", host}}
		o := provisiontest.Scene("0 Pvt")
		o.Nodes[0].Hosts = []string{"bank.example.com", "2001:db8::1", "192.0.2.1"}
		o.Host = newWorker(m.manager, testID).observeHost(t.Context())
		got := len(o.WithoutHost()) > 0
		if got != lacks {
			t.Errorf("the node lacks %s: got %t, want %t", host, got, lacks)
		}
	}
}
