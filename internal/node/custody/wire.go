package custody

import (
	"encoding/json"
	"fmt"

	"synod"
	"synod/internal/base/redact"
	"synod/internal/store/founding"
	"synod/internal/store/secrets"
	"synod/internal/store/tables"
)

// Keys is the secret part of the response to a join request, in CCF's format
// (CCF: src/node/rpc/node_call_types.h, NetworkInfo). Only this package reads its fields.
type Keys struct {
	redact.Struct

	Identity      joinIdentity `json:"identity"`
	LedgerSecrets []joinSecret `json:"ledger_secrets"`
	// Recovery is set while the service waits for the secrets of the service that it recovers.
	Recovery *joinRecovery `json:"synod_recovery,omitempty"`
	// Recovered is the digest of the snapshot from which the service was recovered on hardware, or zeros.
	Recovered tables.Bytes `json:"synod_recovered_snapshot,omitempty"`
	// NeedsProofs is always set, and only nodes of 0.6.0 read it. Without it, they would accept messages without proofs; see Prove.
	NeedsProofs bool `json:"synod_needs_proofs,omitempty"`
	// Record is set by nodes on hardware.
	Record *joinRecord `json:"synod_key_holders,omitempty"`
}

// joinRecord is the record of the key's holders, with the key and the evidence of the node that signed it.
type joinRecord struct {
	founding.SignedRecord

	NodeKey  tables.Bytes     `json:"node_key"` // DER
	Evidence tables.QuoteInfo `json:"evidence"`
}

type joinRecovery struct {
	Provisional   bool           `json:"provisional"`
	ShareSecret   joinSecretBody `json:"share_secret"`
	LastLeaf      tables.Bytes   `json:"last_leaf,omitempty"`
	NeedsSnapshot bool           `json:"needs_snapshot,omitempty"`
	Chips         []string       `json:"chips,omitempty"`
}

type joinIdentity struct {
	redact.Struct

	Cert    string `json:"cert"`
	PrivKey string `json:"priv_key"`
}

// joinSecret is a ledger secret with the first seqno that it encrypts. In JSON it is a
// pair.
type joinSecret struct {
	redact.Struct

	From                        synod.SeqNo
	RawKey                      tables.Bytes
	PreviousSecretStoredVersion *uint64
}

func (s *joinSecret) entry() secrets.Entry {
	e := secrets.Entry{From: s.From, Secret: secrets.SecretFrom([secrets.Size]byte(s.RawKey))}
	if s.PreviousSecretStoredVersion != nil {
		e.StoredAt = synod.SeqNo(*s.PreviousSecretStoredVersion)
	}
	return e
}

type joinSecretBody struct {
	redact.Struct

	RawKey                      tables.Bytes `json:"raw_key"`
	PreviousSecretStoredVersion *uint64      `json:"previous_secret_stored_version,omitempty"`
}

// MarshalJSON writes the pair.
func (s joinSecret) MarshalJSON() ([]byte, error) {
	return json.Marshal([]any{s.From, joinSecretBody{RawKey: s.RawKey, PreviousSecretStoredVersion: s.PreviousSecretStoredVersion}})
}

// UnmarshalJSON reads the pair.
func (s *joinSecret) UnmarshalJSON(b []byte) error {
	var pair []json.RawMessage
	if err := json.Unmarshal(b, &pair); err != nil {
		return err
	}
	if len(pair) != 2 {
		return fmt.Errorf("a ledger secret is a pair, not %d values", len(pair))
	}
	var body joinSecretBody
	if err := json.Unmarshal(pair[1], &body); err != nil {
		return err
	}
	if len(body.RawKey) != secrets.Size {
		return fmt.Errorf("a ledger secret has %d bytes, not %d", secrets.Size, len(body.RawKey))
	}
	s.RawKey, s.PreviousSecretStoredVersion = body.RawKey, body.PreviousSecretStoredVersion
	return json.Unmarshal(pair[0], &s.From)
}
