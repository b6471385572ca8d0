package client

import (
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"synod"
	"synod/internal/crypto/attest"
	"synod/internal/crypto/cose"
	"synod/internal/crypto/identity"
	"synod/internal/crypto/merkle"
	"synod/internal/store/founding"
	"synod/internal/store/tables"
	"synod/internal/verify/evidence"
	"synod/receipt"
)

type object = map[string]any

const mockConstitution = "export function resolve() {}"

var mockCode = strings.Repeat("a", 64)

func sure[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// mockIdentity is a service's key, one node of it, and their virtual evidence.
type mockIdentity struct {
	key      *ecdsa.PrivateKey
	cert     string
	node     tls.Certificate
	evidence object // by path
}

// newMockIdentity returns the identity of a new service, or of the recovery of previous.
func newMockIdentity(previous *mockIdentity) *mockIdentity {
	now := time.Now().Add(-time.Minute)
	id := &mockIdentity{key: sure(identity.NewKey(identity.Secp384r1))}
	id.cert = identity.CertPEM(sure(identity.SelfSigned(id.key, identity.SelfSignedRequest{Subject: "CN=CCF Service", NotBefore: now, Days: 1})))
	key := sure(identity.NewKey(identity.Secp384r1))
	csr := sure(identity.NewCSR(key, "CN=CCF Node", []string{"iPAddress:127.0.0.1"}))
	cert := sure(identity.Endorse(csr, id.key, sure(identity.ParseCertPEM([]byte(id.cert))), now, 1))
	id.node = sure(tls.X509KeyPair([]byte(cert), []byte(sure(identity.KeyPEM(key)))))

	last := synod.TxID{View: 2, SeqNo: 2}
	st := founding.Statement{Version: founding.Version, Kind: founding.Start, ServiceKey: id.fingerprint(), TwinsOnly: true}
	st.Tables.Constitution = founding.ConstitutionDigest(mockConstitution)
	if previous != nil {
		st.Kind, st.Previous = founding.Recovery, &founding.Previous{ServiceKey: previous.fingerprint(), Last: last}
	}
	text := sure(json.Marshal(st))
	founder := sure(attest.VirtualQuote(mockCode, founding.ReportData(text)))
	data := sure(attest.ReportDataOf(key.Public()))
	quote := sure(attest.VirtualQuote(mockCode, data))
	own := object{"node_id": hex.EncodeToString(data[:]), "format": quote.Format, "raw": quote.Evidence, "endorsements": quote.Endorsements}
	id.evidence = object{
		"/node/network":           object{"service_status": "Open", "service_certificate": id.cert},
		"/node/attestations/self": own, "/node/attestations": object{"attestations": []any{own}},
		"/gov/service/join-policy": attest.Policy{}, "/gov/service/constitution": mockConstitution,
		"/node/founding": founding.Answer{
			Current: &tables.Founding{Statement: text, Evidence: tables.QuoteInfo{Format: string(founder.Format), Quote: founder.Evidence}},
			Anchor:  &founding.Anchor{Version: founding.AnchorVersion, ServiceKey: id.fingerprint(), Committed: last},
		},
	}
	return id
}

func (id *mockIdentity) fingerprint() string { return identity.ServiceKID(id.key.Public()) }

func mockPolicy(code string) Option {
	return WithPolicy(sure(json.Marshal(object{
		"format": "synod attestation policy 1", "virtual": object{"host_data": []object{{"value": code}}, "measurements": []object{{"value": attest.VirtualMeasurement}}},
	})))
}

// mockLedger has a signature after each write. It is safe for concurrent use.
type mockLedger struct {
	mu      sync.Mutex
	id      *mockIdentity
	view    synod.View
	tree    *merkle.Tree
	entries []mockEntry // by seqno
	keys    map[string]synod.SeqNo
}

type mockEntry struct {
	id   synod.TxID
	leaf cose.InclusionProof
	root *receipt.SignedRoot // of a signature
}

func newMockLedger() *mockLedger {
	l := &mockLedger{id: newMockIdentity(nil), view: 2, tree: merkle.New(), entries: []mockEntry{{}}, keys: map[string]synod.SeqNo{}}
	l.grow(2)
	return l
}

// copy returns what a copy of the disk has.
func (l *mockLedger) copy() *mockLedger {
	l.mu.Lock()
	defer l.mu.Unlock()
	c := &mockLedger{id: l.id, view: l.view, tree: merkle.New(), entries: slices.Clone(l.entries), keys: maps.Clone(l.keys)}
	for _, e := range c.entries[1:] {
		c.tree.Append(e.leaf.Leaf())
	}
	return c
}

func (l *mockLedger) recovered() *mockLedger {
	c := l.copy()
	c.id, c.view = newMockIdentity(l.id), l.view+2
	return c.grow(1)
}

func (l *mockLedger) grow(writes int) *mockLedger {
	for range writes {
		l.write("", nil)
	}
	return l
}

func (l *mockLedger) append(claims []byte, root *receipt.SignedRoot) {
	id := synod.TxID{View: l.view, SeqNo: synod.SeqNo(len(l.entries))}
	leaf := cose.InclusionProof{
		WriteSetDigest: sha256.Sum256([]byte(rand.Text())), CommitEvidence: "ce:" + id.String() + ":00", ClaimsDigest: sha256.Sum256(claims),
	}
	l.tree.Append(leaf.Leaf())
	l.entries = append(l.entries, mockEntry{id, leaf, root})
}

func (l *mockLedger) write(key string, claims []byte) (id synod.TxID, replayed bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if at, ok := l.keys[key]; ok {
		return l.entries[at].id, true
	}
	l.append(claims, nil)
	id = l.entries[len(l.entries)-1].id
	if key != "" {
		l.keys[key] = id.SeqNo
	}
	root := &receipt.SignedRoot{TxID: synod.TxID{View: l.view, SeqNo: id.SeqNo + 1}, Root: l.tree.Root()}
	root.Signature = sure(cose.SignLedger(l.id.key, cose.LedgerSignature{KID: l.id.fingerprint(), IssuedAt: 1, Issuer: "i", Subject: "s", TxID: root.TxID}, root.Root))
	l.append(nil, root)
	return id, false
}

// calls returns the number of writes that requests have made.
func (l *mockLedger) calls() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.keys)
}

