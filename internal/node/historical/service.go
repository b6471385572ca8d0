package historical

import (
	"crypto/ecdsa"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"

	"synod"
	"synod/internal/crypto/cose"
	"synod/internal/crypto/identity"
	"synod/internal/store/tables"
)

// services has the identities of the service before its recoveries. They are read from the
// ledger when needed.
type services struct {
	mu       sync.Mutex
	from     servicesSource           // guarded by mu
	past     []pastService            // guarded by mu; newest first
	endorsed map[string]string        // guarded by mu; PEM, by the current certificate and the older one's first transaction
	cose     []tables.COSEEndorsement // guarded by mu; newest first
	nodes    map[nodeOfService]bool   // guarded by mu; whether the service has endorsed the node
	next     *synod.SeqNo             // guarded by mu; position of the next older identity, nil if unknown
	nextLast synod.SeqNo              // guarded by mu; its last transaction
}

// servicesSource is the state from which the earlier identities were read.
type servicesSource struct {
	service, endorsement string // rows
	skipped              uint64
}

// refreshServices forgets the identities if they were read from another state. That state may be from
// before a recovery was complete, or a former node has forged it. The caller holds services.mu.
func (h *History) refreshServices() {
	skipped := h.skipped.Load()
	tx := h.cfg.Store.Begin()
	defer tx.Release()
	service, _ := tx.Get(tables.Service, tables.UnitKey())
	endorsement, _ := tx.Get(tables.ServiceEndorsement, tables.UnitKey())
	if s, now := &h.services, (servicesSource{string(service), string(endorsement), skipped}); s.from != now {
		s.from, s.past, s.endorsed, s.cose, s.next = now, nil, nil, nil, nil
	}
}

// pastService is an earlier identity, with its first and its last transaction.
type pastService struct {
	since, last synod.SeqNo
	cert        *x509.Certificate
}

// endorsedSince returns the certificates that connect the certificate of a signing node
// with the current service certificate. If the current identity endorsed the node, there
// are none. Otherwise it is a certificate for the older service's key, issued by the
// current service (CCF: src/node/historical_queries_utils.cpp,
// populate_service_endorsements).
func (h *History) endorsedSince(nodeCert string, seqno synod.SeqNo) ([]string, error) {
	present := h.cfg.Service()
	if nodeCert == "" || present == nil {
		return nil, nil
	}
	h.services.mu.Lock()
	defer h.services.mu.Unlock()
	if ours, err := h.services.endorsedBy(nodeCert, present); ours || err != nil {
		return nil, err
	}
	old, err := h.serviceAt(seqno)
	if err != nil || old == nil {
		return nil, err
	}
	if theirs, err := h.services.endorsedBy(nodeCert, old.cert); !theirs {
		return nil, errors.Join(errors.New("the signing node did not belong to the service at that time"), err)
	}
	name := fmt.Sprintf("%s %d", present.Raw, old.since)
	pem, ok := h.services.endorsed[name]
	if !ok {
		if pem, err = h.cfg.Endorse(old.cert, old.since, old.last); err != nil {
			return nil, fmt.Errorf("endorse an older identity of the service: %w", err)
		}
		if h.services.endorsed == nil || len(h.services.endorsed) > len(h.services.past) {
			h.services.endorsed = map[string]string{} // the service certificate was renewed
		}
		h.services.endorsed[name] = pem
	}
	return []string{pem}, nil
}

// serviceKey returns the public key of the present service, or nil.
func (h *History) serviceKey() *ecdsa.PublicKey {
	cert := h.cfg.Service()
	if cert == nil {
		return nil
	}
	key, _ := cert.PublicKey.(*ecdsa.PublicKey)
	return key
}

// nodeOfService has a node's certificate as PEM, and the public key of a service.
type nodeOfService struct{ node, service string }

// nodesMax is the maximum number of pairs of node and service for which the result is remembered.
const nodesMax = 1024

// endorsedBy reports whether a service endorsed a node's certificate. Only the first call for the
// two verifies a signature. The caller holds mu.
func (s *services) endorsedBy(nodeCert string, service *x509.Certificate) (bool, error) {
	pair := nodeOfService{nodeCert, string(service.RawSubjectPublicKeyInfo)}
	if endorsed, known := s.nodes[pair]; known {
		return endorsed, nil
	}
	node, err := identity.ParseCertPEM([]byte(nodeCert))
	if err != nil {
		return false, fmt.Errorf("certificate of the signing node: %w", err)
	}
	if s.nodes == nil || len(s.nodes) >= nodesMax {
		s.nodes = map[nodeOfService]bool{}
	}
	s.nodes[pair] = identity.EndorsedBy(node, service.PublicKey) == nil
	return s.nodes[pair], nil
}

