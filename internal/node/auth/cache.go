package auth

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"sync/atomic"

	"synod/internal/store/userkeys"
)

// Cache keeps results of parsing, hashing and verifying for one session: the client's
// certificate, its data in the tables, and its last token. It holds one entry of each
// kind. The zero value is ready to use. It is safe for concurrent use.
type Cache struct {
	// UnknownKey, if set, gets the unverified claim iss of each token that no known key has signed.
	// It must be quick.
	UnknownKey func(iss string)

	cert  atomic.Pointer[certificate]
	user  atomic.Pointer[userRow]
	row   atomic.Pointer[dataRow]
	token atomic.Pointer[verifiedToken]
	share atomic.Pointer[tokenShare]

	issuer atomic.Pointer[issuerRow]

	message atomic.Pointer[verifiedMessage]
}

// verifiedMessage is a request's body, and the key that has signed it.
type verifiedMessage struct {
	body []byte
	key  *ecdsa.PublicKey
}

// ForgetMessage drops the last signed message, which can be large. Call it at the end of a request.
func (c *Cache) ForgetMessage() {
	if c.message.Load() != nil {
		c.message.Store(nil)
	}
}

// certificate has the data of a client's certificate that the policies need.
type certificate struct {
	der       []byte
	id        string // hex SHA-256 of der
	key       []byte // id, as a key of the tables
	keyID     string // of its public key
	notBefore int64  // seconds since the epoch, first valid
	notAfter  int64  // seconds since the epoch, last valid
}

// certificate parses der, unless it is the session's last certificate.
func (c *Cache) certificate(der []byte) (*certificate, error) {
	if e := c.cert.Load(); e != nil && bytes.Equal(e.der, der) {
		return e, nil
	}
	cert, err := x509.ParseCertificate(der)
	if err != nil {
		return nil, err
	}
	sum := sha256.Sum256(der)
	id := hex.EncodeToString(sum[:])
	e := &certificate{
		der: bytes.Clone(der), id: id, key: []byte(id), keyID: userkeys.KeyID(cert),
		notBefore: cert.NotBefore.Unix(), notAfter: cert.NotAfter.Unix(),
	}
	c.cert.Store(e)
	return e, nil
}

// userRow is a row of users.certs, and the fingerprints of the certificates that it admits.
type userRow struct {
	row          []byte
	fingerprints []string
}

func (c *Cache) fingerprints(row []byte) []string {
	known := c.user.Load()
	if known == nil || !bytes.Equal(known.row, row) {
		known = &userRow{row: row, fingerprints: userkeys.Fingerprints(row)}
		c.user.Store(known)
	}
	return known.fingerprints
}

// dataRow is a row of users.info or members.info and the data in it.
type dataRow struct {
	field string
	row   []byte
	data  json.RawMessage
}

// data returns a field of a JSON row, nil if it is absent or null.
func (c *Cache) data(table, field string, row []byte) (json.RawMessage, error) {
	if e := c.row.Load(); e != nil && e.field == field && bytes.Equal(e.row, row) {
		return e.data, nil
	}
	var fields map[string]json.RawMessage
	if err := json.Unmarshal(row, &fields); err != nil {
		return nil, fmt.Errorf("table %s: %w", table, err)
	}
	e := &dataRow{field: field, row: row, data: fields[field]}
	if string(e.data) == "null" {
		e.data = nil
	}
	c.row.Store(e)
	return e.data, nil
}
