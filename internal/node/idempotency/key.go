package idempotency

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"synod"
	"synod/app"
	"synod/internal/node/auth"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

const (
	// Header has the key of a request.
	Header = "idempotency-key"
	// RetryHeader has a seqno that was committed before the request was first sent.
	RetryHeader = "x-synod-retry"
	// secretMin is the length from which a key counts as a secret.
	secretMin = 16
	// ownerSize is the length of the part of a row's name that says whose share of the table it uses.
	ownerSize = 8
	// rowSize is the length of a row's name.
	rowSize = 32
)

// Key is the idempotency key of one request.
type Key struct {
	// Guessable reports a short key of a caller without an identity, or with a signed message, which
	// others may have seen. Anybody could send it, so it applies only to an equal request, and no
	// response is kept for it.
	Guessable bool

	row     [rowSize]byte
	request [sha256.Size]byte
	retry   bool
	since   synod.SeqNo // with retry
}

// KeyOf returns the key of an authenticated request, or nil if it has none. path is the request's
// path without the application's prefix.
func KeyOf(c *app.Context, path string) (*Key, error) {
	req := c.Request
	text := req.Header.Get(Header)
	if n := len(text); n >= 2 && text[0] == '"' && text[n-1] == '"' {
		text = text[1 : n-1]
	}
	if text == "" {
		return nil, nil
	}
	who := auth.Identify(c.Caller)
	k := &Key{Guessable: (!who.Unique || who.Signed != nil) && len(text) < secretMin}
	if v := req.Header.Get(RetryHeader); v != "" {
		since, err := strconv.ParseUint(v, 10, 64)
		if err != nil {
			return nil, synod.Errorf(400, synod.CodeInvalidHeaderValue,
				"The header %s is %.40q: use a seqno that was committed before the first attempt.", RetryHeader, v)
		}
		k.retry, k.since = true, synod.SeqNo(since)
	}

	// A client may sign each attempt anew, with another time.
	payload, kind := req.Body, ""
	if signed := who.Signed; signed != nil {
		payload, kind = signed.Content, signed.MsgType
	}
	content := sha256.Sum256(payload)
	k.request = digest(req.Method, path, req.Query, kind, who.Detail, string(content[:]))

	bound := ""
	if k.Guessable {
		bound = string(k.request[:])
	} else if !who.Unique {
		k.request = digest(append(credentials(c), string(k.request[:]))...)
	}
	k.row = digest(who.Name, text, bound)
	// Identities that anybody can make have one share together.
	var owner [sha256.Size]byte
	if who.Admitted {
		owner = digest(who.Name)
	}
	copy(k.row[:ownerSize], owner[:])
	return k, nil
}

// credentialWords are in the names of the headers that usually have a credential.
var credentialWords = []string{"auth", "cookie", "key", "password", "secret", "session", "token"}

// credentials returns what a handler may know a caller by, if no policy has named it. A repeat does
// not reach the handler, so it must have the same.
func credentials(c *app.Context) []string {
	var token []byte
	if c.Caller != nil && c.Caller.JWT != nil {
		var claims map[string]json.RawMessage
		_ = json.Unmarshal(c.Caller.JWT.Payload, &claims) // it was parsed before
		for _, renewed := range []string{"exp", "iat", "jti", "nbf"} {
			delete(claims, renewed)
		}
		token, _ = json.Marshal(claims)
	}
	var fields []string
	for _, f := range c.Request.Header {
		named := slices.ContainsFunc(credentialWords, func(word string) bool { return strings.Contains(f.Name, word) })
		if named && f.Name != Header && (token == nil || f.Name != "authorization") {
			fields = append(fields, f.Name+":"+f.Value)
		}
	}
	slices.Sort(fields)
	return append(fields, string(token), string(c.Request.ClientCert))
}

// digest hashes texts with their lengths.
func digest(parts ...string) [sha256.Size]byte {
	b := make([]byte, 0, 256)
	for _, p := range parts {
		b = append(binary.AppendUvarint(b, uint64(len(p))), p...)
	}
	return sha256.Sum256(b)
}

// Find returns the record of the first request with this key, or nil. It records no read. The
// errors for a client are 422 IdempotencyKeyReused and 410 IdempotencyKeyExpired.
func (k *Key) Find(tx *kv.Tx) (*Record, error) {
	value, written, ok := tx.Peek(tables.Idempotency, k.row[:])
	if !ok {
		if k.retry && forgotten(tx, markOf(k.row[:])) >= max(k.since, 1) {
			return nil, synod.Errorf(410, synod.CodeIdempotencyKeyExpired,
				"The service has forgotten keys from the time of the first attempt, which may or may not have been executed. This attempt was not. Read the state to find out.")
		}
		return nil, nil
	}
	k.depend(tx)
	r, err := decode(value, written)
	if err == nil && r.isErased() {
		return nil, synod.Errorf(410, synod.CodeIdempotencyKeyExpired,
			"A request with this Idempotency-Key was executed as transaction number %d, which the members have let go, with its response. This attempt was not executed.", r.SeqNo)
	}
	if err == nil && r.request != k.request {
		return nil, synod.Errorf(422, synod.CodeIdempotencyKeyReused,
			"Nothing was written: this Idempotency-Key was used with another method, path, query, body or credential. Use a new key for each request.")
	}
	return r, err
}

// depend makes the transaction conflict with each later write of the key's row.
func (k *Key) depend(tx *kv.Tx) { tx.VersionOfPreviousWrite(tables.Idempotency, k.row[:]) }

// IsRecord reports whether the writes to a map are this key's record and nothing else. k may be nil.
func (k *Key) IsRecord(m *kv.MapWrites) bool {
	return k != nil && m.Name == tables.Idempotency && len(m.Removes) == 0 && len(m.Writes) == 1 && bytes.Equal(m.Writes[0].Key, k.row[:])
}
