package attach

import (
	"context"
	"encoding/json"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/managed/model"
	"synod/internal/node/nodewire"
	"synod/internal/store/tables"
)

// listenLocally returns the address of a program on this machine, and the number of connections that it has got.
func listenLocally(t *testing.T) (string, *atomic.Int32) {
	t.Helper()
	var connections atomic.Int32
	local := httptest.NewUnstartedServer(http.NotFoundHandler())
	local.Config.ConnState = func(_ net.Conn, state http.ConnState) {
		if state == http.StateNew {
			connections.Add(1)
		}
	}
	local.Start()
	t.Cleanup(local.Close)
	return local.Listener.Addr().String(), &connections
}

// A host chooses its published address, which must not lead the server to its own machine.
func TestOnlyTheOwnerNamesAnAddressOnThisMachine(t *testing.T) {
	local, connections := listenLocally(t)
	addresses := []string{local}
	certificate := testkit.Must(identity.NewMember("service", identity.Secp256r1, time.Now())).CertPEM
	for _, c := range []*contacts{{published: addresses}, {named: addresses}} {
		reached := c.reach(t.Context(), certificate)
		c.close()
		if len(reached)+len(c.proven) > 0 || (connections.Load() > 0) != (c.named != nil) {
			t.Errorf("with the named addresses %v: %d connections, and the addresses %v are proven", c.named, connections.Load(), c.proven)
		}
	}
}

// During an outage, the server asks addresses that show no certificate of the service.
func TestAnOfferLeadsToNoOtherAddressOnThisMachine(t *testing.T) {
	local, connections := listenLocally(t)
	lost := testkit.Must(identity.NewMember("lost", identity.Secp256r1, time.Now()))
	for _, redirected := range []string{"", "/node/network", "/node/service/previous_identity"} {
		var responses sync.Map
		responses.Store("/node/service/previous_identity", nodewire.PreviousIdentity{PreviousServiceIdentity: lost.CertPEM})
		host := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == redirected {
				http.Redirect(w, r, "https://"+local, http.StatusTemporaryRedirect)
				return
			}
			response, _ := responses.Load(r.URL.Path)
			_ = json.NewEncoder(w).Encode(response) //nolint:errcheck // the offer is then missing
		}))
		next := identity.CertPEM(host.Certificate().Raw)
		responses.Store("/node/network", nodewire.Network{ServiceCertificate: next, ServiceStatus: tables.ServiceRecovering})
		// A proven name can lead to this machine later.
		f := &follower{contacts: contacts{named: []string{host.Listener.Addr().String()}, proven: []string{local}}}
		f.net.Status.ServiceCertificate = lost.CertPEM
		offers := f.offers(t.Context())
		host.Close()
		isOffered := len(offers) == 1 && offers[0].key == model.ServiceKey(next)
		if isOffered != (redirected == "") || connections.Load() > 0 {
			t.Errorf("with a redirect of %q: got the offers %v, and %d connections", redirected, offers, connections.Swap(0))
		}
	}
}

func TestAProofUsesOnlyTheOwnersAddressesOnThisMachine(t *testing.T) {
	named, ofNamed := listenLocally(t)
	proven, ofProven := listenLocally(t)
	trust := testkit.Must(os.ReadFile(testkit.Repo("internal/cli/testdata/release-0.4.0/consortium/keeper-alice/trust.json")))
	a := model.Attachment{URLs: []string{"https://" + named}, TrustFile: string(trust)}
	ctx, cancel := context.WithCancel(t.Context())
	p := &prover{cancel: cancel}
	p.urls.Store(&[]string{"https://" + named, "https://" + proven})
	dir := t.TempDir()
	p.running.Go(func() { p.latest.CompareAndSwap(nil, &proof{failure: p.poll(ctx, dir, a)}) })
	defer p.stop()
	testkit.Eventually(t, time.Minute, "the first poll", func() bool { return p.latest.Load() != nil })
	if ofNamed.Load() == 0 || ofProven.Load() > 0 {
		t.Errorf("got %d connections to the owner's address, and %d to a host's: %v", ofNamed.Load(), ofProven.Load(), p.latest.Load().failure)
	}
}
