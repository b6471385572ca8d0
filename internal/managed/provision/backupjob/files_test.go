package provision

import (
	"context"
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/tls"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"synod/client"
	"synod/internal/crypto/identity"
	"synod/internal/managed/backup"
	"synod/internal/managed/model"
)

// nodeWithFiles is a node that lists one ledger file to the operator. It returns the node's address
// and the certificate of its service.
func nodeWithFiles(t *testing.T, op *Operator) (address, service string) {
	t.Helper()
	return nodeThat(t, func(w http.ResponseWriter, r *http.Request) {
		if certs := r.TLS.PeerCertificates; len(certs) != 1 || identity.CertPEM(certs[0].Raw) != op.cert {
			w.WriteHeader(http.StatusForbidden)
			return
		}
		_, _ = io.WriteString(w, `{"chunks":[{"name":"ledger_1-9.committed","size":99}]}`)
	})
}

// nodeThat is a node with this answer to every request.
func nodeThat(t *testing.T, answer http.HandlerFunc) (address, service string) {
	t.Helper()
	key, err := identity.NewKey(identity.Secp384r1)
	if err != nil {
		t.Fatal(err)
	}
	der, err := identity.SelfSigned(key, identity.SelfSignedRequest{Subject: "CN=CCF Service", SANs: []string{"iPAddress:127.0.0.1"}, NotBefore: time.Now(), Days: 9})
	if err != nil {
		t.Fatal(err)
	}
	server := httptest.NewUnstartedServer(answer)
	server.TLS = &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: key}}, ClientAuth: tls.RequestClientCert, MinVersion: tls.VersionTLS12}
	server.StartTLS()
	t.Cleanup(server.Close)
	return server.Listener.Addr().String(), identity.CertPEM(der)
}

// distant hides that a driver's nodes have their files on this machine.
type distant struct{ Driver }

// TestFiles reads the files of running nodes from these nodes, and others from directories.
func TestFiles(t *testing.T) {
	t.Parallel()
	m := newManaged(t, nil)
	o := m.manager.o
	address, service := nodeWithFiles(t, o.Operator)
	n := model.Network{ID: testID, Location: "local", Desired: wanted(), Status: model.Status{
		ServiceCertificate: service,
		Nodes: []model.NodeStatus{
			{Ordinal: 0, Role: model.RolePrimary, Health: model.HealthReplacement, Address: "127.0.0.1:1"},
			{Ordinal: 1, Role: model.RoleBackup, Health: model.HealthOk},
			{Ordinal: 2, Role: model.RoleBackup, Health: model.HealthOk, Address: address},
		},
	}}
	o.Store = oneNetwork{n: n} // no worker changes its status
	if got, err := (&Manager{o: o}).addresses(t.Context(), testID); err != nil || !slices.Equal(got, []string{address, "127.0.0.1:1"}) {
		t.Errorf("%v, %v", got, err)
	}
	byHand := *o.Operator
	byHand.tls = nil
	alive, ended := []Node{{Ordinal: 2, Alive: true}}, []Node{{Ordinal: 2}}
	for name, tc := range map[string]struct {
		nodes    []Node
		operator *Operator
		paused   bool
		distant  bool
		want     string // "nodes", "directories", or the error
	}{
		"running":                     {nodes: alive, want: "nodes"},
		"running elsewhere":           {nodes: alive, distant: true, want: "nodes"},
		"paused":                      {nodes: ended, paused: true, want: "directories"},
		"paused elsewhere":            {nodes: ended, paused: true, distant: true, want: "Resume the network first"},
		"lost elsewhere":              {nodes: ended, distant: true, want: "Retry when the network has recovered"},
		"signed by people":            {nodes: alive, operator: &byHand, want: "directories"},
		"signed by people, elsewhere": {nodes: alive, operator: &byHand, distant: true, want: "operator.command"},
	} {
		t.Run(name, func(t *testing.T) {
			manager := &Manager{o: o, files: map[string]connected{}}
			driver := &fakeDriver{nodes: tc.nodes}
			if manager.o.Driver = driver; tc.distant {
				manager.o.Driver = distant{driver}
			}
			if tc.operator != nil {
				manager.o.Operator = tc.operator
			}
			n := n
			if tc.paused {
				n.Desired.RunningState = model.RunningPaused
			}
			src, err := manager.Files(t.Context(), n)
			got := "directories"
			switch src.(type) {
			case nil:
				got = err.Error()
			case *backup.Nodes:
				got = "nodes"
				if files, err := src.Ledger(t.Context(), 1); err != nil || len(files) != 1 || files[0].Name != "ledger_1-9.committed" {
					t.Errorf("%+v, %v", files, err)
				}
			}
			if !strings.Contains(got, tc.want) {
				t.Errorf("%s, want %s", got, tc.want)
			}
		})
	}
}

