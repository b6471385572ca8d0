package receipt

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"synod"
	"synod/internal/crypto/cose"
	"synod/internal/crypto/identity"
	"synod/internal/crypto/merkle"
	"synod/internal/lab/testkit"
)

// author is an identity of a service. Its certificates have expired, which must not matter.
type author struct {
	key  *ecdsa.PrivateKey
	cert *x509.Certificate
}

var longAgo = time.Date(2024, 1, 1, 0, 0, 0, 0, time.UTC)

func newAuthor(curve identity.Curve) author {
	key := testkit.Must(identity.NewKey(curve))
	der := testkit.Must(identity.SelfSigned(key, identity.SelfSignedRequest{Subject: "CN=CCF Service", NotBefore: longAgo, Days: 1}))
	return author{key, testkit.Must(x509.ParseCertificate(der))}
}

func (a author) pem() string { return identity.CertPEM(a.cert.Raw) }

func tx(text string) synod.TxID { return testkit.Must(synod.ParseTxID(text)) }

// history is a ledger of 100 transactions in view 2. From the seqno forkAt on, if it is not 0, they have other claims.
type history struct{ forkAt uint64 }

func (h history) leaf(seqno uint64) LeafComponents {
	return LeafComponents{
		WriteSetDigest: sha256.Sum256(fmt.Append(nil, seqno)), CommitEvidence: fmt.Sprintf("ce:2.%d:%064x", seqno, seqno),
		ClaimsDigest: sha256.Sum256(fmt.Append(nil, seqno, h.forkAt != 0 && seqno >= h.forkAt)),
	}
}

func (h history) tree() *merkle.Tree {
	tree := merkle.New()
	for i := range uint64(100) {
		tree.Append(h.leaf(i + 1).Digest())
	}
	return tree
}

func (h history) proof(m, n uint64) ConsistencyProof {
	return ConsistencyProof(testkit.Must(h.tree().Consistency(m, n)))
}

func (a author) sign(id synod.TxID, root [32]byte) *SignedRoot {
	header := cose.LedgerSignature{KID: identity.ServiceKID(&a.key.PublicKey), IssuedAt: longAgo.Unix(), Issuer: "service.example.com", Subject: "ledger.signature", TxID: id}
	return &SignedRoot{TxID: id, Root: root, Signature: testkit.Must(cose.SignLedger(a.key, header, root))}
}

func (a author) root(h history, size uint64) *SignedRoot {
	return a.sign(synod.TxID{View: 2, SeqNo: synod.SeqNo(size)}, testkit.Must(h.tree().RootAt(size-1)))
}

// coseReceipt returns the receipt of 2.17 under the signature 2.40.
func (a author) coseReceipt(change func(*cose.InclusionProof)) []byte {
	leaf := history{}.leaf(17)
	p := cose.InclusionProof{WriteSetDigest: leaf.WriteSetDigest, CommitEvidence: leaf.CommitEvidence, ClaimsDigest: leaf.ClaimsDigest, Path: testkit.Must(history{}.tree().Path(17, 39))}
	if change != nil {
		change(&p)
	}
	return testkit.Must(cose.Receipt(a.root(history{}, 40).Signature, p))
}

// jsonReceipt returns the receipt of 2.17, by a new node.
func (a author) jsonReceipt(curve identity.Curve) *Receipt {
	key := testkit.Must(identity.NewKey(curve))
	cert := testkit.Must(identity.Endorse(testkit.Must(identity.NewCSR(key, "CN=CCF Node", nil)), a.key, a.cert, longAgo, 1))
	r := New(Signature{Cert: cert, NodeID: identity.NodeIDOf(&key.PublicKey)}, history{}.leaf(17), testkit.Must(history{}.tree().Path(17, 39)))
	r.Signature = testkit.Must(identity.SignDigest(key, r.Root()))
	return r
}

func (a author) endorse(old author, start, end string) []byte {
	e := cose.Endorsement{IssuedAt: longAgo.Unix(), EpochStart: tx(start), EndorsedKey: old.cert.RawSubjectPublicKeyInfo}
	if end != "" {
		e.EpochEnd, e.EpochRoot = tx(end), make([]byte, 32)
	}
	return testkit.Must(cose.SignEndorsement(a.key, e))
}

