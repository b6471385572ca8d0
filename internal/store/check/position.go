package check

import (
	"crypto/ecdsa"
	"crypto/x509"
	"errors"
	"fmt"
	"maps"
	"slices"

	"synod"
	"synod/internal/crypto/identity"
	"synod/internal/crypto/merkle"
	"synod/internal/store/tables"
)

// Position is the state of a Verifier between two entries. Its JSON is part of a checkpoint file.
type Position struct {
	After      synod.TxID                         `json:"after,omitzero"` // the last added entry
	Signed     synod.TxID                         `json:"signed,omitzero"`
	Tree       []byte                             `json:"tree"`
	NodeStatus map[synod.NodeID]tables.NodeStatus `json:"node_status"`
	NodeKeys   map[synod.NodeID][]byte            `json:"node_keys"` // DER
	Services   []Service                          `json:"services"`
	Unchecked  Unchecked                          `json:"unchecked,omitzero"`
}

// Position returns a copy of the verifier's state.
func (v *Verifier) Position() (Position, error) {
	tree, err := v.tree.Serialise(v.tree.MaxIndex(), v.tree.MaxIndex())
	if err != nil {
		return Position{}, err
	}
	p := Position{
		After: v.last, Signed: v.signed, Tree: tree, Unchecked: v.unchecked,
		NodeStatus: maps.Clone(v.state.nodeStatus), NodeKeys: map[synod.NodeID][]byte{}, Services: slices.Clone(v.state.services),
	}
	for id, key := range v.state.nodeKey {
		if p.NodeKeys[id], err = x509.MarshalPKIXPublicKey(key); err != nil {
			return Position{}, err
		}
	}
	return p, nil
}

// NewVerifierAt returns a verifier that continues at a position.
func NewVerifierAt(p Position) (*Verifier, error) {
	tree, err := merkle.Deserialise(p.Tree)
	if err != nil {
		return nil, err
	}
	if tree.MaxIndex() != uint64(p.After.SeqNo) {
		return nil, errors.New("its tree and its transactions do not agree")
	}
	v := &Verifier{tree: tree, last: p.After, signed: p.Signed, state: newState(), unchecked: p.Unchecked}
	maps.Copy(v.state.nodeStatus, p.NodeStatus)
	for id, der := range p.NodeKeys {
		parsed, err := x509.ParsePKIXPublicKey(der)
		key, ok := parsed.(*ecdsa.PublicKey)
		if err != nil || !ok {
			return nil, fmt.Errorf("node %s has no ECDSA key", id)
		}
		v.state.nodeKey[id] = key
	}
	for _, s := range p.Services {
		key, err := certificateKey([]byte(s.Certificate))
		if err != nil {
			return nil, err
		}
		if identity.ServiceKID(key) != s.KeyID || s.Since.SeqNo > p.After.SeqNo {
			return nil, fmt.Errorf("the service from %s does not match its certificate or the transactions", s.Since)
		}
		v.state.status, v.state.serviceKey = s.Status, key
	}
	v.state.services = slices.Clone(p.Services)
	return v, nil
}
