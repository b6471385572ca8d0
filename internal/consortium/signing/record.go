package signing

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"synod/internal/base/textfile"
	"synod/internal/crypto/trusted"
	"synod/internal/trust/succession"
	"synod/receipt"
)

// RecordsVersion is the version of the format of Records.
const RecordsVersion = 1

// The oldest entries make room. That weakens no check, because Record.Root stands for all that was signed.
const (
	candidatesMax = 100
	setsMax       = 100
)

// Records is all that one member key remembers. It has nothing secret.
type Records struct {
	Version    int         `json:"version"`
	Services   []*Record   `json:"services,omitempty"`
	Candidates []Candidate `json:"candidates,omitempty"`
}

// Record is what a member knows of one service, through all its recoveries.
type Record struct {
	// Keys has the service's keys, oldest first. The last is the key of Certificate.
	Keys        []Key  `json:"keys"`
	Certificate string `json:"certificate"`
	// Address is where the member has last reached the service.
	Address  string `json:"address,omitempty"`
	Hardware bool   `json:"hardware,omitempty"`
	// Operators has the keys of the operator members, at Root or later. They may vouch for a recovery on virtual nodes.
	Operators []string `json:"operators,omitempty"`
	// Root extends each root that the member has signed. Whatever it signs next must extend Root.
	Root *receipt.SignedRoot `json:"root"`
	// Consortium has the newest members that were proven to this member, or that it has confirmed.
	Consortium *succession.Consortium `json:"consortium,omitempty"`
	// Successions has those that the member has signed for the last key, and Sets its statements about members.
	Successions []succession.Statement `json:"successions,omitempty"`
	Sets        []succession.Statement `json:"sets,omitempty"`
}

// Key is a key that a service has had.
type Key struct {
	Fingerprint string `json:"fingerprint"`
	// First stands for the oldest trust file with this key. It shows which signatures such a file still lacks.
	First *succession.Consortium `json:"first,omitempty"`
	// Abandoned says that the member has accepted a history without this key.
	Abandoned bool `json:"abandoned,omitempty"`
}

// Candidate is what a member has said about a recovery before it was open, or before a restore was complete. It binds the member to nothing.
type Candidate struct {
	Key      string `json:"key"`
	Previous string `json:"previous,omitempty"` // the key of the lost service, from the member's own input
	Copy     bool   `json:"copy,omitempty"`     // the original service goes on
}

// ParseRecords reads what Encode has returned. Only nil stands for a member without records: an empty
// or damaged text must not let a member sign a second history.
func ParseRecords(text []byte) (*Records, error) {
	if text == nil {
		return &Records{Version: RecordsVersion}, nil
	}
	all := &Records{}
	err := textfile.UnmarshalStrict(text, all)
	if err != nil {
		return nil, err
	}
	if all.Version != RecordsVersion {
		return nil, fmt.Errorf("the version is %d, and this release reads version %d", all.Version, RecordsVersion)
	}
	for i, r := range all.Services {
		err = r.validate()
		if err != nil {
			return nil, fmt.Errorf("services[%d]: %w", i, err)
		}
	}
	return all, nil
}

// Encode returns the text to save.
func (all *Records) Encode() ([]byte, error) { return json.MarshalIndent(all, "", "  ") }

// Note remembers what a member has said about a recovery, so that its later commands need not repeat it.
// A copy stays a copy.
func (all *Records) Note(c Candidate) {
	earlier := all.candidate(c.Key)
	c.Copy = c.Copy || earlier.Copy
	if c.Previous == "" || c.Previous == c.Key { // a resume names the service itself
		c.Previous = earlier.Previous
	}
	all.Forget(c.Key)
	all.Candidates = newest(append(all.Candidates, c), candidatesMax)
}

