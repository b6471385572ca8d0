package changes

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"synod/internal/base/sha256hex"
	"synod/internal/consortium/majority"
	"synod/internal/store/wholefile"
)

const filePrefix = "votes-"

// Mark names the majority.State that belongs to an anchor, and is stored with that. The state has a file of its
// own, because it has the whole application, and changes seldom.
type Mark struct {
	Digest  string `json:"digest"` // of the file
	HasRows bool   `json:"has_rows,omitempty"`

	unsaved []byte
}

func markOf(s *majority.State) Mark {
	text, _ := json.Marshal(s) // it has only texts, numbers and bytes
	return Mark{Digest: sha256hex.Sum(text), HasRows: s.Rows != nil, unsaved: text}
}

func (m Mark) name() string { return filePrefix + m.Digest + ".json" }

func (m Mark) load(dir string) (*majority.State, error) {
	s := &majority.State{}
	if m.Digest == "" {
		return s, nil
	}
	file, text := filepath.Join(dir, m.name()), m.unsaved
	if text == nil {
		text, _ = os.ReadFile(file) //nolint:gosec // the member's own file. The digest shows a failure
	}
	if sha256hex.Sum(text) != m.Digest {
		return s, fmt.Errorf("%s is missing or damaged", file)
	}
	return s, json.Unmarshal(text, s)
}

// Supported is an open proposal for which the member has voted.
type Supported struct {
	ID   string
	Text []byte
}

// Supported returns these proposals.
func (m Mark) Supported(dir string) ([]Supported, error) {
	s, err := m.load(dir)
	if err != nil {
		return nil, err
	}
	var all []Supported
	for _, id := range slices.Sorted(maps.Keys(s.Open)) {
		if s.Open[id].Supported {
			all = append(all, Supported{id, s.Open[id].Text})
		}
	}
	return all, nil
}

// takenFrom returns the mark with its state from a directory, so that it can be loaded and saved in another.
func (m Mark) takenFrom(dir string) Mark {
	m.unsaved, _ = os.ReadFile(filepath.Join(dir, m.name())) //nolint:gosec // the member's own file. load reports a failure
	return m
}

// Save writes a new state, then calls store, which writes the mark, and then removes the earlier state.
func (m Mark) Save(dir string, store func() error) error {
	if m.unsaved == nil {
		return store()
	}
	err := wholefile.Write(filepath.Join(dir, m.name()), m.unsaved, 0o600)
	if err == nil {
		err = store()
	}
	if err != nil {
		return err
	}
	entries, _ := os.ReadDir(dir) // an earlier state only takes room, and the next call removes it
	for _, entry := range entries {
		if strings.HasPrefix(entry.Name(), filePrefix) && entry.Name() != m.name() {
			_ = os.Remove(filepath.Join(dir, entry.Name()))
		}
	}
	return nil
}
