package client

import (
	"context"
	"crypto"
	"crypto/rand"
	"crypto/rsa"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"time"

	"synod"
	"synod/internal/crypto/anykey"
	"synod/internal/crypto/identity"
)

// EncryptedShare returns a member's recovery share, encrypted for that member (RSA-OAEP
// with SHA-256). It needs no credentials.
func (c *Client) EncryptedShare(ctx context.Context, member synod.MemberID) ([]byte, error) {
	var out struct {
		Share []byte `json:"encryptedShare"`
	}
	if _, err := c.gov(ctx, "recovery/encrypted-shares/"+url.PathEscape(string(member)), &out); err != nil {
		return nil, fmt.Errorf("get the encrypted recovery share: %w", err)
	}
	return out.Share, nil
}

// DecryptShare decrypts a recovery share with the member's encryption key, PEM in
// PKCS #8 or PKCS #1. Keep the result secret: enough shares decrypt the service's private
// data. It refuses a bound share; see DecryptBoundShare.
func DecryptShare(keyPEM, encrypted []byte) ([]byte, error) {
	share, bound, err := decryptShare(keyPEM, encrypted)
	if bound {
		clear(share)
		return nil, errors.New("the share is bound (set_bound_shares): submit it with a tool that checks the recovery, such as synod recovery share submit")
	}
	return share, err
}

// DecryptBoundShare is like DecryptShare, and also decrypts bound shares. With these, members
// have chosen that only tools which check a recovery get their shares. So the caller must check
// the founding statement before it sends a share from hardware; see SubmitShare.
func DecryptBoundShare(keyPEM, encrypted []byte) ([]byte, error) {
	share, _, err := decryptShare(keyPEM, encrypted)
	return share, err
}

// DecryptBoundShareWith is DecryptBoundShare for a private key that need not be in memory, such as one in a
// hardware security module. The key gets *rsa.OAEPOptions, first without a label, and after an error with one.
func DecryptBoundShareWith(key crypto.Decrypter, encrypted []byte) ([]byte, error) {
	share, _, err := decryptShareWith(key, encrypted)
	return share, err
}

func decryptShare(keyPEM, encrypted []byte) (share []byte, bound bool, err error) {
	private, err := encryptionKey(keyPEM)
	if err != nil {
		return nil, false, err
	}
	return decryptShareWith(private, encrypted)
}

func decryptShareWith(key crypto.Decrypter, encrypted []byte) ([]byte, bool, error) {
	var failure error // of the device that has the key
	for _, label := range []string{"", identity.BoundShareLabel} {
		share, err := key.Decrypt(rand.Reader, encrypted, &rsa.OAEPOptions{Hash: crypto.SHA256, Label: []byte(label)})
		if err == nil {
			return share, label != "", nil
		}
		if failure == nil && !errors.Is(err, rsa.ErrDecryption) {
			failure = err
		}
	}
	if failure != nil {
		return nil, false, fmt.Errorf("cannot decrypt the share: %w", failure)
	}
	return nil, false, errors.New("cannot decrypt the share: the key belongs to another member, or was replaced")
}

func encryptionKey(keyPEM []byte) (*rsa.PrivateKey, error) {
	key, err := anykey.Private(keyPEM)
	if err != nil {
		return nil, fmt.Errorf("the encryption key: %w", err)
	}
	private, ok := key.(*rsa.PrivateKey)
	if !ok {
		return nil, fmt.Errorf("the encryption key is a %T, not RSA", key)
	}
	return private, nil
}

// SubmittedShares is the service's response to a recovery share.
type SubmittedShares struct {
	Message   string `json:"message"`
	Submitted int    `json:"submittedCount"`
	Threshold int    `json:"recoveryThreshold"`
	// Full reports that the share was the whole recovery key. Recovery owners have such
	// shares.
	Full bool       `json:"fullKeySubmitted"`
	TxID synod.TxID `json:"-"` // transaction ID of the response
}

// Enough reports whether the recovery of private data has begun.
func (s *SubmittedShares) Enough() bool { return s.Full || s.Submitted >= s.Threshold }

// SubmitShare sends this member's decrypted recovery share. Whoever has the key of the
// client's service certificate can read it, and in a recovery the operator chooses that
// certificate. For a service on hardware, check the founding statement
// (docs/reference/formats/founding.md), and use SubmitEncryptedShare.
func (m *Member) SubmitShare(ctx context.Context, share []byte) (*SubmittedShares, error) {
	return m.submitShare(ctx, "share", share)
}

