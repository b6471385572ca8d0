package sealing

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"synod"
	"synod/internal/base/redact"
	"synod/internal/crypto/attest"
	"synod/internal/crypto/identity"
	"synod/internal/store/secrets"
	"synod/internal/store/tables"
)

// format is the name of the format of a sealed service.
const format = "synod-sealed-service-v1"

// Service holds the secrets from which a service resumes.
type Service struct {
	redact.Struct

	Key         *ecdsa.PrivateKey
	Certificate string          // PEM
	Secrets     []secrets.Entry // ascending
	// Committed is the newest committed transaction at the time of sealing. A ledger that
	// ends before it is too old.
	Committed synod.TxID
	// PolicyAt is the transaction in which members allowed sealing.
	PolicyAt synod.SeqNo
	// Record is that of the key's holders, as JSON; see founding.Record. Only nodes on hardware have one.
	Record json.RawMessage
	// TCB is the firmware version for which the file was sealed. Only Read sets it.
	TCB string
}

// latest returns the first entry that the newest ledger secret encrypts.
func (s *Service) latest() synod.SeqNo { return s.Secrets[len(s.Secrets)-1].From }

// header is the part of a sealed service that is not encrypted.
type header struct {
	Format      string      `json:"format"`
	Source      string      `json:"sealing_key"` // description of the platform's key
	TCB         string      `json:"tcb_version,omitempty"`
	Measurement string      `json:"measurement"`
	HostData    string      `json:"host_data"`
	Certificate string      `json:"service_certificate"`
	Committed   synod.TxID  `json:"committed"`
	Latest      synod.SeqNo `json:"ledger_secret_seqno"`
	PolicyAt    synod.SeqNo `json:"policy_seqno"`
}

// body is the encrypted part of a sealed service.
type body struct {
	Key     string          `json:"service_key"` // PEM
	Secrets []sealedPast    `json:"ledger_secrets"`
	Record  json.RawMessage `json:"key_holders,omitempty"`
}

type sealedPast struct {
	From   synod.SeqNo `json:"version"`
	Secret secretBody  `json:"secret"`
}

// secretBody is a ledger secret (CCF: src/node/ledger_secret.h).
type secretBody struct {
	redact.Struct

	RawKey   tables.Bytes `json:"raw_key"`
	StoredAt *uint64      `json:"previous_secret_stored_version,omitempty"`
}

func bodyOf(e secrets.Entry) secretBody {
	raw := e.Secret.Bytes()
	b := secretBody{RawKey: raw[:]}
	if e.StoredAt != 0 {
		b.StoredAt = new(uint64(e.StoredAt))
	}
	return b
}

func (b secretBody) entry(from synod.SeqNo) (secrets.Entry, error) {
	if len(b.RawKey) != secrets.Size {
		return secrets.Entry{}, fmt.Errorf("a ledger secret has %d bytes", len(b.RawKey))
	}
	e := secrets.Entry{From: from, Secret: secrets.SecretFrom([secrets.Size]byte(b.RawKey))}
	if b.StoredAt != nil {
		e.StoredAt = synod.SeqNo(*b.StoredAt)
	}
	return e, nil
}

// keyOf derives the key of a sealed service from the platform's key, the facts in the
// node's evidence, and this purpose.
func keyOf(k attest.SealingKey, h *header) ([32]byte, error) {
	raw := k.Bytes()
	derived, err := hkdf.Key(sha256.New, raw[:], nil, format+"\x00"+h.Measurement+"\x00"+h.HostData, 32)
	if err != nil {
		return [32]byte{}, fmt.Errorf("derive the key: %w", err)
	}
	return [32]byte(derived), nil
}