func (l *mockLedger) newest() *receipt.SignedRoot {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.entries[len(l.entries)-1].root
}

// proof returns nil if the ledger has none.
func (l *mockLedger) proof(a, b synod.SeqNo) receipt.ConsistencyProof {
	l.mu.Lock()
	defer l.mu.Unlock()
	proof, _ := l.tree.Consistency(uint64(min(a, b)), uint64(max(a, b)))
	return receipt.ConsistencyProof(proof)
}

func (l *mockLedger) receipt(at synod.SeqNo) []byte {
	l.mu.Lock()
	defer l.mu.Unlock()
	leaf := l.entries[at].leaf
	leaf.Path = sure(l.tree.Path(uint64(at), uint64(at)))
	return sure(cose.Receipt(l.entries[at+1].root.Signature, leaf))
}

func (l *mockLedger) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	seqno := func(text string) synod.SeqNo {
		n, _ := strconv.ParseUint(text, 10, 64)
		return synod.SeqNo(n)
	}
	query, h := r.URL.Query(), w.Header()
	switch path := r.URL.Path; {
	case l.id.evidence[path] != nil:
		reply(w, 200, l.id.evidence[path])
	case path == "/node/root":
		root := l.newest()
		reply(w, 200, object{"root": root, "proof": l.proof(min(seqno(query.Get("since")), root.TxID.SeqNo), root.TxID.SeqNo)})
	case path == "/node/consistency" && seqno(query.Get("to")) > l.newest().TxID.SeqNo:
		h.Set("retry-after", "1")
		reply(w, 503, "behind")
	case path == "/node/consistency":
		reply(w, 200, object{"proof": l.proof(seqno(query.Get("from")), seqno(query.Get("to")))})
	case path == "/node/receipt/cose":
		reply(w, 200, string(l.receipt(sure(synod.ParseTxID(query.Get("transaction_id"))).SeqNo)))
	case path == "/app/read":
		h.Set(headerTxID, l.newest().TxID.String())
		h.Set(headerStatus, "Committed")
		h.Set(headerWrote, "nothing")
		reply(w, 200, "7")
	case path == "/app/write":
		body, _ := io.ReadAll(r.Body)
		id, replayed := l.write(r.Header.Get(headerKey), body)
		var proof []byte
		for _, hash := range l.proof(seqno(r.Header.Get(headerSince)), id.SeqNo+1) {
			proof = append(proof, hash[:]...)
		}
		h.Set(headerTxID, id.String())
		h.Set(headerStatus, "Committed")
		h.Set(headerReplayed, fmt.Sprint(replayed))
		h.Set(headerCOSEReceipt, base64.StdEncoding.EncodeToString(l.receipt(id.SeqNo)))
		h.Set(headerConsistency, base64.StdEncoding.EncodeToString(proof))
		reply(w, 200, "true")
	default:
		refuseWith(w, 404, synod.CodeResourceNotFound)
	}
}

func reply(w http.ResponseWriter, status int, body any) {
	text, ok := body.(string)
	if !ok {
		text = string(sure(json.Marshal(body)))
	}
	w.WriteHeader(status)
	_, _ = io.WriteString(w, text)
}

func refuseWith(w http.ResponseWriter, status int, code string) {
	reply(w, status, synod.Errorf(status, code, "refused"))
}

// lie responds in the place of a node's ledger.
type lie func(w http.ResponseWriter, r *http.Request, honest *mockLedger)