// Lineage returns the keys that the member knows as those of the service with a key, which it has reached at an address.
// named has those that it has passed, each of which may be empty. Without a name for the lost service, see unnamedLineage.
func (all *Records) Lineage(key, address string, named ...string) []string {
	keys := append([]string{all.candidate(key).Previous}, named...)
	keys = slices.DeleteFunc(keys, func(k string) bool { return k == "" })
	if len(keys) == 0 {
		return all.unnamedLineage(address)
	}
	for _, c := range slices.Backward(all.Candidates) {
		if c.Previous != "" && slices.Contains(keys, c.Key) { // this recovery may never have opened, and so have issued no shares
			keys = append(keys, c.Previous)
		}
	}
	records := slices.DeleteFunc(slices.Clone(all.Services), func(r *Record) bool {
		return !slices.ContainsFunc(keys, func(k string) bool { return r.index(k) >= 0 })
	})
	if len(records) == 0 { // the member has named a recovery in which it took no part
		records = all.at(address)
	}
	return append(keys, keysIn(records)...)
}

// unnamedLineage takes the service that the member has last reached at an address, or its only one. It returns nil
// for a member who knows no service. Among several others, the node must not choose, so the only key is that of none.
func (all *Records) unnamedLineage(address string) []string {
	records := all.at(address)
	switch {
	case len(records) > 0:
		return keysIn(records)
	case len(all.Services) > 1:
		return []string{"none"}
	}
	return keysIn(all.Services)
}

func (all *Records) at(address string) []*Record {
	return slices.DeleteFunc(slices.Clone(all.Services), func(r *Record) bool { return r.Address != address })
}

func keysIn(records []*Record) (keys []string) {
	for _, r := range records {
		for _, k := range r.Keys {
			keys = append(keys, k.Fingerprint)
		}
	}
	return keys
}

// IsCopy reports whether the member has said that the service with a key is a copy.
func (all *Records) IsCopy(key string) bool { return all.candidate(key).Copy }

// IsNoted reports whether the member has said something about the recovery with a key, which Forget has not removed.
func (all *Records) IsNoted(key string) bool { return all.candidate(key).Key != "" }

// Forget removes what the member has said about a recovery.
func (all *Records) Forget(candidate string) {
	all.Candidates = slices.DeleteFunc(all.Candidates, func(c Candidate) bool { return c.Key == candidate })
}

func (all *Records) candidate(key string) Candidate {
	for _, c := range all.Candidates {
		if c.Key == key {
			return c
		}
	}
	return Candidate{}
}

// Of returns the record that has a key, or nil.
func (all *Records) Of(key string) *Record {
	for _, r := range all.Services {
		if r.index(key) >= 0 {
			return r
		}
	}
	return nil
}

func (r *Record) validate() error {
	if r == nil || len(r.Keys) == 0 || r.Root == nil {
		return errors.New("keys or root is missing")
	}
	service, err := trusted.Parse([]byte(r.Certificate))
	if err != nil {
		return fmt.Errorf("certificate: %w", err)
	}
	if service.Fingerprint() != r.lastKey() {
		return errors.New("the last of keys is not the key of certificate")
	}
	errs := []error{r.Root.Verify(receipt.Options{ServiceCert: service.PEM()})}
	for _, c := range r.consortia() {
		errs = append(errs, c.Validate())
	}
	for _, s := range slices.Concat(r.Successions, r.Sets) {
		_, err = s.Encode()
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

func (r *Record) lastKey() string { return r.Keys[len(r.Keys)-1].Fingerprint }

func (r *Record) index(key string) int {
	return slices.IndexFunc(r.Keys, func(k Key) bool { return k.Fingerprint == key })
}

func (r *Record) add(k Key) {
	if r.index(k.Fingerprint) < 0 {
		r.Keys = append(r.Keys, k)
	}
}

// consortia returns all that the record has, oldest first.
func (r *Record) consortia() []*succession.Consortium {
	var all []*succession.Consortium
	for _, k := range r.Keys {
		if k.First != nil {
			all = append(all, k.First)
		}
	}
	if r.Consortium != nil {
		all = append(all, r.Consortium)
	}
	return all
}

// newer returns the consortium with the later floor. Both may be nil.
func newer(a, b *succession.Consortium) *succession.Consortium {
	if a == nil || (b != nil && b.Floor.TxID.SeqNo > a.Floor.TxID.SeqNo) {
		return b
	}
	return a
}

func newest[T any](list []T, n int) []T { return list[max(0, len(list)-n):] }
