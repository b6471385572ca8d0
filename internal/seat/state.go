package seat

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"path/filepath"
	"slices"
	"time"

	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/base/sha256hex"
	"synod/internal/base/textfile"
	"synod/internal/member/records"
	"synod/internal/member/seats"
	"synod/internal/store/wholefile"
	"synod/internal/trust/evidence"
)

// Names in Config.Dir.
const (
	stateFile  = "seat.json"
	trustFile  = "trust.json"
	lockFile   = "lock"
	nodesDir   = "nodes"
	asideDir   = "aside"
	restoreDir = "restore"
)

const stateVersion = 1

// state is what a host needs to know while no service responds.
type state struct {
	Version int `json:"version"`
	// Given is the SHA-256 of the last trust file that came from outside. The host renews its own copy.
	Given string `json:"given_trust_file,omitempty"`
	// Service is the fingerprint of the newest key that members have signed, and Replaced has those before it.
	Service  string   `json:"service_key,omitempty"`
	Replaced []string `json:"replaced_keys,omitempty"`
	// Commit is the newest of Service that the host's own node or the trust file has shown.
	Commit seenCommit `json:"commit,omitzero"`

	Seat  string       `json:"seat,omitempty"`
	Seats []seats.Seat `json:"seats,omitempty"`
	// Voted says that the last node which has voted in this seat had its files here.
	Voted bool `json:"voted,omitempty"`
	// Allowed has the binaries that may join as virtual nodes.
	Allowed []string `json:"allowed_code,omitempty"`
	// NodeDays and ServiceDays are the longest validities of certificates that members allow.
	NodeDays    uint64 `json:"node_certificate_days,omitempty"`
	ServiceDays uint64 `json:"service_certificate_days,omitempty"`

	saved   []byte
	renewed time.Time // when this process last tried to renew the trust file
}

// hasTrusted reports whether a key is the service's, or was before a recovery.
func (s *state) hasTrusted(key string) bool {
	return key == s.Service || slices.Contains(s.Replaced, key)
}

// load reads the host's files, and a trust file that has changed since the last start.
func (h *host) load() error {
	path := filepath.Join(h.Dir, stateFile)
	text, err := readOwn(path)
	if errors.Is(err, fs.ErrNotExist) {
		h.state.Version = stateVersion
		return h.adoptTrustFile()
	}
	if err == nil {
		err = textfile.UnmarshalUnique(text, &h.state)
	}
	if err != nil {
		return fmt.Errorf("%s: %w: remove this file, and the host learns its content again from the service", path, err)
	}
	if h.state.Version != stateVersion {
		return fmt.Errorf("%s has version %d, want %d: use the release that wrote it", path, h.state.Version, stateVersion)
	}
	if h.state.Service == "" {
		return h.adoptTrustFile()
	}
	text, err = readOwn(filepath.Join(h.Dir, trustFile))
	if err == nil {
		h.trust, err = ParseTrustFile(text)
	}
	if err != nil {
		return fmt.Errorf("the host's copy of the trust file: %w: remove %s, and the host begins again with the given one", err, path)
	}
	return h.adoptTrustFile()
}

// ParseTrustFile refuses a file with which no host can keep a seat.
func ParseTrustFile(text []byte) (*evidence.Policy, error) {
	policy, err := evidence.ParsePolicy(text)
	if err != nil {
		return nil, hint.Add(err, "pass the file that synod seat found or synod trust write has written")
	}
	if policy.Consortium == nil {
		return nil, errors.New("it names no members, so it could follow no recovery: write a trust file with synod trust write")
	}
	return policy, nil
}

// adoptTrustFile replaces the host's copy by the given file, if that exists and is new. So people can move a host to
// a service that was restored from a backup. A file with a key that the host has seen replaced is merely old.
func (h *host) adoptTrustFile() error {
	text, err := h.TrustFile()
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("read the trust file: %w", err)
	}
	digest := sha256hex.Sum(text)
	if digest == h.state.Given {
		return nil
	}
	policy, err := ParseTrustFile(text)
	if err != nil {
		return fmt.Errorf("the trust file: %w", err)
	}
	service, err := policy.Consortium.Service()
	if err != nil {
		return fmt.Errorf("the trust file: %w", err)
	}
	key := service.Fingerprint()
	h.state.Given = digest
	if slices.Contains(h.state.Replaced, key) {
		return h.save()
	}
	if key != h.state.Service {
		h.state.Service, h.state.Commit = key, seenCommit{}
	}
	return h.saveTrust(policy)
}

func (h *host) saveTrust(policy *evidence.Policy) error {
	text, err := policy.Encode()
	if err != nil {
		return err
	}
	err = wholefile.Write(filepath.Join(h.Dir, trustFile), text, 0o600)
	if err != nil {
		return err
	}
	h.trust = policy
	return h.save()
}

// save writes the state if it has changed.
func (h *host) save() error {
	text, err := json.MarshalIndent(h.state, "", "  ")
	if err != nil || bytes.Equal(text, h.state.saved) {
		return err
	}
	err = wholefile.Write(filepath.Join(h.Dir, stateFile), append(text, '\n'), 0o600)
	if err == nil {
		h.state.saved = text
	}
	return err
}

// renewEvery is the time between two renewals of the trust file. Former members keep their authority over an old one.
const renewEvery = 24 * time.Hour

// renewTrust moves the host's copy of the trust file on to the present key and members. A failure does no harm
// as long as the old copy leads to the key.
func (h *host) renewTrust(ctx context.Context, cl *client.Client) {
	if time.Since(h.state.renewed) < renewEvery {
		return
	}
	h.state.renewed = time.Now()
	ctx, cancel := untilSilent(ctx, stepTimeout)
	defer cancel()
	file, err := records.TrustFile(ctx, cl, h.trust)
	if err == nil {
		err = h.saveTrust(file.Policy)
	}
	if err != nil {
		h.say(ctx, slog.LevelWarn, "the host's copy of the trust file is not renewed (see synod trust status): "+err.Error())
	}
}
