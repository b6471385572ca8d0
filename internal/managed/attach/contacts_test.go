package attach

import (
	"net"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
)

// A host chooses its published address, which must not lead the server to its own machine.
func TestOnlyTheOwnerNamesAnAddressOnThisMachine(t *testing.T) {
	var connections atomic.Int32
	local := httptest.NewUnstartedServer(http.NotFoundHandler())
	local.Config.ConnState = func(_ net.Conn, state http.ConnState) {
		if state == http.StateNew {
			connections.Add(1)
		}
	}
	local.Start()
	defer local.Close()
	addresses := []string{local.Listener.Addr().String()}
	certificate := testkit.Must(identity.NewMember("service", identity.Secp256r1, time.Now())).CertPEM
	for _, c := range []*contacts{{published: addresses}, {named: addresses}} {
		reached := c.reach(t.Context(), certificate)
		c.close()
		if len(reached)+len(c.proven) > 0 || (connections.Load() > 0) != (c.named != nil) {
			t.Errorf("with the named addresses %v: %d connections, and the addresses %v are proven", c.named, connections.Load(), c.proven)
		}
	}
}