var p384, p256, stranger = newAuthor(identity.Secp384r1), newAuthor(identity.Secp256r1), newAuthor(identity.Secp384r1)

func lastBitFlipped(b []byte) []byte {
	b = bytes.Clone(b)
	b[len(b)-1] ^= 1
	return b
}

func asJSON(v any) json.RawMessage { return testkit.Must(json.Marshal(v)) }

// edited returns the JSON of v with one replacement.
func edited(v any, old, replacement string) json.RawMessage {
	if !bytes.Contains(asJSON(v), []byte(old)) {
		panic("no " + old)
	}
	return bytes.Replace(asJSON(v), []byte(old), []byte(replacement), 1)
}

// cases collects the vectors of one kind.
type cases struct {
	kind string
	list []clientCase
}

func (l *cases) add(name, verdict, service string, c clientCase) {
	c.Name, c.Kind, c.Verdict, c.Service = l.kind+": "+name, l.kind, verdict, service
	l.list = append(l.list, c)
}

// expecting adds the cases in which the caller expects something of the receipt of 2.17.
func (l *cases) expecting(service, receipt string) {
	right, wrong := history{}.leaf(17).ClaimsDigest, history{}.leaf(18).ClaimsDigest
	l.add("expected transaction and claims", "ok", service, clientCase{Receipt: receipt, TxID: "2.17", Claims: hex.EncodeToString(right[:])})
	l.add("other claims", "claims", service, clientCase{Receipt: receipt, Claims: hex.EncodeToString(wrong[:])})
	l.add("no claims expected", "claims", service, clientCase{Receipt: receipt, Claims: strings.Repeat("0", 64)})
	l.add("other seqno", "transaction", service, clientCase{Receipt: receipt, TxID: "2.18"})
	l.add("other view", "transaction", service, clientCase{Receipt: receipt, TxID: "3.17"})
}

func coseCases(t *testing.T) []clientCase {
	l := cases{kind: "cose_receipt"}
	add := func(name, verdict, service string, receipt []byte, endorsements ...[]byte) {
		l.add(name, verdict, service, clientCase{Receipt: base64.StdEncoding.EncodeToString(receipt), Endorsements: endorsements})
	}
	first, third := string(serviceCert(t, "before")), string(serviceCert(t, "recovered2"))
	old, chain := read(t, "cose_receipt-2.45.recovered2.cbor"), endorsements(t, "cose_endorsements-2.45.recovered2.cbor")
	add("CCF", "ok", first, read(t, "cose_receipt-2.39.before.cbor"))
	add("CCF, after two recoveries", "ok", third, read(t, "cose_receipt-6.154.recovered2.cbor"))
	add("CCF, before two recoveries", "ok", third, old, chain...)
	add("CCF, before one recovery", "ok", string(serviceCert(t, "recovered")), old, chain[1])
	add("CCF, no endorsements", "wrong_service", third, old)
	add("CCF, oldest endorsement first", "wrong_service", third, old, chain[1], chain[0])
	add("CCF, newest endorsement alone", "wrong_service", third, old, chain[0])
	add("CCF, forged endorsement", "wrong_service", third, old, chain[0], lastBitFlipped(chain[1]))
	add("CCF, endorsement is not COSE", "malformed", third, old, []byte("?"))

	good, service := p384.coseReceipt(nil), p384.pem()
	add("P-384", "ok", service, good)
	add("P-256", "ok", p256.pem(), p256.coseReceipt(nil))
	l.expecting(service, base64.StdEncoding.EncodeToString(good))
	add("another service", "wrong_service", stranger.pem(), good)
	add("changed signature", "bad_signature", service, lastBitFlipped(good))
	add("P-256, changed signature", "bad_signature", p256.pem(), lastBitFlipped(p256.coseReceipt(nil)))
	add("changed protected header", "bad_signature", service, bytes.Replace(good, []byte("\x642.40"), []byte("\x642.41"), 1))
	add("changed claims", "bad_signature", service, p384.coseReceipt(func(p *cose.InclusionProof) { p.ClaimsDigest[0]++ }))
	add("changed write set", "bad_signature", service, p384.coseReceipt(func(p *cose.InclusionProof) { p.WriteSetDigest[0]++ }))
	add("changed side", "bad_signature", service, p384.coseReceipt(func(p *cose.InclusionProof) { p.Path[0].Left = !p.Path[0].Left }))
	add("empty path", "malformed", service, p384.coseReceipt(func(p *cose.InclusionProof) { p.Path = nil }))
	add("path of 65 steps", "malformed", service, p384.coseReceipt(func(p *cose.InclusionProof) { p.Path = make(merkle.Path, 65) }))
	add("evidence without a transaction", "malformed", service, p384.coseReceipt(func(p *cose.InclusionProof) { p.CommitEvidence = "ce:2:00" }))
	add("no proof", "malformed", service, p384.root(history{}, 40).Signature)
	add("cut", "malformed", service, good[:len(good)-1])
	add("trailing byte", "malformed", service, append(bytes.Clone(good), 0))
	add("no tag", "malformed", service, good[1:])

	for _, c := range unsignedHeaderCases() {
		add(c.name, c.verdict, service, withHeaders(good, c.proofs, c.header))
	}
	add("ML-DSA-65", "malformed", service, bytes.Replace(good, []byte("\x01\x38\x22"), []byte("\x01\x38\x30"), 1))

	add("P-384, endorsed by P-256", "ok", p256.pem(), good, p256.endorse(p384, "2.1", "2.40"))
	add("signature after the epoch", "wrong_service", p256.pem(), good, p256.endorse(p384, "2.1", "2.39"))
	add("transaction before the epoch", "wrong_service", p256.pem(), good, p256.endorse(p384, "2.18", "2.40"))
	add("endorsement without an end", "wrong_service", p256.pem(), good, p256.endorse(p384, "2.1", ""))
	add("adjacent epochs", "ok", stranger.pem(), good, stranger.endorse(p256, "4.41", "4.50"), p256.endorse(p384, "2.1", "2.40"))
	add("gap between epochs", "wrong_service", stranger.pem(), good, stranger.endorse(p256, "4.42", "4.50"), p256.endorse(p384, "2.1", "2.40"))
	return l.list
}

