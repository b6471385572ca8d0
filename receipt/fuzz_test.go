package receipt

import (
	"bytes"
	"encoding/json"
	"errors"
	"reflect"
	"testing"

	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
)

// FuzzAlteredFork alters a file with two roots of one history. No change may make it the proof of a fork.
func FuzzAlteredFork(f *testing.F) {
	service := newAuthor(identity.Secp256r1)
	var h history
	o := Options{ServiceCert: []byte(service.pem())}
	honest := testkit.Must(json.Marshal(Fork{Older: service.root(h, 5), Newer: service.root(h, 12), Proof: h.proof(5, 12)}))
	f.Add(uint16(0), uint8(0), []byte{})
	f.Add(uint16(len(honest)-10), uint8(2), []byte("00"))                     //nolint:gosec // a short file
	f.Add(uint16(bytes.Index(honest, []byte(`.5"`))), uint8(2), []byte(".6")) //nolint:gosec // a short file
	f.Fuzz(func(t *testing.T, at uint16, cut uint8, insert []byte) {
		altered := testkit.Splice(honest, at, cut, insert)
		fork, err := ParseFork(altered)
		if err != nil {
			if !errors.Is(err, ErrMalformed) {
				t.Errorf("got %v, want ErrMalformed", err)
			}
			return
		}
		err = fork.Verify(o)
		if err == nil || bytes.Equal(altered, honest) && !errors.Is(err, ErrNoFork) {
			t.Errorf("got %v for %s", err, altered)
		}
		again, err := ParseFork(testkit.Must(json.Marshal(fork)))
		if err != nil || !reflect.DeepEqual(again, fork) {
			t.Errorf("it changes when it is saved (%v): %s", err, altered)
		}
	})
}
