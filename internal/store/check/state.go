package check

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"slices"

	"synod"
	"synod/internal/crypto/identity"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// state is the part of the public tables that signatures depend on.
type state struct {
	nodeStatus map[synod.NodeID]tables.NodeStatus
	nodeKey    map[synod.NodeID]*ecdsa.PublicKey
	status     tables.ServiceStatus // "" before the first write
	serviceKey *ecdsa.PublicKey
	services   []Service
	// strict is for new transactions. Otherwise a node's unusable record or certificate is an error only
	// when the node signs. CCF's reader does the same for certificates.
	strict bool
	// partial means that earlier entries were not read; see NewVerifierWithin.
	partial bool
}

// Service is one identity that the service had.
type Service struct {
	KeyID       string               `json:"key_id"` // hex SHA-256 of the DER public key
	Since       synod.TxID           `json:"since"`  // transaction that introduced it
	Status      tables.ServiceStatus `json:"status"` // the last recorded status with this identity
	Certificate string               `json:"certificate"`
}

// ParseCertificate parses the service's certificate.
func (s Service) ParseCertificate() (*x509.Certificate, error) {
	return parseCertificate([]byte(s.Certificate))
}

func newState() state {
	return state{nodeStatus: map[synod.NodeID]tables.NodeStatus{}, nodeKey: map[synod.NodeID]*ecdsa.PublicKey{}}
}

// load reads the state from the tables at a transaction.
func (s *state) load(id synod.TxID, tx tables.Reader) error {
	for _, table := range []struct {
		name string
		take func(kv.MapWrites) error
	}{
		{tables.Nodes, s.nodes},
		{tables.NodeEndorsedCertificates, s.certificates},
		{tables.Service, func(m kv.MapWrites) error { return s.service(id, m) }},
	} {
		m := kv.MapWrites{Name: table.name}
		tx.ForEach(table.name, func(key, value []byte) bool {
			m.Writes = append(m.Writes, kv.Write{Key: key, Value: value})
			return true
		})
		if err := table.take(m); err != nil {
			return err
		}
	}
	return nil
}

var (
	nodeStatuses = []tables.NodeStatus{tables.NodePending, tables.NodeTrusted, tables.NodeRetired}
	// formerNodeStatuses are from services before 4.0 that changed their nodes in two
	// transactions.
	formerNodeStatuses = []tables.NodeStatus{"Learner", "RetirementInitiated", "Retiring"}
)

// nodes applies writes of node records.
func (s *state) nodes(m kv.MapWrites) error {
	for _, w := range m.Writes {
		id := synod.NodeID(w.Key)
		var info struct {
			Status tables.NodeStatus `json:"status"`
			Cert   string            `json:"cert"` // of services before 2.0
		}
		err := json.Unmarshal(w.Value, &info)
		if err == nil && info.Status == "" {
			err = fmt.Errorf("status %q", info.Status)
		}
		if err != nil && s.strict {
			return fmt.Errorf("record of node %s: %w", id, err)
		}
		if err != nil {
			s.nodeStatus[id] = "" // it cannot sign, and a recovery removes it
			continue
		}
		s.nodeStatus[id] = info.Status
		if info.Cert != "" {
			if err := s.certificate(id, []byte(info.Cert)); err != nil {
				return err
			}
		}
	}
	for _, key := range m.Removes {
		id := synod.NodeID(key)
		if _, known := s.nodeStatus[id]; !known && !s.partial {
			return fmt.Errorf("node %s is removed, but was never added", id)
		}
		delete(s.nodeStatus, id)
	}
	return nil
}

// certificates applies writes of endorsed node certificates. It accepts the removal of a
// certificate that does not exist, because CCF does this for nodes that were never trusted
// (CCF: python/src/ccf/ledger.py).
func (s *state) certificates(m kv.MapWrites) error {
	for _, w := range m.Writes {
		if err := s.certificate(synod.NodeID(w.Key), w.Value); err != nil {
			return err
		}
	}
	for _, key := range m.Removes {
		delete(s.nodeKey, synod.NodeID(key))
	}
	return nil
}

// certificate sets the key of a node. With an unusable certificate, the node has none.
func (s *state) certificate(id synod.NodeID, pem []byte) error {
	key, err := certificateKey(pem)
	if err == nil && identity.NodeIDOf(key) != id {
		err = fmt.Errorf("its key belongs to node %s", identity.NodeIDOf(key))
	}
	if err == nil {
		s.nodeKey[id] = key
		return nil
	}
	if s.strict {
		return fmt.Errorf("certificate of node %s: %w", id, err)
	}
	delete(s.nodeKey, id)
	return nil
}

func parseCertificate(pem []byte) (*x509.Certificate, error) {
	// Values written by CCF's C++ code can end with a zero byte.
	return identity.ParseCertPEM(bytes.TrimRight(pem, "\x00"))
}

func certificateKey(pem []byte) (*ecdsa.PublicKey, error) {
	cert, err := parseCertificate(pem)
	if err != nil {
		return nil, err
	}
	key, ok := cert.PublicKey.(*ecdsa.PublicKey)
	if !ok {
		return nil, fmt.Errorf("a %s key, want ECDSA", cert.PublicKeyAlgorithm)
	}
	return key, nil
}

// mayFollow has the allowed next statuses of a service for each status (CCF:
// python/src/ccf/ledger.py). Opening can follow every status, because it begins a new
// service.
var mayFollow = map[tables.ServiceStatus][]tables.ServiceStatus{
	tables.ServiceOpening:                  {tables.ServiceOpen, tables.ServiceWaitingForRecoveryShares, tables.ServiceRecovering},
	tables.ServiceRecovering:               {tables.ServiceWaitingForRecoveryShares, tables.ServiceRecovering},
	tables.ServiceWaitingForRecoveryShares: {tables.ServiceOpen, tables.ServiceRecovering},
	tables.ServiceOpen:                     {tables.ServiceRecovering},
}

func statusMayChange(from, to tables.ServiceStatus) bool {
	return to == from || to == tables.ServiceOpening || slices.Contains(mayFollow[from], to)
}

// service applies the write of the service's record.
func (s *state) service(id synod.TxID, m kv.MapWrites) error {
	if len(m.Removes) != 0 || len(m.Writes) != 1 || !bytes.Equal(m.Writes[0].Key, tables.UnitKey()) {
		return fmt.Errorf("service record: want one written value")
	}
	var info tables.ServiceInfo
	if err := json.Unmarshal(m.Writes[0].Value, &info); err != nil {
		return fmt.Errorf("service record: %w", err)
	}
	if s.status != "" && !statusMayChange(s.status, info.Status) {
		return fmt.Errorf("the service's status cannot change from %s to %q", s.status, info.Status)
	}
	key, err := certificateKey([]byte(info.Cert))
	if err != nil {
		return fmt.Errorf("service certificate: %w", err)
	}
	renewed := s.serviceKey != nil && key.Equal(s.serviceKey)
	if s.serviceKey != nil && !renewed && info.Status != tables.ServiceRecovering && info.Status != tables.ServiceOpening {
		return fmt.Errorf("the service's key changes while its status is %s, without a recovery", info.Status)
	}
	s.status, s.serviceKey = info.Status, key
	if !renewed {
		s.services = append(s.services, Service{KeyID: identity.ServiceKID(key), Since: id})
	}
	current := &s.services[len(s.services)-1]
	current.Status, current.Certificate = info.Status, info.Cert
	return nil
}