func jsonCases(t *testing.T) []clientCase {
	l := cases{kind: "json_receipt"}
	add := func(name, verdict, service string, receipt []byte) {
		l.add(name, verdict, service, clientCase{Receipt: string(receipt)})
	}
	first, third := string(serviceCert(t, "before")), string(serviceCert(t, "recovered2"))
	add("CCF", "ok", first, read(t, "receipt-2.26.before.json"))
	add("CCF, before two recoveries", "ok", third, read(t, "receipt-2.26.recovered2.json"))
	add("CCF, certificate of a later identity", "wrong_service", third, read(t, "receipt-2.26.before.json"))

	good, service := p384.jsonReceipt(identity.Secp384r1), p384.pem()
	changed := func(change func(*Receipt)) []byte {
		r := testkit.Must(Parse(asJSON(good)))
		change(r)
		return asJSON(r)
	}
	add("P-384", "ok", service, asJSON(good))
	add("P-256", "ok", p256.pem(), asJSON(p256.jsonReceipt(identity.Secp256r1)))
	add("P-256 node of a P-384 service", "ok", service, asJSON(p384.jsonReceipt(identity.Secp256r1)))
	add("byte-order mark and CRLF", "ok", service, slices.Concat([]byte("\ufeff"), asJSON(good), []byte("\r\n")))
	signature := asJSON(NewForSignature(Signature{Sig: good.Signature, Cert: good.Cert, NodeID: good.NodeID, Root: good.Root()}))
	add("signature transaction", "ok", service, signature)
	l.add("signature transaction proves no transaction", "transaction", service, clientCase{Receipt: string(signature), TxID: "2.17"})
	l.expecting(service, string(asJSON(good)))
	add("another service", "wrong_service", stranger.pem(), asJSON(good))
	add("changed signature", "bad_signature", service, changed(func(r *Receipt) { r.Signature = lastBitFlipped(r.Signature) }))
	add("changed claims", "bad_signature", service, changed(func(r *Receipt) { r.LeafComponents.ClaimsDigest[0]++ }))
	add("claims left out", "bad_signature", service, changed(func(r *Receipt) { r.LeafComponents.WithoutClaims = true }))
	add("step left out", "bad_signature", service, changed(func(r *Receipt) { r.Proof = r.Proof[1:] }))
	add("other node ID", "wrong_node", service, changed(func(r *Receipt) { r.NodeID = synod.NodeID(strings.Repeat("0", 64)) }))
	add("no certificate", "no_certificate", service, changed(func(r *Receipt) { r.Cert = "" }))
	add("not JSON", "malformed", service, []byte("{"))
	add("unknown field", "malformed", service, edited(good, `{"cert"`, `{"more":1,"cert"`))
	add("step with two sides", "malformed", service, edited(good, `{"left":`, `{"right":"`+strings.Repeat("0", 64)+`","left":`))
	add("both kinds of leaf", "malformed", service, edited(good, `{"cert"`, `{"leaf":"`+strings.Repeat("0", 64)+`","cert"`))
	endorsed := func(from, to synod.SeqNo) []byte {
		return changed(func(r *Receipt) {
			r.ServiceEndorsements = []string{testkit.Must(identity.EndorseService(p384.cert, from, to, stranger.key, stranger.cert))}
		})
	}
	add("last transaction of the epoch", "ok", stranger.pem(), endorsed(1, 17))
	add("transaction after the epoch", "wrong_service", stranger.pem(), endorsed(1, 16))
	add("transaction before the epoch", "wrong_service", stranger.pem(), endorsed(18, 40))
	return l.list
}

