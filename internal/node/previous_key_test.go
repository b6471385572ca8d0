package node_test

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"synod"
	"synod/client"
	"synod/examples/logging/logapp"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit/tier"
	"synod/receipt"
)

// After a recovery, anybody gets an endorsement of the previous key with the receipt of an old
// transaction. Whoever has that key must not pass for the new service.
func TestPreviousKeyCannotActForNewService(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	need := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	s := start(t, logapp.New())
	s.open()
	before := s.record(1, "before")
	oldKey := serviceKeyOf(t, s.Node)
	s = s.recover(false)
	s.reopen()
	pinned := []byte(s.ServiceCertificate())
	var network struct {
		First synod.TxID `json:"current_service_create_txid"`
	}
	_, err := s.dial(nil).Get(t.Context(), "/node/network", &network)
	need(err)
	last := synod.TxID{View: before.View, SeqNo: network.First.SeqNo - 1}
	_, err = s.dial(nil).Receipt(t.Context(), last, receipt.Options{})
	need(err)
	old, err := s.dial(nil).Receipt(t.Context(), before, receipt.Options{})
	need(err)
	endorsement, err := identity.ParseCertPEM([]byte(old.Receipt.ServiceEndorsements[0]))
	need(err)
	if got, want := fmt.Sprint(endorsement.URIs), fmt.Sprintf("[synod:epoch:1-%d]", last.SeqNo); got != want {
		t.Errorf("the endorsement's epoch: got %s, want %s", got, want)
	}
	key, err := identity.NewKey(identity.Secp256r1)
	need(err)
	csr, err := identity.NewCSR(key, "CN=other", []string{"iPAddress:127.0.0.1"})
	need(err)
	leafPEM, err := identity.Endorse(csr, oldKey, endorsement, time.Now().Add(-time.Hour), 1)
	need(err)
	leaf, err := identity.ParseCertPEM([]byte(leafPEM))
	need(err)

	made := receipt.Receipt{
		NodeID: identity.NodeIDOf(&key.PublicKey), Cert: leafPEM, ServiceEndorsements: old.Receipt.ServiceEndorsements,
		LeafComponents: &receipt.LeafComponents{CommitEvidence: "ce:" + network.First.String() + ":" + strings.Repeat("0", 64)},
	}
	made.Signature, err = identity.SignDigest(key, made.Root())
	need(err)
	if _, err := made.Verify(receipt.Options{ServiceCert: pinned}); !errors.Is(err, receipt.ErrWrongService) {
		t.Errorf("an invented receipt for %s: got %v, want %v", network.First, err, receipt.ErrWrongService)
	}

	for name, shown := range map[string]tls.Certificate{
		"below the endorsement":  {Certificate: [][]byte{leaf.Raw, endorsement.Raw}, PrivateKey: key},
		"the endorsement itself": {Certificate: [][]byte{endorsement.Raw}, PrivateKey: oldKey},
	} {
		server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			http.Error(w, "was asked", http.StatusBadRequest)
		}))
		server.TLS = &tls.Config{Certificates: []tls.Certificate{shown}, MinVersion: tls.VersionTLS12}
		server.Config.ErrorLog = log.New(io.Discard, "", 0)
		server.StartTLS()
		t.Cleanup(server.Close)
		c, err := client.Dial(server.URL, client.WithServiceCertificate(pinned), client.WithRetries(0))
		need(err)
		if _, err := c.Get(t.Context(), "/app/log/private?id=1", nil); !errors.As(err, new(*tls.CertificateVerificationError)) {
			t.Errorf("a client, %s: got %v, want a refused certificate", name, err)
		}
		joiner := &service{t: t, dir: t.TempDir()}
		joiner.write("service_cert.pem", string(pinned))
		cfg := joiner.directories()
		cfg["network"] = object{"node_to_node_interface": object{"bind_address": "127.0.0.1:0"}, "rpc_interfaces": object{"main": object{"bind_address": "127.0.0.1:0"}}}
		cfg["command"] = object{
			"type": "Join", "service_certificate_file": joiner.path("service_cert.pem"),
			"join": object{"target_rpc_address": server.Listener.Addr().String(), "fetch_recent_snapshot": false},
		}
		r, err := joiner.begin(logapp.New(), joiner.dir, cfg)
		need(err)
		<-r.ended
		if err := r.err; err == nil || !strings.Contains(err.Error(), "not a node of the service") {
			t.Errorf("a joining node, %s: got %v, want that the target is not a node of the service", name, err)
		}
	}
}
