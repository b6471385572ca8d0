package hostile

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"math"
	"math/big"
	"os"
	"slices"
	"sync"
	"testing"
	"time"

	"synod"
	"synod/client"
	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/simulated"
	"synod/internal/crypto/attest/snp"
	"synod/internal/crypto/cose"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/preparedkeys"
	"synod/internal/node/core"
	"synod/internal/store/tables"
)

// check and must are for errors of the test's own tools, never for a node's refusal.
func check(err error) {
	if err != nil {
		panic(err)
	}
}

type object = map[string]any

// machine is where a node runs. Members accept the first two. The host can break into all others.
type machine string

const (
	allowed       machine = "allowed"
	hostsEndorser machine = "allowed, with the host's endorser"
	virtual       machine = "virtual"
	faulty        machine = "faulty image" // members allow it for a time
	hostsImage    machine = "host's image"
	otherHostData machine = "other host data"
	otherCPU      machine = "other CPUID"
	oldFirmware   machine = "old firmware"

	// These are only in ownMachines.
	debugged         machine = "debugging allowed"
	otherCommandLine machine = "other command line"
	otherPlatform    machine = "the allowed values on SEV-SNP"
	outdated         machine = "firmware that Intel has as outdated"
)

var refused = []machine{faulty, virtual, hostsImage, otherHostData, otherCPU, oldFirmware}

func (m machine) accepted() bool { return m == allowed || m == hostsEndorser }

const (
	securityPolicy = "package policy\n"
	laxPolicy      = "allow := true\n"
	milan          = "00a00f11"
	otherMilan     = "00a00f12"
)

var (
	presentTCB = snp.TCB{4, 0, 0, 0, 0, 0, 0x18, 0xdb}
	brokenTCB  = snp.TCB{4, 0, 0, 0, 0, 0, 2, 0xdb}
)

// image stands for the code that a machine has started.
func image(m machine) [48]byte {
	letter := map[machine]string{faulty: "b", hostsImage: "z"}[m]
	if letter == "" {
		letter = "a"
	}
	return [48]byte(bytes.Repeat([]byte(letter), 48))
}

func hostDataOf(policy string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(policy))) }

func tcbRow(tcb snp.TCB) snp.MinimumTCB {
	return testkit.Must((&snp.Report{CPUFamily: 0x19, CPUModel: 1}).TCBRow(tcb))
}

// lab has what takes long to make, for one platform. No seed changes it.
type lab struct {
	platform     attest.Platform
	measurements map[machine]string // hex
	dir          string
	root         *simulated.Root
	chips        map[machine]*simulated.Chip
	broken       snpGuest // the allowed code on old firmware
	endorse      func(measurement [48]byte) []byte
	virtual      string // the host data of virtual nodes

	holders  [2]*person // the members; a recovery needs both shares
	operator *person    // the host's member

	stowaway *applicant // only forged tables list it
	courier  *applicant // no table lists it; it speaks to nodes as their peer

	histories map[history]func() *world
	recording func() *recording
	mu        sync.Mutex
	relays    []*relay // guarded by mu: the ledgers name their addresses, so they stay taken
}

// All labs share these.
var (
	simulatedRoot = sync.OnceValue(func() *simulated.Root { return testkit.Must(simulated.NewRoot()) })
	people        = sync.OnceValue(func() [3]*person {
		return [3]*person{newPerson("member0"), newPerson("member1"), newPerson("operator")}
	})
	executable = sync.OnceValue(func() string {
		return fmt.Sprintf("%x", sha256.Sum256(testkit.Must(os.ReadFile(testkit.Must(os.Executable())))))
	})
)

func newLab(t testing.TB, platform attest.Platform) *lab {
	l := &lab{platform: platform, dir: t.TempDir(), root: simulatedRoot(), endorse: newEndorser(), virtual: executable()}
	t.Cleanup(func() {
		for _, r := range l.relays {
			r.close()
		}
	})
	l.chips = map[machine]*simulated.Chip{
		allowed:     testkit.Must(l.root.NewChip(simulated.Model{TCB: presentTCB, ID: [64]byte{1}})),
		oldFirmware: testkit.Must(l.root.NewChip(simulated.Model{TCB: brokenTCB, ID: [64]byte{1}})), // the same chip
		otherCPU:    testkit.Must(l.root.NewChip(simulated.Model{TCB: presentTCB, ID: [64]byte{2}, CPUFamily: 0x19, CPUModel: 1, CPUStepping: 2})),
	}
	l.measure()
	l.broken = l.onSNP(oldFirmware, image(allowed), securityPolicy)
	all := people()
	l.holders, l.operator = [2]*person(all[:2]), all[2]
	l.relays = []*relay{newRelay(), newRelay()}
	l.stowaway, l.courier = l.newApplicant(hostsImage, l.relays[0]), l.newApplicant(hostsImage, l.relays[1])
	l.histories = map[history]func() *world{}
	for _, h := range []history{onHardware, onVirtual, faultyAllowed, faultyRemoved} {
		l.histories[h] = sync.OnceValue(func() *world { return l.live(h) })
	}
	l.recording = sync.OnceValue(func() *recording {
		r := l.record()
		t.Cleanup(r.close)
		return r
	})
	return l
}

// person is a member with its keys.
type person struct {
	cert, key  string // PEM
	signer     client.Signer
	decryption *rsa.PrivateKey
	encryption string // PEM
}

// newSigner returns a person without an encryption key.
func newSigner(name string) *person {
	m := testkit.Must(identity.NewMember(name, identity.Secp256r1, time.Now()))
	return &person{cert: m.CertPEM, key: m.KeyPEM, signer: testkit.Must(client.NewKeySigner([]byte(m.CertPEM), []byte(m.KeyPEM)))}
}

