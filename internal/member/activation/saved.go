package activation

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"synod"
	"synod/internal/base/sha256hex"
	"synod/internal/base/textfile"
	"synod/internal/crypto/trusted"
	"synod/internal/member/state"
	"synod/internal/store/wholefile"
)

// The files in the directory of a saved charter, and the version of the second one's format.
const (
	charterFile  = "charter.json"
	networkFile  = "network.json"
	savedVersion = 1
)

// ErrNoDirectory is the error for a user without a directory in which commands remember services.
var ErrNoDirectory = errors.New("there is no directory to keep it in: set XDG_STATE_HOME")

// Store has the charters of the networks that this user has created.
type Store struct{ dir string }

// NewStore returns the user's store.
func NewStore(dir state.Dir) Store { return Store{dir.Path("charters")} }

// Saved is a charter with what its founder has since learnt about the network.
type Saved struct {
	Version int `json:"version"`
	// Network names the network by the founder's input, such as the address of the request.
	Network string    `json:"network"`
	Created time.Time `json:"created"`
	// Addresses and ServiceKeys are all that the server has reported for it, until a member has activated.
	// From then on, there is only the key of that service.
	Addresses   []string `json:"addresses,omitempty"`
	ServiceKeys []string `json:"service_keys,omitempty"`
	// OtherKeys are those that the server has reported for other networks at one of these addresses.
	OtherKeys []string `json:"other_keys,omitempty"`
	// Activated has the members who have passed the check.
	Activated []synod.MemberID `json:"activated,omitempty"`
	// Refused says that the request has failed. A network of this name may be somebody else's, so Note ignores it.
	Refused bool `json:"refused,omitempty"`

	Charter []byte `json:"-"`
	dir     string
}

// File returns the path of the charter.
func (s *Saved) File() string { return filepath.Join(s.dir, charterFile) }

func (s Store) dirOf(network string) string {
	return filepath.Join(s.dir, sha256hex.Sum([]byte(strings.ToLower(network)))[:16])
}

// Load returns the charter of a network, or nil.
func (s Store) Load(network string) (*Saved, error) {
	if s.dir == "" {
		return nil, nil
	}
	return load(s.dirOf(network))
}

func load(dir string) (*Saved, error) {
	file := filepath.Join(dir, networkFile)
	text, err := textfile.Read(file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	saved := &Saved{dir: dir}
	if err := textfile.UnmarshalUnique(text, saved); err != nil {
		return nil, textfile.Named(file, err)
	}
	if saved.Version != savedVersion {
		return nil, fmt.Errorf("%s has version %d, want %d: use the release that wrote it", file, saved.Version, savedVersion)
	}
	saved.Charter, err = textfile.Read(saved.File())
	if err != nil {
		return nil, err
	}
	return saved, nil
}

// Save keeps the charter of a network whose creation was requested. address and certificate are the server's
// response, and may be empty. A repeated request founds nothing, so the same service keeps its first charter.
func (s Store) Save(network string, charter []byte, address, certificate string) (*Saved, error) {
	if s.dir == "" {
		return nil, ErrNoDirectory
	}
	old, _ := s.Load(network) // a damaged one is replaced
	if old != nil && slices.Contains(old.ServiceKeys, keyOf(certificate)) {
		return old, nil
	}
	saved := &Saved{Version: savedVersion, Network: network, Created: time.Now(), Charter: charter, dir: s.dirOf(network)}
	saved.add(address, certificate)
	if err := wholefile.MkdirAll(saved.dir, 0o700); err != nil {
		return nil, err
	}
	// In this order, a crash cannot leave the new charter with the members who passed the old one.
	if err := saved.Write(); err != nil {
		return nil, err
	}
	return saved, wholefile.Write(saved.File(), charter, 0o644)
}

// Remove forgets the charter of a network that its founder has deleted.
func (s Store) Remove(network string) error {
	if s.dir == "" {
		return nil
	}
	return os.RemoveAll(s.dirOf(network))
}

// Write stores the changed fields.
func (s *Saved) Write() error { return wholefile.WriteJSON(filepath.Join(s.dir, networkFile), s) }

// Restore stores a loaded charter again, after Save may have replaced it. The members who have passed it come last, as in Save.
func (s *Saved) Restore() error {
	err := wholefile.Write(s.File(), s.Charter, 0o644)
	if err != nil {
		return err
	}
	return s.Write()
}

// IsOfAnotherKey reports whether a founder has activated in the network, and its service then had another key than certificate.
func (s *Saved) IsOfAnotherKey(certificate string) bool {
	return len(s.Activated) > 0 && !slices.Contains(s.ServiceKeys, keyOf(certificate))
}

// Recovered records the service's key after a recovery. The caller must have verified that members have signed that key.
func (s *Saved) Recovered(certificate string) error {
	s.add("", certificate)
	return s.Write()
}

func (s *Saved) add(address, certificate string) (changed bool) {
	before := len(s.Addresses) + len(s.ServiceKeys)
	s.Addresses = with(s.Addresses, plainAddress(address))
	s.ServiceKeys = with(s.ServiceKeys, keyOf(certificate))
	return len(s.Addresses)+len(s.ServiceKeys) > before
}

func with[T ~string](list []T, value T) []T {
	if value == "" || slices.Contains(list, value) {
		return list
	}
	return append(list, value)
}

// keyOf returns the fingerprint of a service's certificate, or "".
func keyOf(certificate string) string {
	service, err := trusted.Parse([]byte(certificate))
	if err != nil {
		return ""
	}
	return service.Fingerprint()
}

func plainAddress(address string) string {
	address = strings.TrimPrefix(strings.ToLower(address), "https://")
	return strings.TrimSuffix(strings.TrimRight(address, "/"), ":443")
}