// mockNode serves a ledger, and records its requests.
type mockNode struct {
	*httptest.Server
	mu       sync.Mutex
	ledger   *mockLedger
	lies     map[string]lie // by path
	requests []*http.Request
}

func newMockNode(t testing.TB, l *mockLedger) *mockNode {
	n := &mockNode{ledger: l, lies: map[string]lie{}}
	n.Server = httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		n.mu.Lock()
		n.requests = append(n.requests, r)
		l, lie := n.ledger, n.lies[r.URL.Path]
		n.mu.Unlock()
		if lie == nil {
			l.ServeHTTP(w, r)
		} else {
			lie(w, r, l)
		}
	}))
	n.TLS = &tls.Config{MinVersion: tls.VersionTLS12, GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
		n.mu.Lock()
		defer n.mu.Unlock()
		return &tls.Config{MinVersion: tls.VersionTLS12, Certificates: []tls.Certificate{n.ledger.id.node}, ClientAuth: tls.RequestClientCert}, nil
	}}
	n.Config.ErrorLog = log.New(io.Discard, "", 0) // refused handshakes are the point
	n.StartTLS()
	t.Cleanup(n.Close)
	return n
}

// swap changes the ledger below open connections, as only the node's own code could.
func (n *mockNode) swap(l *mockLedger) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.ledger = l
}

func (n *mockNode) restart(l *mockLedger) {
	n.swap(l)
	n.CloseClientConnections()
}

func (n *mockNode) lie(path string, l lie) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.lies[path] = l
}

// lieInTurn uses each lie for one request, and is honest after that.
func (n *mockNode) lieInTurn(path string, lies ...lie) {
	if len(lies) == 0 {
		n.lie(path, nil)
		return
	}
	n.lie(path, func(w http.ResponseWriter, r *http.Request, l *mockLedger) {
		n.lieInTurn(path, lies[1:]...)
		lies[0](w, r, l)
	})
}

// seen returns the requests so far whose path has a prefix.
func (n *mockNode) seen(prefix string) []*http.Request {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(n.requests), func(r *http.Request) bool { return !strings.HasPrefix(r.URL.Path, prefix) })
}

func (n *mockNode) trustChecks() int { return len(n.seen(evidence.PathNetwork)) }

func (n *mockNode) pin() Option { return WithServiceCertificate([]byte(n.ledger.id.cert)) }

func (n *mockNode) connect(t testing.TB, opts ...Option) *Service {
	t.Helper()
	s, err := Connect(t.Context(), n.URL, append([]Option{n.pin()}, opts...)...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Close)
	return s
}

// editing changes the headers of the honest response.
func editing(edit func(h http.Header, l *mockLedger)) lie {
	return func(w http.ResponseWriter, r *http.Request, l *mockLedger) {
		honest := httptest.NewRecorder()
		l.ServeHTTP(honest, r)
		maps.Copy(w.Header(), honest.Header())
		edit(w.Header(), l)
		reply(w, honest.Code, honest.Body.String())
	}
}

// flipping changes one bit of a header in base64. A negative index counts from the end.
func flipping(header string, index int) lie {
	return editing(func(h http.Header, _ *mockLedger) {
		raw := sure(base64.StdEncoding.DecodeString(h.Get(header)))
		raw[(index+len(raw))%len(raw)] ^= 1
		h.Set(header, base64.StdEncoding.EncodeToString(raw))
	})
}

func refusing(status int, code string, headers ...string) lie {
	return func(w http.ResponseWriter, _ *http.Request, _ *mockLedger) {
		for pair := range slices.Chunk(headers, 2) {
			w.Header().Set(pair[0], pair[1])
		}
		refuseWith(w, status, code)
	}
}

// after runs the request, and then responds with a lie.
func after(l lie) lie {
	return func(w http.ResponseWriter, r *http.Request, honest *mockLedger) {
		honest.ServeHTTP(httptest.NewRecorder(), r)
		l(w, r, honest)
	}
}

func hangUp(http.ResponseWriter, *http.Request, *mockLedger) { panic(http.ErrAbortHandler) }

func endless(w http.ResponseWriter, _ *http.Request, _ *mockLedger) {
	for block := make([]byte, 1<<20); ; {
		if _, err := w.Write(block); err != nil {
			return
		}
	}
}

func mustWrite(t testing.TB, s *Service, opts ...CallOption) *Result {
	t.Helper()
	res, err := s.Write(t.Context(), "/app/write", 1, nil, opts...)
	if err != nil {
		t.Fatal(err)
	}
	return res
}

func tryWrite(t testing.TB, s *Service, opts ...CallOption) error {
	_, err := s.Write(t.Context(), "/app/write", 1, nil, opts...)
	return err
}

func wantStage(t testing.TB, err error, stage Stage) {
	t.Helper()
	if err == nil || StageOf(err) != stage {
		t.Fatalf("got %v at stage %q, want an error at stage %q", err, StageOf(err), stage)
	}
}
