package client

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"synod/internal/base/textfile"
	"synod/internal/store/wholefile"
	"synod/internal/trust"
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
	// Members says which members and keepers have replaced those of a trust file, or is "". It is opaque, and
	// counts only with a Root. In JSON, it follows the certificate.
	Members string `json:"-"`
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
	s.ServiceCertificate += s.Members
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
	s.ServiceCertificate, s.Members = trust.CutMembers(s.ServiceCertificate)
	return nil
}

// State returns a copy of what the client has verified so far.
func (s *Service) State() State { return s.known.Load().state() }

func (k *knowledge) state() State {
	return State{
		ServiceCertificate: string(k.id.pem), Previous: slices.Clone(k.id.previous),
		Hardware: k.id.hardware, Root: cloneRoot(k.root), Members: k.id.members,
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
	// Whoever accepts a loss drops the root. The members are of that history, so they go with it.
	if err == nil && state.Root != nil {
		id.members = state.Members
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
	needed := s.known.Load()
	s.saving.Lock()
	defer s.saving.Unlock()
	if s.saved != nil && s.saved.id == needed.id && s.saved.size() >= needed.size() {
		return nil
	}
	now := s.known.Load()
	text, err := json.Marshal(now.state())
	if err == nil {
		err = wholefile.Write(s.o.stateFile, append(text, '\n'), 0o600)
	}
	if err != nil {
		return fmt.Errorf("save the state in %s: %w", s.o.stateFile, err)
	}
	s.saved = now
	return nil
}