func rootCases(t *testing.T) []clientCase {
	l := cases{kind: "root"}
	add := func(name, verdict, service string, root any, endorsements ...[]byte) {
		l.add(name, verdict, service, clientCase{Root: asJSON(root), Endorsements: endorsements})
	}
	ccf := testkit.Must(ParseCOSE(read(t, "cose_receipt-2.45.before.cbor"))).SignedRoot()
	add("CCF", "ok", string(serviceCert(t, "before")), ccf)
	add("CCF, before two recoveries", "ok", string(serviceCert(t, "recovered2")), ccf, endorsements(t, "cose_endorsements-2.45.recovered2.cbor")...)
	add("CCF, no endorsements", "wrong_service", string(serviceCert(t, "recovered2")), ccf)
	good, service := p384.root(history{}, 40), p384.pem()
	add("P-384", "ok", service, good)
	add("P-256", "ok", p256.pem(), p256.root(history{}, 40))
	add("another service", "wrong_service", stranger.pem(), good)
	add("after the epoch", "wrong_service", p256.pem(), good, p256.endorse(p384, "2.1", "2.39"))
	add("changed root", "bad_signature", service, SignedRoot{good.TxID, [32]byte{1}, good.Signature})
	add("changed signature", "bad_signature", service, SignedRoot{good.TxID, good.Root, lastBitFlipped(good.Signature)})
	add("other size than the signed one", "malformed", service, SignedRoot{tx("2.41"), good.Root, good.Signature})
	add("other view than the signed one", "malformed", service, SignedRoot{tx("3.40"), good.Root, good.Signature})
	add("a receipt as signature", "malformed", service, SignedRoot{good.TxID, good.Root, p384.coseReceipt(nil)})
	add("an endorsement as signature", "malformed", service, SignedRoot{good.TxID, good.Root, p384.endorse(p256, "2.1", "2.40")})
	add("version 2", "malformed", service, edited(good, `"version":1`, `"version":2`))
	add("no version", "malformed", service, edited(good, `"version":1,`, ``))
	add("long root", "malformed", service, edited(good, `"root":"`, `"root":"00`))
	add("signature is not base64", "malformed", service, edited(good, `"signature":"`, `"signature":"!`))
	return l.list
}

