package receipt

import (
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"synod"
	"synod/internal/base/textfile"
	"synod/internal/crypto/cose"
)

// formatVersion is the version of the JSON of signed roots and forks.
const formatVersion = 1

// SignedRoot is a Merkle root with the service's signature. It stands for the whole history
// before its signature transaction.
type SignedRoot struct {
	// TxID is the signature transaction. Its seqno is the size of the tree: the root covers
	// the leaves 0..SeqNo-1.
	TxID      synod.TxID
	Root      [32]byte
	Signature []byte // COSE_Sign1 with Root as its detached payload
}

// SignedRoot returns the root that the receipt's first proof leads to. After Verify has
// accepted the receipt, the root needs no check of its own.
func (r *COSEReceipt) SignedRoot() *SignedRoot {
	return &SignedRoot{TxID: r.SignatureTxID, Root: r.root(0), Signature: r.message.WithoutProofs()}
}

// ParseRoot reads the JSON of a signed root, as strictly as Parse reads a receipt. It does not
// verify the signature. The error wraps ErrMalformed.
func ParseRoot(b []byte) (*SignedRoot, error) {
	r := &SignedRoot{}
	err := document(b, map[string]func(json.RawMessage) error{
		"transaction_id": func(v json.RawMessage) error {
			text, err := parseString(v)
			if err == nil {
				r.TxID, err = synod.ParseTxID(text)
			}
			return err
		},
		"root":      func(v json.RawMessage) (err error) { r.Root, err = parseHex(v); return err },
		"signature": func(v json.RawMessage) (err error) { r.Signature, err = parseBase64(v); return err },
	})
	if err != nil {
		return nil, malformed("signed root: %w", err)
	}
	if _, _, err := r.message(); err != nil {
		return nil, err
	}
	return r, nil
}

// document reads a JSON object that has a version and exactly these other fields.
func document(b []byte, fields map[string]func(json.RawMessage) error) error {
	if len(b) > sizeMax {
		return fmt.Errorf("%d bytes, more than %d", len(b), sizeMax)
	}
	b, err := textfile.Decode(b)
	if err != nil {
		return err
	}
	values := map[string]json.RawMessage{}
	if err := object(b, func(key string, v json.RawMessage) error { values[key] = v; return nil }); err != nil {
		return err
	}
	// The version comes first, because it explains all other differences.
	switch v, ok := values["version"]; {
	case !ok:
		return errors.New("no version")
	case string(v) != strconv.Itoa(formatVersion):
		return fmt.Errorf("version %.20q, but this release reads version %d", v, formatVersion)
	}
	delete(values, "version")
	for _, key := range slices.Sorted(maps.Keys(fields)) {
		if values[key] == nil {
			return fmt.Errorf("no %s", key)
		}
		if err := fields[key](values[key]); err != nil {
			return fmt.Errorf("%s: %w", key, err)
		}
		delete(values, key)
	}
	if len(values) > 0 {
		return fmt.Errorf("unknown field %.40q", slices.Min(slices.Collect(maps.Keys(values))))
	}
	return nil
}

// MarshalJSON writes the form that ParseRoot reads.
func (r SignedRoot) MarshalJSON() ([]byte, error) {
	return json.Marshal(struct {
		Version   int    `json:"version"`
		TxID      string `json:"transaction_id"`
		Root      string `json:"root"`
		Signature []byte `json:"signature"`
	}{formatVersion, r.TxID.String(), hex.EncodeToString(r.Root[:]), r.Signature})
}

// UnmarshalJSON is ParseRoot.
func (r *SignedRoot) UnmarshalJSON(b []byte) error {
	parsed, err := ParseRoot(b)
	if err == nil {
		*r = *parsed
	}
	return err
}

// message parses the signature, without verifying it.
func (r *SignedRoot) message() (*cose.LedgerSignature, *cose.Message, error) {
	sig, m, err := cose.ParseRootSignature(r.Signature, r.TxID)
	if err != nil {
		return nil, nil, malformed("signed root: %w", err)
	}
	return sig, m, nil
}

// Verify checks that the trusted service has signed the root. With o.Endorsements, an older
// identity must have signed it, in its own time. Of the other Options, only Checked is used.
func (r *SignedRoot) Verify(o Options) error {
	sig, m, err := r.message()
	if err != nil {
		return err
	}
	signed := COSEReceipt{SignatureTxID: sig.TxID, KID: sig.KID}
	key, err := signed.endorsed(o)
	if err := o.done(CheckService, err); err != nil {
		return err
	}
	if err = m.Verify(key, r.Root[:]); err != nil {
		err = fmt.Errorf("%w: %w", ErrBadSignature, err)
	}
	return o.done(CheckSignature, err)
}
