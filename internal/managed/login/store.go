package login

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"synod/internal/base/hint"
	"synod/internal/base/sha256hex"
	"synod/internal/managed/armclient"
	"synod/internal/member/state"
	"synod/internal/store/wholefile"
)

// Store has a user's sessions: for each server one file, which only that user can read.
type Store struct{ dir string }

// Open returns the store beside a user's state directory. People back that directory up and copy it to other
// machines, so it must have no secret.
func Open(d state.Dir) Store {
	if d == "" {
		return Store{}
	}
	return Store{string(d) + "-logins"}
}

// CheckWritable returns an error if a session could not be saved. People should learn that before they sign in.
func (st Store) CheckWritable() error {
	if st.dir == "" {
		return hint.Add(errors.New("there is no directory in which to keep the sign-in"), "set HOME to a directory that exists, or XDG_STATE_HOME to an absolute path")
	}
	return wholefile.MkdirAll(st.dir, 0o700)
}

func (st Store) file(server string) string {
	return filepath.Join(st.dir, sha256hex.Sum([]byte(armclient.Origin(server)))+".json")
}

func (st Store) lock(ctx context.Context, server string) (*os.File, error) {
	return state.Lock(ctx, st.file(server)+".lock")
}

// ErrNone means that the user has not signed in for a server.
var ErrNone = errors.New("you are not signed in")

// Read returns the session for exactly this server's host and port, or ErrNone.
func (st Store) Read(server string) (*Session, error) {
	if st.dir == "" {
		return nil, ErrNone
	}
	file := st.file(server)
	text, err := os.ReadFile(file) //nolint:gosec // in the user's own directory
	if errors.Is(err, fs.ErrNotExist) {
		return nil, ErrNone
	}
	if err != nil {
		return nil, err
	}
	s := &Session{}
	err = json.Unmarshal(text, s)
	if err != nil || s.Server != armclient.Origin(server) || s.IDToken == "" {
		return nil, hint.Add(fmt.Errorf("%s is damaged, or is no sign-in for %s", file, server), "sign in again with: synod login")
	}
	return s, nil
}

// Sharing returns the other servers whose sessions have the same issuer and client. Each of them accepts the tokens of the others.
func (st Store) Sharing(server, issuer, clientID string) (others []string) {
	entries, _ := os.ReadDir(st.dir) //nolint:errcheck // no directory has no sessions
	for _, entry := range entries {
		if !strings.HasSuffix(entry.Name(), ".json") {
			continue
		}
		text, _ := os.ReadFile(filepath.Join(st.dir, entry.Name())) //nolint:errcheck,gosec // no text is no session
		var s Session
		err := json.Unmarshal(text, &s)
		if err == nil && s.Server != armclient.Origin(server) && s.Issuer == issuer && s.ClientID == clientID {
			others = append(others, s.Server)
		}
	}
	return others
}

// Save replaces the session for a server.
func (st Store) Save(ctx context.Context, s *Session) error {
	err := st.CheckWritable()
	if err != nil {
		return err
	}
	held, err := st.lock(ctx, s.Server)
	if err != nil {
		return err
	}
	defer held.Close()
	return wholefile.WriteJSON(st.file(s.Server), s)
}

// Remove deletes the session for a server and returns it, or ErrNone. For a damaged file, the session is empty.
func (st Store) Remove(ctx context.Context, server string) (*Session, error) {
	_, err := st.Read(server)
	if errors.Is(err, ErrNone) {
		return nil, err
	}
	held, err := st.lock(ctx, server) // a renewal in another command would write the file again
	if err != nil {
		return nil, err
	}
	defer held.Close()
	s, err := st.Read(server)
	if errors.Is(err, ErrNone) {
		return nil, err
	}
	if err != nil {
		s = &Session{}
	}
	return s, wholefile.Remove(st.file(server))
}

// Token returns an ID token for a server, and first renews it if that is due. A command calls it for each
// request, because it may run longer than a token lasts, and because the user may have signed out meanwhile.
// refused is a token that the server has just refused, or "". The server's clock decides, so that token is due too.
func (st Store) Token(ctx context.Context, server, refused string) (string, error) {
	s, err := st.Read(server)
	if err == nil && s.isDue(refused) {
		s, err = st.renew(ctx, server, refused)
	}
	if errors.Is(err, ErrNone) {
		return "", hint.Add(err, "sign in with: synod login")
	}
	if err != nil {
		return "", err
	}
	return s.IDToken, nil
}

func (s *Session) isDue(refused string) bool {
	return s.IDToken == refused || !time.Now().Before(s.RenewAt)
}

// renew lets one command at a time renew a session. Many issuers accept a refresh token only once, and
// end the session if they see it again.
func (st Store) renew(ctx context.Context, server, refused string) (*Session, error) {
	held, err := st.lock(ctx, server)
	if err != nil {
		return nil, err
	}
	defer held.Close()
	s, err := st.Read(server)
	if err != nil || !s.isDue(refused) {
		return s, err
	}
	// If the command were interrupted now, the only valid refresh token would be lost.
	failed := s.renew(context.WithoutCancel(ctx))
	left := time.Until(s.Expires)
	mayGoOn := left > 0 && s.IDToken != refused && !errors.As(failed, new(*RefusedError))
	if failed != nil && mayGoOn { // so that not each request waits for the issuer
		s.RenewAt = time.Now().Add(left / 2)
	}
	err = wholefile.WriteJSON(st.file(server), s)
	if err != nil {
		return nil, fmt.Errorf("save the renewed sign-in: %w", err)
	}
	if failed != nil && !mayGoOn {
		return nil, fmt.Errorf("cannot renew your sign-in for %s: %w", s.Server, failed)
	}
	return s, nil
}
