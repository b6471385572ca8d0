package fakeledger

import (
	"crypto/ecdsa"
	"crypto/tls"
	"encoding/hex"
	"encoding/json"
	"time"

	"synod"
	"synod/internal/crypto/attest"
	"synod/internal/crypto/identity"
	"synod/internal/store/founding"
	"synod/internal/store/tables"
)

type object = map[string]any

const constitution = "export function resolve() {}"

// Code is the host data of all nodes.
const Code = "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"

func sure[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// Identity is a service's key, one node of it, and their virtual evidence.
type Identity struct {
	Key      *ecdsa.PrivateKey
	Cert     string
	Node     tls.Certificate
	Evidence object // by path
}

// NewIdentity returns the identity of a new service, or of the recovery of previous.
func NewIdentity(previous *Identity) *Identity {
	now := time.Now().Add(-time.Minute)
	id := &Identity{Key: sure(identity.NewKey(identity.Secp384r1))}
	id.Cert = identity.CertPEM(sure(identity.SelfSigned(id.Key, identity.SelfSignedRequest{Subject: "CN=CCF Service", NotBefore: now, Days: 1})))
	key := sure(identity.NewKey(identity.Secp384r1))
	csr := sure(identity.NewCSR(key, "CN=CCF Node", []string{"iPAddress:127.0.0.1"}))
	cert := sure(identity.Endorse(csr, id.Key, sure(identity.ParseCertPEM([]byte(id.Cert))), now, 1))
	id.Node = sure(tls.X509KeyPair([]byte(cert), []byte(sure(identity.KeyPEM(key)))))

	last := synod.TxID{View: 2, SeqNo: 2}
	st := founding.Statement{Version: founding.Version, Kind: founding.Start, ServiceKey: id.Fingerprint(), TwinsOnly: true}
	st.Tables.Constitution = founding.ConstitutionDigest(constitution)
	if previous != nil {
		st.Kind, st.Previous = founding.Recovery, &founding.Previous{ServiceKey: previous.Fingerprint(), Last: last}
	}
	text := sure(json.Marshal(st))
	founder := sure(attest.VirtualQuote(Code, founding.ReportData(text)))
	data := sure(attest.ReportDataOf(key.Public()))
	quote := sure(attest.VirtualQuote(Code, data))
	own := object{"node_id": hex.EncodeToString(data[:]), "format": quote.Format, "raw": quote.Evidence, "endorsements": quote.Endorsements}
	id.Evidence = object{
		"/node/network":           object{"service_status": "Open", "service_certificate": id.Cert},
		"/node/attestations/self": own, "/node/quotes/self": own, "/node/attestations": object{"attestations": []any{own}},
		"/gov/service/join-policy": attest.Policy{}, "/gov/service/constitution": constitution,
		"/node/founding": founding.Answer{
			Current: &tables.Founding{Statement: text, Evidence: tables.QuoteInfo{Format: string(founder.Format), Quote: founder.Evidence}},
			Anchor:  &founding.Anchor{Version: founding.AnchorVersion, ServiceKey: id.Fingerprint(), Committed: last},
		},
	}
	return id
}

// Fingerprint returns that of the service's key.
func (id *Identity) Fingerprint() string { return identity.ServiceKID(id.Key.Public()) }
