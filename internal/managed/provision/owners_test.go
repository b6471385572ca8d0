package provision

import (
	"context"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"synod/client"
	"synod/internal/crypto/identity"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/plan"
	"synod/internal/store/secrets"
	"synod/internal/store/tables"
)

// notedOwners records its calls. Allow returns refusal.
type notedOwners struct {
	calls   []string
	refusal error
}

func (o *notedOwners) Record(_ context.Context, _ model.NetworkID, service, share string) error {
	o.calls = append(o.calls, "record "+service+" "+share)
	return nil
}

func (o *notedOwners) Allow(_ context.Context, _ model.NetworkID, service, share string) error {
	o.calls = append(o.calls, "allow "+service+" "+share)
	return o.refusal
}

func (o *notedOwners) AllowVouching(_ context.Context, _ model.NetworkID, service string) error {
	o.calls = append(o.calls, "vouch "+service)
	return o.refusal
}

func TestServiceWithoutAnOperatorsShareIsVouchedForOnlyToItsOwner(t *testing.T) {
	w := newIdle(t, nil).alone(wanted(), nil)
	owners := &notedOwners{refusal: errors.New("another owner")}
	w.m.o.Owners = owners
	node := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet {
			t.Errorf("got %s %s, want no statement", r.Method, r.URL)
		}
		http.NotFound(w, r)
	}))
	defer node.Close()
	service := identity.CertPEM(node.Certificate().Raw)
	c, err := client.Dial(node.URL, client.WithServiceCertificate([]byte(service)))
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()

	w.seen = &plan.Observed{Now: time.Now(), Service: plan.Service{Certificate: service, Status: tables.ServiceOpen}}
	w.recordShare(t.Context(), c)
	w.seen.Service = plan.Service{Recovers: service}
	err = w.vouch(t.Context(), c)
	want := []string{"record " + keyOf(service) + " ", "vouch " + keyOf(service)}
	if !errors.Is(err, owners.refusal) || !slices.Equal(owners.calls, want) {
		t.Errorf("got %v and the calls %q, want the refusal and %q", err, owners.calls, want)
	}
}

func TestShareIsRecordedAndSentOnlyToItsOwner(t *testing.T) {
	w := newIdle(t, nil).alone(wanted(), nil)
	owners := &notedOwners{refusal: errors.New("another owner")}
	w.m.o.Owners = owners
	own := w.m.o.Operator.GenesisMember(true)
	block, _ := pem.Decode([]byte(own.EncryptionKey))
	key, err := x509.ParsePKIXPublicKey(block.Bytes)
	public, ok := key.(*rsa.PublicKey)
	if !ok {
		t.Fatal(err)
	}
	plain := make([]byte, secrets.ShareSize)
	plain[0] = 1
	encrypted, err := rsa.EncryptOAEP(sha256.New(), rand.Reader, public, plain, nil)
	if err != nil {
		t.Fatal(err)
	}
	service := w.net.Status.ServiceCertificate
	var sent atomic.Int32
	node := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, ":recover") {
			if sent.Add(1) > 1 {
				w.Header().Set("content-type", "application/json")
				w.WriteHeader(http.StatusForbidden)
				_, _ = w.Write([]byte(`{"error":{"code":"ServiceNotWaitingForRecoveryShares","message":"It is open."}}`))
				return
			}
		}
		_ = json.NewEncoder(w).Encode(map[string]any{"previous_service_identity": service, "service_certificate": service, "encryptedShare": encrypted})
	}))
	defer node.Close()
	c, err := client.Dial(node.URL, client.WithServiceCertificate(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: node.Certificate().Raw})))
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()

	// A copy that is still recovering has the share of its source, and must not claim it.
	w.seen = &plan.Observed{Now: time.Now(), Service: plan.Service{Certificate: service}}
	for _, status := range []tables.ServiceStatus{"Recovering", "WaitingForRecoveryShares", "Open", "Open"} {
		w.seen.Service.Status = status
		w.recordShare(t.Context(), c)
	}
	if err := w.submitShare(t.Context(), c); !errors.Is(err, owners.refusal) || sent.Load() != 0 {
		t.Errorf("got %v and %d shares at the node, want the refusal and none", err, sent.Load())
	}
	about := model.ServiceKey(service) + " " + shareDigest(plain)
	if want := []string{"record " + about, "allow " + about}; !slices.Equal(owners.calls, want) {
		t.Errorf("got the calls %q, want %q", owners.calls, want)
	}
	// A new network whose creation has failed stays stopped, so its restore waits as long as it takes.
	for _, fresh := range []bool{false, true} {
		w.seen.Fresh, w.progress = fresh, time.Now().Add(-2*stuckAfter)
		_ = w.submitShare(t.Context(), c)
		if waits := time.Since(w.progress) < 2*stuckAfter; waits != fresh {
			t.Errorf("new network: %t: got waits=%t after a refusal, want %t", fresh, waits, fresh)
		}
	}
	owners.refusal = nil
	if err := w.submitShare(t.Context(), c); sent.Load() != 1 {
		t.Errorf("got %v and %d shares at the owner's node, want 1", err, sent.Load())
	}
	if err := w.submitShare(t.Context(), c); err != nil || sent.Load() != 2 {
		t.Errorf("a service that has opened meanwhile: got %v, want no error", err)
	}
}
