package anchors

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"synod/client"
	"synod/internal/base/textfile"
	"synod/internal/crypto/trusted"
	"synod/internal/store/founding"
	"synod/internal/store/wholefile"
)

// FoundingPath is where a node serves its founding statement and the anchor.
const FoundingPath = "/node/founding"

// anchorTimeout bounds the request for an anchor, which follows a member's command.
const anchorTimeout = 2 * time.Second

// FetchFoundings returns a node's founding statement, with those of earlier recoveries. It does not verify them.
func FetchFoundings(ctx context.Context, cl *client.Client) (founding.Answer, error) {
	var answer founding.Answer
	_, err := cl.Get(ctx, FoundingPath+"?earlier=true", &answer)
	return answer, err
}

// File returns the file with the anchor of the service that has a key, or "" if the user
// has no directory for it. Each key has its own file, so no service replaces another's anchor.
func File(getenv func(string) string, key string) string {
	dir := StateDir(getenv)
	if dir == "" {
		return ""
	}
	return filepath.Join(dir, "anchors", key+".json")
}

// StateDir returns the directory in which commands remember services, or "" if the user has none.
func StateDir(getenv func(string) string) string {
	state := cmp.Or(getenv("XDG_STATE_HOME"), getenv("LOCALAPPDATA"))
	if state == "" {
		home := getenv("HOME")
		if _, err := os.Stat(home); err != nil {
			return ""
		}
		state = filepath.Join(home, ".local", "state")
	}
	return filepath.Join(state, "synod")
}

// Read reads an anchor's file.
func Read(file string) (*founding.Anchor, error) {
	text, err := textfile.Read(file)
	if err != nil {
		return nil, fmt.Errorf("read the anchor: %w", err)
	}
	a := &founding.Anchor{}
	if err := textfile.UnmarshalUnique(text, a); err != nil {
		return nil, fmt.Errorf("read the anchor %s: %w: restore the file, or remove it", file, err)
	}
	if a.Version == 0 {
		return nil, fmt.Errorf("%s is not an anchor: it has no version. Member commands save anchors in synod/anchors, below XDG_STATE_HOME or ~/.local/state", file)
	}
	if a.Version != founding.AnchorVersion {
		return nil, fmt.Errorf("the anchor %s has version %d, want %d: use the release that wrote it, or remove it", file, a.Version, founding.AnchorVersion)
	}
	return a, nil
}

// Load returns the anchor of the service that has a key, or nil if there is none.
func Load(getenv func(string) string, key string) (*founding.Anchor, error) {
	file := File(getenv, key)
	if _, err := os.Stat(file); errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return Read(file)
}

// Save saves an anchor, unless the saved one is newer, or is lost by the service. current
// is the statement that the anchor names.
func Save(getenv func(string) string, a *founding.Anchor, current *founding.Statement) error {
	file := File(getenv, a.ServiceKey)
	old, err := Load(getenv, a.ServiceKey)
	switch {
	case err != nil || file == "":
		return err
	case old == nil:
	case old.Statement == a.Statement:
		if a.Committed.SeqNo <= old.Committed.SeqNo {
			return nil
		}
	case current == nil || current.Previous == nil:
		return fmt.Errorf("the service has lost the founding statement that you saw last; to accept that, remove %s", file)
	default: // a resume, which no member checks
		if loss := current.Previous.Lacks(old); loss != nil {
			return fmt.Errorf("the service has resumed, but %w; to accept that, remove %s", loss, file)
		}
	}
	return Replace(getenv, a)
}

// Replace saves an anchor, whatever the saved one says. It is for a member who has accepted a loss.
func Replace(getenv func(string) string, a *founding.Anchor) error {
	file := File(getenv, a.ServiceKey)
	if file == "" {
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		return err
	}
	return wholefile.WriteJSON(file, a)
}

// Refresh saves what the service has committed by now. A service that has no anchor is no error.
func Refresh(ctx context.Context, getenv func(string) string, cl *client.Client) error {
	keys, err := trusted.ParseList(cl.ServiceCertificate())
	if err != nil {
		return err
	}
	key := keys[0].Fingerprint()
	if File(getenv, key) == "" {
		return nil // there is nowhere to save it
	}
	ctx, cancel := context.WithTimeout(ctx, anchorTimeout)
	defer cancel()
	var response founding.Answer
	if _, err := cl.Get(ctx, FoundingPath, &response); err != nil || response.Anchor == nil || response.Anchor.ServiceKey != key {
		return nil //nolint:nilerr // CCF, an earlier release, or a service that is not open
	}
	var current *founding.Statement
	if response.Current != nil {
		current, err = founding.Parse(response.Current.Statement)
	}
	if err == nil {
		response.Anchor.Version = founding.AnchorVersion
		err = Save(getenv, response.Anchor, current)
	}
	return err
}

// NotSaved returns the warning for an error of Save or Refresh.
func NotSaved(err error) string {
	advice := ""
	if _, ok := errors.AsType[*fs.PathError](err); ok {
		advice = ". A recovery needs it to show a cut ledger: set XDG_STATE_HOME to a directory that you can write"
	}
	return fmt.Sprintf("the anchor was not saved: %s%s", err, advice)
}