// SubmitEncryptedShare sends this member's recovery share, encrypted for the service's share key
// as docs/reference/formats/shares.md describes.
func (m *Member) SubmitEncryptedShare(ctx context.Context, encrypted []byte) (*SubmittedShares, error) {
	return m.submitShare(ctx, "encryptedShare", encrypted)
}

func (m *Member) submitShare(ctx context.Context, form string, share []byte) (*SubmittedShares, error) {
	payload, err := json.Marshal(map[string][]byte{form: share})
	if err != nil {
		return nil, fmt.Errorf("encode recovery share: %w", err)
	}
	resp, err := m.send(ctx, "recovery/members/"+string(m.signer.ID())+":recover", Message{Kind: KindRecoveryShare, Payload: payload})
	if err != nil {
		return nil, fmt.Errorf("submit the recovery share: %w", err)
	}
	out := &SubmittedShares{TxID: resp.TxID}
	return out, decode(resp, out)
}

// SubmitSuccession signs and publishes a statement for trust files, as docs/reference/formats/successions.md
// describes it. Verifiers rely on the checks that this page demands of a signer, and this method makes none.
func (m *Member) SubmitSuccession(ctx context.Context, statement []byte) (synod.TxID, error) {
	resp, err := m.send(ctx, "members/successions:submit", Message{Kind: KindSuccession, Payload: statement})
	if err != nil {
		return synod.TxID{}, fmt.Errorf("publish the signed statement: %w", err)
	}
	return resp.TxID, nil
}

// Recovery is the progress of a recovery.
type Recovery struct {
	NodeState string `json:"node_state"`     // of the node that responded
	Status    string `json:"service_status"` // Recovering, WaitingForRecoveryShares or Open
	Count     int    `json:"recovery_count"` // number of recoveries of the service so far
	// After is the last signature of the previous service; later entries are dropped.
	// DroppedTo is the last entry that the files claimed to contain, and ReadableTo the
	// last readable one.
	After      synod.TxID  `json:"recovered_after"`
	DroppedTo  synod.SeqNo `json:"dropped_to"`
	ReadableTo synod.SeqNo `json:"readable_to"`
	Threshold  int         `json:"recovery_threshold"`
	// Members are the holders of a share, and whether they have submitted it.
	Members map[synod.MemberID]bool `json:"members"`
	// Read is the last entry of the private ledger that the node has read, and Target the
	// last one that it must read. Both are zero when the node does not read the private
	// ledger.
	Read   synod.SeqNo `json:"last_recovered_seqno,omitempty"`
	Target synod.SeqNo `json:"recovery_target_seqno,omitempty"`
	// Resumed reports that the service resumed from the sealed secrets of a node, with the
	// same identity and without members. It then waits for other nodes: WaitsFor of Nodes
	// are missing. At the time Until it opens without them.
	Resumed  bool       `json:"resumed,omitempty"`
	WaitsFor int        `json:"resume_waits_for,omitempty"`
	Nodes    int        `json:"resume_nodes,omitempty"`
	Until    *time.Time `json:"resume_until,omitempty"`
}

// Sealing reports whether members allow nodes to seal the service's secrets on their
// disks, and the sealed secrets of one node.
type Sealing struct {
	Allowed bool        `json:"allowed"`
	Since   synod.SeqNo `json:"allowed_since,omitempty"` // transaction in which members allowed it
	Key     string      `json:"sealing_key"`             // description of the platform's sealing key
	// Directory contains the sealed secrets; "" if none is configured. Only members see the
	// path; others see the name of the configuration key.
	Directory string `json:"directory"`
	// At is the last committed transaction when the node last sealed, and Secret the first
	// entry of the newest sealed ledger secret; zero if there are no sealed secrets.
	At     synod.TxID  `json:"sealed_at,omitzero"`
	Secret synod.SeqNo `json:"ledger_secret_seqno,omitempty"`
	// Error is set if sealing failed. Only members see the cause.
	Error string `json:"error,omitempty"`
}

// Sealing fetches the state of sealed secrets from a node.
func (c *Client) Sealing(ctx context.Context) (*Sealing, error) {
	out := &Sealing{}
	_, err := c.Get(ctx, "/node/sealing", out)
	return out, err
}

// Recovery fetches the progress of a recovery from a node. If the service has never been
// recovered, the error is a *synod.Error with status 404.
func (c *Client) Recovery(ctx context.Context) (*Recovery, error) {
	out := &Recovery{}
	_, err := c.Get(ctx, "/node/recovery", out)
	return out, err
}