// serviceAt returns the earlier identity under which an entry was signed, or nil if the
// ledger does not have it (services before 2.0). The caller holds services.mu.
func (h *History) serviceAt(seqno synod.SeqNo) (*pastService, error) {
	h.refreshServices()
	s := &h.services
	if s.past == nil && s.next == nil {
		info, ok, err := h.serviceNow()
		if err != nil || !ok || info.CurrentServiceCreateTxID == nil {
			return nil, err
		}
		s.next, s.nextLast = place(info.PreviousServiceIdentityVersion), info.CurrentServiceCreateTxID.SeqNo-1
	}
	for len(s.past) == 0 || s.past[len(s.past)-1].since > seqno {
		if s.next == nil {
			return nil, nil
		}
		info, err := rowOf[tables.ServiceInfo](h, *s.next, tables.Service)
		if err != nil {
			return nil, err
		}
		cert, err := identity.ParseCertPEM([]byte(info.Cert))
		if err != nil {
			return nil, h.notBelieved(*s.next, fmt.Errorf("service certificate: %w", err))
		}
		s.past, s.nextLast = append(s.past, pastService{*s.next, s.nextLast, cert}), *s.next-1
		if s.next = place(info.PreviousServiceIdentityVersion); s.next != nil && *s.next >= s.past[len(s.past)-1].since {
			return nil, h.notBelieved(s.past[len(s.past)-1].since, errors.New("the previous service identity in it is not older than its own"))
		}
	}
	i := slices.IndexFunc(s.past, func(p pastService) bool { return p.since <= seqno })
	return &s.past[i], nil
}

func place(v *uint64) *synod.SeqNo {
	if v == nil {
		return nil
	}
	return new(synod.SeqNo(*v))
}

// rowOf returns the value that a transaction wrote to a table with a single value.
func rowOf[T any](h *History, seqno synod.SeqNo, table string) (T, error) {
	var row T
	s, err := h.readOne(seqno)
	if err != nil {
		return row, err
	}
	b, ok := s.Get(table, tables.UnitKey())
	if !ok {
		return row, h.notBelieved(seqno, errors.New("it does not write table "+table))
	}
	if err := json.Unmarshal(b, &row); err != nil {
		return row, h.notBelieved(seqno, fmt.Errorf("table %s: %w", table, err))
	}
	return row, nil
}

// COSEEndorsedSince returns the COSE endorsements that connect the current identity with
// the one that signed an entry, newest first. There are none if both are the same, or if
// the entry is older than the first endorsement (CCF:
// src/node/historical_queries_utils.cpp, fetch_endorsements_for).
func (h *History) COSEEndorsedSince(seqno synod.SeqNo) ([][]byte, error) {
	info, ok, err := h.serviceNow()
	if err != nil || !ok || info.CurrentServiceCreateTxID == nil || info.CurrentServiceCreateTxID.SeqNo <= seqno {
		return nil, err
	}
	h.services.mu.Lock()
	defer h.services.mu.Unlock()
	h.refreshServices()
	chain := &h.services.cose
	if len(*chain) == 0 {
		newest, ok, err := h.newestEndorsement()
		if err != nil || !ok {
			return nil, err
		}
		*chain = append(*chain, newest)
	}
	for {
		last := (*chain)[len(*chain)-1]
		if last.PreviousVersion == nil || last.EndorsementEpochBegin.SeqNo <= seqno {
			break
		}
		older, err := rowOf[tables.COSEEndorsement](h, synod.SeqNo(*last.PreviousVersion), tables.ServiceEndorsement)
		if err != nil {
			return nil, err
		}
		if err := checkAdjacent(last, older); err != nil {
			return nil, h.notBelieved(synod.SeqNo(*last.PreviousVersion), err)
		}
		*chain = append(*chain, older)
	}
	var found [][]byte
	for _, e := range *chain {
		if e.PreviousVersion == nil {
			break // the service endorsed itself
		}
		found = append(found, e.Endorsement)
		if e.EndorsementEpochBegin.SeqNo <= seqno {
			return found, nil
		}
	}
	return nil, nil
}

// newestEndorsement returns the endorsement by the current identity.
func (h *History) newestEndorsement() (tables.COSEEndorsement, bool, error) {
	tx := h.cfg.Store.Begin()
	defer tx.Release()
	e, ok, err := tables.GetJSON[tables.COSEEndorsement](tx, tables.ServiceEndorsement, tables.UnitKey())
	if err == nil && ok {
		err = checkEndorsement(e)
	}
	return e, ok && err == nil, err
}

// checkEndorsement checks that a row matches the endorsement in it.
func checkEndorsement(e tables.COSEEndorsement) error {
	if e.PreviousVersion == nil {
		return nil
	}
	said, _, err := cose.ParseEndorsement(e.Endorsement)
	if err != nil {
		return fmt.Errorf("endorsement of a service identity: %w", err)
	}
	if e.EndorsementEpochEnd == nil || said.EpochStart != e.EndorsementEpochBegin || said.EpochEnd != *e.EndorsementEpochEnd {
		return errors.New("the endorsement of a service identity and its table row name different epochs")
	}
	return nil
}

// viewsOfRecovery is the difference between the last view before a recovery and the first
// view after it.
const viewsOfRecovery = 2

// checkAdjacent checks that no transaction is missing between the epochs of two
// endorsements.
func checkAdjacent(newer, older tables.COSEEndorsement) error {
	if err := checkEndorsement(older); err != nil || older.EndorsementEpochEnd == nil {
		return err
	}
	end := *older.EndorsementEpochEnd
	if begin := newer.EndorsementEpochBegin; begin.View != end.View+viewsOfRecovery || begin.SeqNo != end.SeqNo+1 {
		return fmt.Errorf("its epoch ends at %s, and the next begins at %s", end, begin)
	}
	return nil
}