// Write seals a service. It also seals each ledger secret in CCF's format, for recoveries.
// It returns a description of the platform's key.
func (d *Dir) Write(s *Service) (source string, err error) {
	key, err := d.platform("")
	if err != nil {
		return "", fmt.Errorf("the platform's sealing key: %w", err)
	}
	h := header{
		Format: format, Source: key.Source, TCB: key.TCB, Measurement: key.Measurement, HostData: key.HostData,
		Certificate: s.Certificate, Committed: s.Committed, Latest: s.latest(), PolicyAt: s.PolicyAt,
	}
	b := body{Record: s.Record}
	if b.Key, err = identity.KeyPEM(s.Key); err != nil {
		return "", err
	}
	for _, e := range s.Secrets {
		b.Secrets = append(b.Secrets, sealedPast{e.From, bodyOf(e)})
	}
	sealed, err := sealService(key, &h, &b)
	if err != nil {
		return "", err
	}
	if err := d.create(); err != nil {
		return "", err
	}
	for _, e := range s.Secrets {
		if d.written[e.From] == e.Secret {
			continue
		}
		if err := d.writeSecret(key, e); err != nil {
			return "", fmt.Errorf("seal a ledger secret: %w", err)
		}
		d.written[e.From] = e.Secret
	}
	if err := d.replace(serviceFile, sealed); err != nil {
		return "", fmt.Errorf("seal the service: %w", err)
	}
	d.service = &sealed
	return key.Source, nil
}

func sealService(k attest.SealingKey, h *header, b *body) (envelope, error) {
	aad, err := json.Marshal(h)
	if err != nil {
		return envelope{}, fmt.Errorf("encode: %w", err)
	}
	text, err := json.Marshal(b)
	if err != nil {
		return envelope{}, fmt.Errorf("encode: %w", err)
	}
	key, err := keyOf(k, h)
	if err != nil {
		return envelope{}, err
	}
	return seal(key, text, string(aad))
}

// hintShares is the last option if the sealed secrets cannot be used.
const hintShares = "or remove command.recover.sealed_resume from the configuration and recover with members' shares"

// ErrNone is returned for a directory without a sealed service.
var ErrNone = errors.New("no sealed service found")

// Read decrypts a sealed service. The errors contain advice for the operator.
func (d *Dir) Read() (*Service, error) {
	path := filepath.Join(d.path, serviceFile)
	e, err := d.read(serviceFile)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%w: %s does not exist: name the directory of a node on which members allowed it, %s", ErrNone, path, hintShares)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read the sealed service %s: %w: use the file of another node, %s", path, err, hintShares)
	}
	s, err := d.open(e)
	if err != nil {
		return nil, fmt.Errorf("cannot open the sealed service %s: %w", path, err)
	}
	return s, nil
}

func (d *Dir) open(e *envelope) (*Service, error) {
	h := header{}
	if err := json.Unmarshal([]byte(e.AADText), &h); err != nil || h.Format != format {
		return nil, fmt.Errorf("its format is not %s: use the file of another node, %s", format, hintShares)
	}
	if h.Source == attest.SourceSNPUnbound {
		return nil, fmt.Errorf("an earlier release sealed it, with a key that a guest with debugging can also derive: start that release to resume once more, %s", hintShares)
	}
	k, err := d.platform(h.TCB)
	if err != nil {
		return nil, fmt.Errorf("the platform's sealing key: %w: start on the machine that sealed it, %s", err, hintShares)
	}
	if h.Measurement != k.Measurement || h.HostData != k.HostData {
		return nil, fmt.Errorf("it was sealed by different code (measurement %.96s, host data %.64s) than this node's (%s, %s): start the code that sealed it, %s",
			h.Measurement, h.HostData, k.Measurement, k.HostData, hintShares)
	}
	key, err := keyOf(k, &h)
	if err != nil {
		return nil, err
	}
	text, err := e.open(key)
	if err != nil {
		return nil, fmt.Errorf("%w: start on the machine that sealed it, use the file of another node, %s", err, hintShares)
	}
	return parseService(text, &h)
}

func parseService(text []byte, h *header) (*Service, error) {
	var b body
	dec := json.NewDecoder(bytes.NewReader(text))
	if err := dec.Decode(&b); err != nil {
		return nil, errors.New("its content cannot be decoded")
	}
	s := &Service{Certificate: h.Certificate, Committed: h.Committed, PolicyAt: h.PolicyAt, Record: b.Record, TCB: h.TCB}
	var err error
	if s.Key, err = identity.ParseKeyPEM([]byte(b.Key)); err != nil {
		return nil, errors.New("its service key cannot be decoded")
	}
	for _, past := range b.Secrets {
		entry, err := past.Secret.entry(past.From)
		if err != nil {
			return nil, err
		}
		s.Secrets = append(s.Secrets, entry)
	}
	cert, err := identity.ParseCertPEM([]byte(h.Certificate))
	if err != nil || !s.Key.PublicKey.Equal(cert.PublicKey) || len(s.Secrets) == 0 {
		return nil, errors.New("its contents do not match each other")
	}
	return s, nil
}
