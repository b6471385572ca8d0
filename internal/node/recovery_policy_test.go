package node_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"fmt"
	"math/big"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"synod/client"
	"synod/internal/crypto/attest"
	"synod/internal/crypto/cose"
	"synod/internal/lab/fakesnp"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/node/core"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// ownEndorser signs measurements of utility VMs, as anybody can.
func ownEndorser(t *testing.T) func(measurement [48]byte) []byte {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	now := time.Now()
	ca := &x509.Certificate{SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "operator"}, NotBefore: now, NotAfter: now.Add(time.Hour), BasicConstraintsValid: true, IsCA: true}
	leaf := &x509.Certificate{SerialNumber: big.NewInt(2), Subject: pkix.Name{CommonName: "images"}, NotBefore: now, NotAfter: now.Add(time.Hour)}
	var chain [2][]byte
	for i, c := range []*x509.Certificate{leaf, ca} {
		chain[i], err = x509.CreateCertificate(rand.Reader, c, ca, key.Public(), key)
		if err != nil {
			t.Fatal(err)
		}
	}
	sum := sha256.Sum256(chain[1])
	did := "did:x509:0:sha256:" + base64.RawURLEncoding.EncodeToString(sum[:]) + "::subject:CN:images"
	return func(measurement [48]byte) []byte {
		protected := slices.Concat(head(5, 5), head(0, 1), head(1, 6), head(0, 33), head(4, 2), item(chain[0]), item(chain[1]),
			head(0, 3), item("application/json"), item("iss"), item(did), item("feed"), item("ContainerPlat-AMD-UVM"))
		payload := fmt.Appendf(nil, `{"x-ms-sevsnpvm-launchmeasurement":"%x","x-ms-sevsnpvm-guestsvn":"101"}`, measurement)
		body := slices.Concat([]byte{0xd2, 0x84}, item(protected), []byte{0xa0}, item(payload))
		signature := make([]byte, 64)
		m, err := cose.Parse(slices.Concat(body, item(signature)))
		if err != nil {
			t.Fatal(err)
		}
		digest := sha256.Sum256(m.ToBeSigned())
		r, s, err := ecdsa.Sign(rand.Reader, key, digest[:])
		if err != nil {
			t.Fatal(err)
		}
		r.FillBytes(signature[:32])
		s.FillBytes(signature[32:])
		return slices.Concat(body, item(signature))
	}
}

// endorsedBy gives a guest the endorsements of its image, in a file of the host.
func endorsedBy(t *testing.T, endorse func([48]byte) []byte, g *fakesnp.Guest) *fakesnp.Guest {
	t.Helper()
	g.UVM = endorse(g.Image.Measurement)
	if err := g.WriteFiles(); err != nil {
		t.Fatal(err)
	}
	return g
}

// loneJoinPolicy is the join policy of a service that launch has started.
func (s *service) loneJoinPolicy() (policy attest.Policy) {
	s.t.Helper()
	if _, err := s.dial(nil).Get(s.t.Context(), "/gov/service/join-policy?api-version=2024-07-01", &policy); err != nil {
		s.t.Fatal(err)
	}
	return policy
}

func TestRecoveryAddsNoEndorserOfTheHost(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	endorse := ownEndorser(t)
	old := openOn(t, guest(t, build('a'), securityPolicy, presentTCB))
	old.record(1, "private")
	old.on(endorsedBy(t, endorse, guest(t, build('b'), securityPolicy, presentTCB)))
	s := old.recover(false)
	s.reopen()
	if got := s.loneJoinPolicy().SNP.UVMEndorsements; len(got) != 0 {
		t.Errorf("got the endorsers %v, want none", got)
	}
	for letter, want := range map[byte]int{'b': 200, 'z': 401} {
		a := newApplicant(t)
		a.proving(t, endorsedBy(t, endorse, guest(t, build(letter), securityPolicy, presentTCB)))
		if got := s.apply(s.nodes[0], a); got.status != want {
			t.Errorf("build %c: got %d %s, want %d", letter, got.status, got.body, want)
		}
	}
}

func TestRecoveryKeepsEndorserOfThePolicy(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	endorse := ownEndorser(t)
	old := openOn(t, endorsedBy(t, endorse, guest(t, build('a'), securityPolicy, presentTCB)))
	old.record(1, "private")
	want := old.loneJoinPolicy()
	old.on(endorsedBy(t, endorse, guest(t, build('b'), securityPolicy, presentTCB)))
	s := old.recover(false)
	s.reopen()
	if got := s.loneJoinPolicy(); len(got.SNP.UVMEndorsements) != 1 || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

// No member checks a node that takes the ledger secret from sealed files.
func TestLocalUnsealingNeedsAllowedNode(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	// recoverSealed returns a recovery for which members have voted.
	recoverSealed := func(old *service, g *fakesnp.Guest) *service {
		s := killed(old, old)[0]
		s.on(g)
		command := s.recoverCommand()
		set(command, s.path("sealed"), "recover", "previous_sealed_ledger_secret_location")
		s.launch(command, s.directories())
		s.governed()
		s.pass(client.Action{Name: "transition_service_to_open", Args: object{"previous_service_identity": s.previous(), "next_service_identity": s.ServiceCertificate()}})
		return s
	}
	t.Run("an allowed node adds nothing", func(t *testing.T) {
		endorse := ownEndorser(t)
		home := endorsedBy(t, endorse, guest(t, build('a'), securityPolicy, presentTCB))
		old := openOn(t, home)
		// Only an accepted statement allows the node. A recovery with shares would list its host data.
		own := fmt.Sprintf("%x", home.Image.HostData)
		testkit.NoError(t, old.RogueWrite(func(tx *kv.Tx) error {
			return tables.PutJSON(tx, tables.NodeStatements, []byte(old.ID().Node), tables.NodeStatement{HostData: own, Policy: core.NodeJoinPolicyDigest(tx)})
		}))
		old.pass(client.Action{Name: "remove_snp_host_data", Args: object{"host_data": own}})
		old.allowSealing(true)
		old.record(1, "private")
		want := old.loneJoinPolicy()
		s := recoverSealed(old, home)
		<-s.Opened()
		s.wantRecord(1, "private")
		if got := s.loneJoinPolicy(); !reflect.DeepEqual(got, want) {
			t.Errorf("got %+v, want %+v", got, want)
		}
	})
	t.Run("a removed node needs shares", func(t *testing.T) {
		home := guest(t, build('a'), securityPolicy, presentTCB)
		old := openOn(t, home)
		old.allowSealing(true)
		old.pass(disallow('a', securityPolicy)...)
		old.record(1, "private")
		s := recoverSealed(old, home)
		const want = "the join policy of the ledger does not allow this node"
		if got := s.nodes[0].said.String(); !strings.Contains(got, want) {
			t.Fatalf("got the log %s, want %s", got, want)
		}
		for i := range s.members {
			if s.share(i).Enough() {
				break
			}
		}
		<-s.Opened()
		s.wantRecord(1, "private")
	})
}