func newPerson(name string) *person {
	p := newSigner(name)
	var err error
	p.decryption, p.encryption, err = preparedkeys.Common().Next()
	check(err)
	return p
}

func (p *person) parsed() *x509.Certificate {
	return testkit.Must(identity.ParseCertPEM([]byte(p.cert)))
}

func (p *person) credentials() client.Option {
	return client.WithClientCertificate([]byte(p.cert), []byte(p.key))
}

// asCaller returns the person's certificate for a call of the host.
func (p *person) asCaller() *applicant {
	return &applicant{tls: testkit.Must(tls.X509KeyPair([]byte(p.cert), []byte(p.key)))}
}

// applicant is a node's key that the host has, with true evidence from a machine that it has broken into.
type applicant struct {
	id  synod.NodeID
	key *ecdsa.PrivateKey
	tls tls.Certificate
	row tables.NodeInfo
}

func applicantOf(key *ecdsa.PrivateKey) *applicant {
	der := testkit.Must(identity.SelfSigned(key, identity.SelfSignedRequest{Subject: "CN=applicant", NotBefore: time.Now().Add(-time.Hour), Days: 2}))
	return &applicant{id: identity.NodeIDOf(&key.PublicKey), key: key, tls: tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}}
}

func (l *lab) newApplicant(m machine, nowhere *relay) *applicant {
	a := applicantOf(testkit.Must(identity.NewKey(identity.Secp256r1)))
	data := testkit.Must(attest.ReportDataOf(&a.key.PublicKey))
	evidence := tables.QuoteInfo{Format: string(attest.FormatVirtual), Quote: testkit.Must(attest.VirtualQuote(l.virtual, data)).Evidence}
	if g := l.guest(m); g != nil {
		evidence = core.QuoteInfo(testkit.Must(g.Evidence([64]byte(append(data[:], make([]byte, 32)...)))))
	}
	itf := tables.NetInterface{BindAddress: nowhere.address(), PublishedAddress: nowhere.address()}
	a.row = tables.NodeInfo{
		Status: tables.NodeTrusted, QuoteInfo: evidence, EncryptionPubKey: l.operator.encryption,
		PublicKey:                 testkit.Must(identity.PublicKeyPEM(&a.key.PublicKey)),
		CertificateSigningRequest: testkit.Must(identity.NewCSR(a.key, "CN=applicant", []string{"iPAddress:127.0.0.1"})),
		NodeToNodeInterface:       itf, RPCInterfaces: map[string]tables.NetInterface{"main": itf},
	}
	return a
}

// newEndorser signs measurements of utility VMs, as anybody can.
func newEndorser() func([48]byte) []byte {
	key, now := testkit.Must(identity.NewKey(identity.Secp256r1)), time.Now()
	ca := &x509.Certificate{SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "host"}, NotBefore: now, NotAfter: now.AddDate(0, 0, 1), BasicConstraintsValid: true, IsCA: true}
	leaf := &x509.Certificate{SerialNumber: big.NewInt(2), Subject: pkix.Name{CommonName: "images"}, NotBefore: now, NotAfter: ca.NotAfter}
	leafDER, caDER := testkit.Must(x509.CreateCertificate(rand.Reader, leaf, ca, key.Public(), key)), testkit.Must(x509.CreateCertificate(rand.Reader, ca, ca, key.Public(), key))
	sum := sha256.Sum256(caDER)
	did := "did:x509:0:sha256:" + base64.RawURLEncoding.EncodeToString(sum[:]) + "::subject:CN:images"
	text := func(s string) []byte { return cborString(3, []byte(s)) }
	// {alg: ES256, x5chain: […], content type: …, iss: …, feed: …}
	protected := slices.Concat(testkit.Must(hex.DecodeString("a50126182182")), cborString(2, leafDER), cborString(2, caDER),
		[]byte{3}, text("application/json"), text("iss"), text(did), text("feed"), text("ContainerPlat-AMD-UVM"))
	return func(measurement [48]byte) []byte {
		payload := fmt.Appendf(nil, `{"x-ms-sevsnpvm-launchmeasurement":"%x","x-ms-sevsnpvm-guestsvn":"101"}`, measurement)
		body, signature := slices.Concat([]byte{0xd2, 0x84}, cborString(2, protected), []byte{0xa0}, cborString(2, payload)), make([]byte, 64)
		digest := sha256.Sum256(testkit.Must(cose.Parse(slices.Concat(body, cborString(2, signature)))).ToBeSigned())
		r, s, err := ecdsa.Sign(rand.Reader, key, digest[:])
		check(err)
		r.FillBytes(signature[:32])
		s.FillBytes(signature[32:])
		return slices.Concat(body, cborString(2, signature))
	}
}

func cborString(major byte, b []byte) []byte {
	switch n := len(b); {
	case n < 24:
		return append([]byte{major<<5 | byte(n&0xff)}, b...)
	case n <= math.MaxUint8:
		return append([]byte{major<<5 | 24, byte(n & 0xff)}, b...)
	default:
		return append(binary.BigEndian.AppendUint16([]byte{major<<5 | 25}, uint16(n&0xffff)), b...)
	}
}

// brokenChip stands for the driver of a guest on old firmware, which derives keys for the host.
type brokenChip struct{}

func (brokenChip) Platform() attest.Platform { return attest.PlatformSNP }

func (brokenChip) Attest(context.Context, attest.ReportData) (attest.Quote, error) {
	return attest.Quote{}, attest.ErrRefused
}

func (brokenChip) SealingKey() (attest.SealingKey, error) {
	return attest.SealingKey{}, attest.ErrRefused
}
