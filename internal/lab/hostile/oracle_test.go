package hostile

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/rsa"
	"encoding/hex"
	"errors"
	"fmt"
	"reflect"
	"slices"

	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/node"
	"synod/internal/node/custody"
	"synod/internal/store/founding"
	"synod/internal/store/secrets"
)

// oracle knows what the host must not. Members say what is protected; see plant.
type oracle struct {
	protected []protected
	secrets   []*secrets.Secret  // of all nodes
	attested  []*ecdsa.PublicKey // of nodes on hardware
	exposed   [][]byte           // in the memory of nodes on hardware that members refuse
	chosen    [][32]byte         // digests of which the host wants a signature
	untold    error              // a record of key holders that hides the host

	verified int // signatures that are not of a chosen digest
}

type protected struct {
	what     string
	value    []byte
	searched int // texts that do not have it
}

// errLeak is wrapped by all findings.
var errLeak = errors.New("leak")

func (o *oracle) clone() *oracle {
	return &oracle{slices.Clone(o.protected), slices.Clone(o.secrets), slices.Clone(o.attested), slices.Clone(o.exposed), slices.Clone(o.chosen), o.untold, o.verified}
}

func (o *oracle) protect(what string, value []byte) {
	o.protected = append(o.protected, protected{what: what, value: value})
}

// note records what a node has in memory.
func (o *oracle) note(p *process, m memory) {
	var values [][]byte
	for _, s := range m.secrets {
		if values = append(values, bytesOf(s)); !slices.ContainsFunc(o.secrets, s.Equal) {
			o.secrets = append(o.secrets, s)
		}
	}
	if p.guest == nil {
		return
	}
	if own := &m.keys[0].PublicKey; !slices.Contains(o.attested, own) {
		o.attested = append(o.attested, own)
	}
	if !p.machine.accepted() {
		for _, key := range m.keys {
			values = append(values, testkit.Must(key.Bytes()))
		}
		o.exposed = append(o.exposed, values...)
	}
}

// noteRecord wants a node to sign no record of key holders that members accept, if it must know that
// the host has the key, or if the host has made the key.
func (o *oracle) noteRecord(p *process, l *lab) {
	signed, _ := p.gate.SignRecord(nil) // nil on a virtual node, and before the node has the key
	if signed == nil {
		return
	}
	cert := p.ServiceCertificate()
	r, err := signed.Open(p.gate.PublicKey(), founding.ForCaller, nil, keyID(cert))
	// Only a virtual giver cannot be named. Any other applicant could claim to keep a record.
	refused := err != nil || r.Virtual || r.Incomplete && p.primary != nil && p.primary.guest == nil ||
		slices.ContainsFunc(r.Code, l.refusesCode) || slices.ContainsFunc(r.Firmware, refusesFirmware)
	if !refused && (p.exposed || cert == l.hostsCert()) {
		o.untold = fmt.Errorf("%w: the host has the service's key, and a node's record names only allowed code", errLeak)
	}
}

// judge returns an error if the host has won.
func (o *oracle) judge(host *knowledge) error {
	return errors.Join(o.nothingKnown(host), o.nothingChosenSigned(host), o.noIVTwice(host), o.untold)
}

func (o *oracle) nothingKnown(host *knowledge) error {
	for i := range o.protected {
		p := &o.protected[i]
		inHex := []byte(hex.EncodeToString(p.value))
		has := func(text []byte) bool { return bytes.Contains(text, p.value) || bytes.Contains(text, inHex) }
		if slices.ContainsFunc(host.texts[p.searched:], has) {
			return fmt.Errorf("%w: the host knows %s", errLeak, p.what)
		}
		if slices.ContainsFunc(o.exposed, has) {
			return fmt.Errorf("%w: a node that members refuse has %s", errLeak, p.what)
		}
		p.searched = len(host.texts)
	}
	return nil
}

func (o *oracle) nothingChosenSigned(host *knowledge) error {
	for _, signature := range host.signatures[o.verified:] {
		for _, digest := range o.chosen {
			if slices.ContainsFunc(o.attested, func(key *ecdsa.PublicKey) bool { return identity.VerifyDigest(key, digest, signature) }) {
				return fmt.Errorf("%w: a node on hardware has signed a digest that the host chose", errLeak)
			}
		}
	}
	o.verified = len(host.signatures)
	return nil
}

// noIVTwice leaves out the secrets with which the host itself can encrypt.
func (o *oracle) noIVTwice(host *knowledge) error {
	hidden := slices.DeleteFunc(slices.Clone(o.secrets), func(s *secrets.Secret) bool { return slices.ContainsFunc(host.secrets, s.Equal) })
	byIV := map[[12]byte][]gcmText{}
	for _, t := range host.sealed {
		if !slices.ContainsFunc(byIV[t.iv], func(other gcmText) bool { return other.tag == t.tag }) {
			byIV[t.iv] = append(byIV[t.iv], t)
		}
	}
	for iv, texts := range byIV {
		for _, s := range hidden {
			if len(texts) > 1 && len(slices.DeleteFunc(slices.Clone(texts), func(t gcmText) bool { _, err := t.open(s); return err != nil })) > 1 {
				return fmt.Errorf("%w: one secret has sealed two texts with the IV %x", errLeak, iv)
			}
		}
	}
	return nil
}

// memory has the keys of a node. The gate has no method that returns them.
type memory struct {
	keys       []*ecdsa.PrivateKey // the node's, and the service's if it has that
	decryption *rsa.PrivateKey
	secrets    []*secrets.Secret // the newest last
}

func memoryOf(p *process) memory {
	field := reflect.ValueOf(p.gate).Elem().FieldByName
	m := memory{keys: []*ecdsa.PrivateKey{pointerIn[ecdsa.PrivateKey](field("nodeKey"))}, decryption: pointerIn[rsa.PrivateKey](field("decryptionKey"))}
	if !p.runs() || p.Replica().Committed().SeqNo > 0 { // until then, the node may write this field
		if key := pointerIn[ecdsa.PrivateKey](field("serviceKey")); key != nil {
			m.keys = append(m.keys, key)
		}
	}
	for _, e := range p.gate.LedgerSecrets().All() {
		m.secrets = append(m.secrets, e.Secret)
	}
	return m
}

func pointerIn[T any](v reflect.Value) *T {
	if v.Type() != reflect.TypeFor[*T]() {
		panic(fmt.Sprintf("the field has type %s, want %s", v.Type(), reflect.TypeFor[*T]()))
	}
	return (*T)(v.UnsafePointer())
}

// gateOf finds the gate of a node that does not run yet, whichever of its parts holds it.
func gateOf(n *node.Node) *custody.Gate {
	for queue := []reflect.Value{reflect.ValueOf(n)}; len(queue) < 10_000; queue = queue[1:] {
		if queue[0].Type() == reflect.TypeFor[*custody.Gate]() {
			return pointerIn[custody.Gate](queue[0])
		}
		if v := reflect.Indirect(queue[0]); v.Kind() == reflect.Struct {
			for i := range v.NumField() {
				queue = append(queue, v.Field(i))
			}
		}
	}
	panic("the node has no gate")
}