// signerFunc is a signer that signs with a function.
type signerFunc struct {
	client.Signer
	sign func(digest []byte) ([]byte, error)
}

// SignDigest implements client.Signer.
func (s signerFunc) SignDigest(digest []byte) ([]byte, error) { return s.sign(digest) }

// TestOperatorConnects has a program sign for TLS connections, in both formats of signatures.
func TestOperatorConnects(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	own, err := LoadOperator(OperatorOptions{Dir: dir}, time.Now)
	if err != nil {
		t.Fatal(err)
	}
	key := readKey(t, filepath.Join(dir, "key.pem"))
	address, service := nodeWithFiles(t, own)
	connect := func(op *Operator) error {
		src, err := backup.NewNodes(backup.NodesOptions{
			Service: service, Member: *op.tls, Scratch: dir, Addresses: func(context.Context) ([]string, error) { return []string{address}, nil },
		})
		if err != nil {
			t.Fatal(err)
		}
		defer src.Close()
		_, err = src.Ledger(t.Context(), 1)
		return err
	}
	if err := connect(own); err != nil {
		t.Errorf("key in a file: %v", err)
	}
	for name, sign := range map[string]func(digest []byte) ([]byte, error){
		"DER": func(digest []byte) ([]byte, error) { return key.Sign(rand.Reader, digest, nil) },
		"r and s": func(digest []byte) ([]byte, error) {
			r, s, err := ecdsa.Sign(rand.Reader, key, digest)
			if err != nil {
				return nil, err
			}
			return append(r.FillBytes(make([]byte, 48)), s.FillBytes(make([]byte, 48))...), nil
		},
	} {
		op := *own
		if op.tls, err = tlsCertificate([]byte(own.cert), signerFunc{own.signer, sign}); err != nil {
			t.Fatal(err)
		}
		if err := connect(&op); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
	if op, err := LoadOperator(OperatorOptions{Dir: dir, HandOff: t.TempDir()}, time.Now); err != nil || op.tls != nil {
		t.Errorf("by hand: %v, %v", op.tls, err)
	}
	bad, err := LoadOperator(OperatorOptions{Dir: dir, Command: []string{"/bin/sh", "-c", "head -c 96 /dev/zero"}}, time.Now)
	if err != nil {
		t.Fatal(err)
	}
	if err := connect(bad); err == nil || !strings.Contains(err.Error(), "does not match its certificate") {
		t.Errorf("a wrong signature: %v", err)
	}
}

// TestLedgerNowElsewhere has the newest committed entries, also if no node is on this machine.
func TestLedgerNowElsewhere(t *testing.T) {
	t.Parallel()
	const prefix = "/node/ledger_chunk/committed_prefix/ledger_10-12.committed_prefix"
	for release, want := range map[string]string{"this": "ledger_10", "earlier": "ledger_1-9.committed"} {
		address, service := nodeThat(t, func(w http.ResponseWriter, r *http.Request) {
			switch uri := r.URL.RequestURI(); {
			case uri == "/node/ledger_chunks":
				_, _ = io.WriteString(w, `{"chunks":[{"name":"ledger_1-9.committed","size":3}]}`)
			case uri == "/node/ledger_chunk?since=10&include_committed_prefix=true" && release == "this":
				http.Redirect(w, r, "https://public.example"+prefix, http.StatusTemporaryRedirect)
			case uri == prefix, uri == "/node/ledger_chunk/ledger_1-9.committed":
				w.Header().Set("Repr-Digest", "sha-256=:ungWv48Bz+pBQUDeXa4iI7ADYaOWF3qctBD/YfIAFa0=:")
				_, _ = io.WriteString(w, "abc")
			default:
				http.NotFound(w, r)
			}
		})
		n := model.Network{ID: testID, Status: model.Status{ServiceCertificate: service, Nodes: []model.NodeStatus{{Address: address}}}}
		m := &Manager{o: newManaged(t, nil).manager.o, files: map[string]connected{}}
		m.o.Store, m.o.Driver, m.o.Scratch = oneNetwork{n: n}, distant{&fakeDriver{nodes: []Node{{Alive: true}}}}, t.TempDir()
		src, err := m.LedgerNow(t.Context(), n)
		if err != nil {
			t.Fatal(err)
		}
		files, err := src.Ledger(t.Context(), 1)
		if err != nil || len(files) == 0 || files[len(files)-1].Name != want {
			t.Fatalf("%s release: %+v, %v", release, files, err)
		}
		f, err := files[len(files)-1].Open(t.Context()) // checks size and digest
		if err != nil {
			t.Fatal(err)
		}
		f.Close()
	}
}

// oneNetwork is a store from which one network can be read.
type oneNetwork struct {
	Store
	n model.Network
}

func (s oneNetwork) NetworkAndOperation(context.Context, model.NetworkID) (model.Network, *model.Operation, error) {
	return s.n, nil, nil
}