func consistencyCases() []clientCase {
	l := cases{kind: "consistency"}
	add := func(name, verdict string, older, newer *SignedRoot, proof any) {
		l.add(name, verdict, p256.pem(), clientCase{Older: asJSON(older), Newer: asJSON(newer), Proof: asJSON(proof)})
	}
	var h history
	for _, s := range [][2]uint64{{1, 2}, {2, 3}, {3, 7}, {4, 8}, {6, 7}, {16, 17}, {31, 32}, {32, 100}, {40, 41}, {48, 64}, {63, 65}, {97, 100}} {
		add(fmt.Sprintf("%d to %d", s[0], s[1]), "ok", p256.root(h, s[0]), p256.root(h, s[1]), h.proof(s[0], s[1]))
	}
	older, newer, proof := p256.root(h, 22), p256.root(h, 77), h.proof(22, 77)
	add("the newer root first", "ok", newer, older, proof)
	add("equal roots", "ok", older, p256.root(h, 22), ConsistencyProof{})
	add("equal roots in two views", "ok", older, p256.sign(tx("3.22"), older.Root), ConsistencyProof{})
	add("a fork after the older root", "ok", older, p256.root(history{22}, 77), history{22}.proof(22, 77))
	add("a fork in the last leaf of the older root", "fork", older, p256.root(history{21}, 77), history{21}.proof(22, 77))
	add("a fork before a power of two", "fork", p256.root(h, 32), p256.root(history{5}, 77), history{5}.proof(32, 77))
	add("two roots of one size", "fork", older, p256.root(history{21}, 22), ConsistencyProof{})
	add("proof in the history of the older root", "bad_proof", older, p256.root(history{21}, 77), proof)
	add("equal roots with a proof", "bad_proof", older, older, ConsistencyProof{older.Root})
	add("empty", "bad_proof", older, newer, ConsistencyProof{})
	add("one hash less", "bad_proof", older, newer, proof[:len(proof)-1])
	add("one hash more", "bad_proof", older, newer, append(slices.Clone(proof), [32]byte{}))
	add("changed first hash", "bad_proof", older, newer, append(ConsistencyProof{{}}, proof[1:]...))
	add("changed last hash", "bad_proof", older, newer, append(slices.Clone(proof[:len(proof)-1]), [32]byte{}))
	add("for another size", "bad_proof", older, newer, h.proof(26, 77))
	add("first hash omitted as in RFC 9162", "bad_proof", p256.root(h, 32), newer, h.proof(32, 77)[1:])
	add("66 hashes", "malformed", older, newer, make(ConsistencyProof, 66))
	add("short hash", "malformed", older, newer, []string{"00"})

	// Sizes that do not fit into 32 bits: the older tree has two complete subtrees, and one leaf follows.
	left, right, leaf := [32]byte{1}, [32]byte{2}, [32]byte{3}
	add("2^40 + 2^33 leaves", "ok", p256.sign(synod.TxID{View: 2, SeqNo: 1<<40 + 1<<33}, merkle.Children{left, right}.Root()),
		p256.sign(synod.TxID{View: 2, SeqNo: 1<<40 + 1<<33 + 1}, merkle.Children{left, merkle.Children{right, leaf}.Root()}.Root()),
		ConsistencyProof{right, leaf, left})
	return l.list
}

func forkCases() []clientCase {
	l := cases{kind: "fork"}
	add := func(name, verdict string, fork any) { l.add(name, verdict, p384.pem(), clientCase{Fork: asJSON(fork)}) }
	ours, theirs := history{}, history{21}
	older, newer, proof := p384.root(ours, 22), p384.root(theirs, 77), theirs.proof(22, 77)
	good := Fork{older, newer, proof}
	add("two sizes", "ok", good)
	add("one size", "ok", Fork{older, p384.root(theirs, 22), nil})
	add("one history", "consistent", Fork{older, p384.root(ours, 77), ours.proof(22, 77)})
	add("one root twice", "consistent", Fork{older, older, nil})
	add("one history with a false proof", "bad_proof", Fork{older, p384.root(ours, 77), proof})
	add("no proof", "bad_proof", Fork{older, newer, nil})
	add("older root by a stranger", "wrong_service", Fork{stranger.root(ours, 22), newer, proof})
	add("newer root by a stranger", "wrong_service", Fork{older, stranger.root(theirs, 77), proof})
	add("invented older root", "bad_signature", Fork{&SignedRoot{older.TxID, [32]byte{1}, older.Signature}, newer, proof})
	add("invented newer root", "bad_signature", Fork{older, &SignedRoot{newer.TxID, newer.Root, p384.root(ours, 77).Signature}, proof})
	add("a root under a false size", "malformed", Fork{older, &SignedRoot{older.TxID, newer.Root, newer.Signature}, nil})
	add("no older root", "malformed", Fork{nil, newer, proof})
	add("version 2", "malformed", edited(good, `"version":1`, `"version":2`))
	return l.list
}
