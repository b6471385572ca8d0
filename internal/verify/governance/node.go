package governance

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"slices"

	"synod"
	"synod/internal/crypto/identity"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// nodes returns a description of the change that nodes made to their own records. It
// returns "" if the change is not allowed. Nodes may join, record that a retirement is
// committed, and delete the record after that or while it is pending.
func (t *transaction) nodes() string {
	m, certs := t.writes(tables.Nodes), t.writes(tables.NodeEndorsedCertificates)
	switch {
	case m == nil:
		return ""
	case len(m.Removes) > 0 && len(m.Writes) == 0:
		return t.deleted(m, certs)
	case len(m.Writes) == 1 && t.allPending(m.Removes) && !t.before.Has(tables.Nodes, m.Writes[0].Key): // another can make room
		return t.joined(m.Writes[0], certs)
	case certs == nil && len(m.Removes) == 0:
		return t.retirementCommitted(m)
	}
	return ""
}

// readersKeepRoles reports whether the transaction changes the role of no node. A read replica's row is
// written when the node joins, and removed when the node's record is gone.
func (t *transaction) readersKeepRoles() bool {
	m := t.writes(tables.NodeReaders)
	return !slices.ContainsFunc(m.Writes, func(w kv.Write) bool {
		return t.before.Has(tables.Nodes, w.Key) || t.nodeAfter(synod.NodeID(w.Key)) == ""
	}) && !slices.ContainsFunc(m.Removes, func(id []byte) bool { return t.nodeAfter(synod.NodeID(id)) != "" })
}

// allPending reports whether all these nodes were still waiting for the members' trust.
func (t *transaction) allPending(ids [][]byte) bool {
	return !slices.ContainsFunc(ids, func(id []byte) bool {
		info, _, err := tables.GetJSON[tables.NodeInfo](t.before, tables.Nodes, id)
		return err != nil || info.Status != tables.NodePending
	})
}

func (t *transaction) joined(w kv.Write, certs *kv.MapWrites) string {
	var info tables.NodeInfo
	if json.Unmarshal(w.Value, &info) != nil {
		return ""
	}
	status := t.service().Status
	open := status == tables.ServiceOpen || status == tables.ServiceWaitingForRecoveryShares
	switch {
	case info.Status == tables.NodePending && certs == nil:
		return "joined as a pending node"
	case info.Status != tables.NodeTrusted || open:
		return ""
	case certs == nil:
		return "joined as a trusted node"
	case len(certs.Writes) != 1 || len(certs.Removes) != 0 || !bytes.Equal(certs.Writes[0].Key, w.Key):
		return ""
	}
	cert, err := identity.ParseCertPEM(bytes.TrimRight(certs.Writes[0].Value, "\x00"))
	if err != nil {
		return ""
	}
	if err := t.byService(cert); err != nil {
		t.found(Violation, tables.NodeEndorsedCertificates, string(w.Key), "the service did not sign the node's certificate: %s", err)
	}
	return "joined as a trusted node"
}

func (t *transaction) deleted(m, certs *kv.MapWrites) string {
	what := "deleted a retired node"
	for _, key := range m.Removes {
		info, ok, err := tables.GetJSON[tables.NodeInfo](t.before, tables.Nodes, key)
		if err != nil || !ok || info.Status != tables.NodePending && (info.Status != tables.NodeRetired || !info.RetiredCommitted) {
			return ""
		}
		if info.Status == tables.NodePending {
			what = "deleted a pending node"
		}
	}
	if certs != nil {
		if len(certs.Writes) > 0 {
			return ""
		}
		for _, key := range certs.Removes {
			if !slices.ContainsFunc(m.Removes, func(k []byte) bool { return bytes.Equal(k, key) }) {
				return ""
			}
		}
	}
	return what
}

func (t *transaction) retirementCommitted(m *kv.MapWrites) string {
	for _, w := range m.Writes {
		var info tables.NodeInfo
		if json.Unmarshal(w.Value, &info) != nil || info.Status != tables.NodeRetired || !info.RetiredCommitted ||
			!t.onlyField(w, "retired_committed") {
			return ""
		}
	}
	return "recorded that a node's retirement is committed"
}

// byService checks that the service's key has signed a certificate.
func (t *transaction) byService(cert *x509.Certificate) error {
	service, err := identity.ParseCertPEM([]byte(t.service().Cert))
	if err != nil {
		return err
	}
	return service.CheckSignature(cert.SignatureAlgorithm, cert.RawTBSCertificate, cert.Signature)
}

func (t *transaction) serviceKey() (*ecdsa.PublicKey, error) {
	service, err := identity.ParseCertPEM([]byte(t.service().Cert))
	if err != nil {
		return nil, err
	}
	key, ok := service.PublicKey.(*ecdsa.PublicKey)
	if !ok {
		return nil, errors.New("the service's key is not an ECDSA key")
	}
	return key, nil
}

// newServiceKey reports whether two certificates of a service have different keys. An
// invalid certificate has no key.
func (t *transaction) newServiceKey(before, after string) bool {
	a, errA := identity.ParseCertPEM([]byte(before))
	b, errB := identity.ParseCertPEM([]byte(after))
	return errA != nil || errB != nil || !bytes.Equal(a.RawSubjectPublicKeyInfo, b.RawSubjectPublicKeyInfo)
}

func csrKey(csrPEM string) ([]byte, error) {
	block, _ := pem.Decode([]byte(csrPEM))
	if block == nil {
		return nil, errors.New("the node's certificate request is not PEM")
	}
	csr, err := x509.ParseCertificateRequest(block.Bytes)
	if err != nil {
		return nil, err
	}
	return csr.RawSubjectPublicKeyInfo, nil
}
