package client

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"synod/internal/base/textfile"
	"synod/receipt"
)

// stateVersion is the version of a State's JSON.
const stateVersion = 1

// State is what a client remembers of a service. It has no secrets. The clients in all languages
// share its JSON. Beside a pin or a policy, it can only make a client refuse more.
type State struct {
	ServiceCertificate string              `json:"service_certificate"` // PEM
	Previous           []string            `json:"previous"`            // fingerprints of earlier identities
	Hardware           bool                `json:"hardware"`            // if set, virtual evidence is refused
	Root               *receipt.SignedRoot `json:"root,omitempty"`      // the newest; signed by the certificate's key
}

type stateFields State // without its methods

type stateJSON struct {
	Version int `json:"version"`
	stateFields
}

// MarshalJSON writes the state with its version.
func (s State) MarshalJSON() ([]byte, error) {
	if s.Previous == nil {
		s.Previous = []string{}
	}
	return json.Marshal(stateJSON{stateVersion, stateFields(s)})
}

// UnmarshalJSON reads a state. It verifies no signature; Connect does.
func (s *State) UnmarshalJSON(b []byte) error {
	if bytes.HasPrefix(bytes.TrimSpace(b), []byte("[")) {
		return errors.New("it begins a JSON array, and a state is one object")
	}
	var in stateJSON
	if err := textfile.UnmarshalUnique(b, &in); err != nil {
		return err
	}
	if in.Version != stateVersion {
		return fmt.Errorf("version %d, but this release reads version %d", in.Version, stateVersion)
	}
	*s = State(in.stateFields)
	return nil
}

// State returns a copy of what the client has verified so far.
func (s *Service) State() State { return s.known.Load().state() }

func (k *knowledge) state() State {
	return State{
		ServiceCertificate: string(k.id.pem), Previous: slices.Clone(k.id.previous),
		Hardware: k.id.hardware, Root: cloneRoot(k.root),
	}
}

func cloneRoot(r *receipt.SignedRoot) *receipt.SignedRoot {
	if r == nil {
		return nil
	}
	return &receipt.SignedRoot{TxID: r.TxID, Root: r.Root, Signature: bytes.Clone(r.Signature)}
}

// restore begins with the state that the options name, if there is one. The trust check compares it
// with the pin, before anything is sent.
func (s *Service) restore() error {
	state, name := s.o.state, "the state"
	if s.o.stateFile != "" {
		var err error
		state, err = ReadState(s.o.stateFile)
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		name = "the state in " + s.o.stateFile
		if err != nil {
			return damaged(name, err)
		}
	}
	if state == nil {
		return nil
	}
	id, err := s.newIdentity([]byte(state.ServiceCertificate), state.Previous, state.Hardware)
	if err == nil && state.Root != nil {
		err = id.verify(state.Root)
	}
	if err != nil {
		return damaged(name, err)
	}
	s.known.Store(&knowledge{id, cloneRoot(state.Root)})
	return nil
}

// ReadState reads a state file, for WithState. It verifies no signature; Connect does. If the file is
// missing or cannot be read, the error is an *fs.PathError.
func ReadState(name string) (*State, error) {
	content, err := textfile.ReadBytes(name, fileMax)
	if err != nil {
		return nil, err
	}
	text, err := textfile.Decode(content)
	if err != nil {
		return nil, err
	}
	state := &State{}
	err = state.UnmarshalJSON(text)
	if err != nil {
		return nil, err
	}
	if state.Root == nil {
		return nil, errors.New("it has no root")
	}
	return state, nil
}

func damaged(name string, err error) error {
	return &IdentityError{Reason: ReasonState, Message: fmt.Sprintf(
		"%s cannot be used: %s. Restore it from a copy: without it, a rollback goes unnoticed", name, err)}
}

// save brings the state file up to date. Concurrent calls share one write.
func (s *Service) save() error {
	if s.o.stateFile == "" {
		return nil
	}
	s.saving.Lock()
	defer s.saving.Unlock()
	now := s.known.Load()
	if now == s.saved {
		return nil
	}
	text, err := json.Marshal(now.state())
	if err == nil {
		// A write must not wait for the disk, so only a new identity is synced.
		err = replaceFile(s.o.stateFile, append(text, '\n'), s.saved == nil || s.saved.id != now.id)
	}
	if err != nil {
		return fmt.Errorf("save the state in %s: %w", s.o.stateFile, err)
	}
	s.saved = now
	return nil
}

// replaceFile writes a file so that readers see either its old or its new content.
func replaceFile(name string, content []byte, sync bool) error {
	f, err := os.CreateTemp(filepath.Dir(name), filepath.Base(name)+".*.tmp")
	if err != nil {
		return err
	}
	if _, err = f.Write(content); err == nil && sync {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err == nil {
		err = os.Rename(f.Name(), name)
	}
	if err != nil {
		return errors.Join(err, os.Remove(f.Name()))
	}
	return nil
}
