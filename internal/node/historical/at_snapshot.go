package historical

import (
	"errors"
	"fmt"

	"synod"
	"synod/app"
	"synod/internal/crypto/identity"
	"synod/internal/store/kv"
	"synod/internal/store/snapshot"
)

// errSnapshot ends a timeline whose snapshot cannot be used.
var errSnapshot = errors.New("past states of maps begin at a snapshot, and this node cannot read it: use another node")

// fromSnapshot returns the beginning of a timeline in a service that has a horizon: the maps in the newest snapshot up to
// a transaction. The ledger after a snapshot is whole only if that is not below the horizon.
func (t *timeline) fromSnapshot(horizon, seqno synod.SeqNo) (*checkpoint, error) {
	h := t.h
	all, err := h.cfg.Snapshots.List()
	if err != nil {
		return nil, fmt.Errorf("%w (%w)", errSnapshot, err)
	}
	var oldest synod.SeqNo
	for _, found := range all { // the newest first
		at := found.Name.SeqNo
		if at < horizon || found.Name.Evidence > h.cfg.Committed().SeqNo {
			continue
		}
		if at <= seqno {
			return t.loadSnapshot(found)
		}
		oldest = at
	}
	if oldest == 0 {
		return nil, fmt.Errorf("%w: past states of maps begin at a snapshot, and this node has none after the horizon yet", app.ErrNotYet)
	}
	gone := h.gone(horizon)
	gone.Message += fmt.Sprintf(" Past states of whole maps begin at this node's oldest snapshot, of transaction %d.", oldest)
	return nil, gone
}

func (t *timeline) loadSnapshot(found snapshot.Found) (*checkpoint, error) {
	h := t.h
	store := kv.NewForMaps(t.maps)
	loaded, err := h.loadSnapshot(found, store)
	if err != nil {
		return nil, fmt.Errorf("%w (%s: %w)", errSnapshot, found.Name, err)
	}
	return checkpointOf(store, t.maps, loaded.TxID), nil
}

func (h *History) loadSnapshot(found snapshot.Found, store *kv.Store) (*snapshot.Loaded, error) {
	// A former node has the service's key, so the file's receipt proves too little. The node's own ledger decides.
	evidence, err := h.readOne(found.Name.Evidence)
	if err != nil {
		return nil, err
	}
	f, err := h.cfg.Snapshots.Open(found.Name.String())
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }() // it was only read
	service, err := h.serviceOf(found.Name.Evidence)
	if err != nil {
		return nil, err
	}
	loaded, err := snapshot.Load(f, f.Size, snapshot.Trust{Service: service, Name: f.Name}, h.cfg.Secrets, store)
	if err != nil {
		return nil, err
	}
	if loaded.Evidence != evidence.id || loaded.Digest != evidence.components.ClaimsDigest {
		return nil, fmt.Errorf("transaction %s has recorded another snapshot", evidence.id)
	}
	return loaded, nil
}

// serviceOf returns the certificate of the identity that has ordered a transaction, as PEM.
func (h *History) serviceOf(seqno synod.SeqNo) ([]byte, error) {
	info, _, err := h.serviceNow()
	if err != nil || info.CurrentServiceCreateTxID == nil || info.CurrentServiceCreateTxID.SeqNo <= seqno {
		return []byte(info.Cert), err
	}
	h.services.mu.Lock()
	defer h.services.mu.Unlock()
	old, err := h.serviceAt(seqno)
	if err != nil || old == nil {
		return nil, errors.Join(errors.New("the identity of its time is unknown"), err)
	}
	return []byte(identity.CertPEM(old.cert.Raw)), nil
}
