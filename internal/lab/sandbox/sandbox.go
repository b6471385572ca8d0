package sandbox

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"synod/internal/base/hint"
	"synod/internal/crypto/identity"
	"synod/internal/script/sourcemap"
	"synod/internal/script/unittest"
	"synod/internal/store/wholefile"
)

// openWait bounds how long a sandbox may take to open.
const openWait = 30 * time.Second

// recoverWait bounds how long a sandbox may take to recover.
const recoverWait = time.Hour

// Options has the settings of a sandbox.
type Options struct {
	App      string // directory with app.json, a bundle.json, or the binary of a native application; "" for no application
	Dir      string // for all files, new or empty; "" for a temporary directory, which Run removes at the end
	Members  int    // at least 1
	Nodes    int    // at least 1; all but the first are processes of their own
	Readers  int    // additional nodes that never vote
	Users    int
	HTTP2    bool   // serve HTTP/2 instead of HTTP/1.1
	LogLevel string // log level of the nodes; see package logfmt
	Version  string // version that the first node reports
	Watch    bool   // deploy each saved change of App, which must be a directory
	NoJobs   bool   // do not call the application's jobs
	// Addresses has host:port to listen on for the first nodes, at least one. Port 0 selects a free
	// port. A published address may follow after a comma.
	Addresses []string
	// Workspace replaces Dir by the directories of CCF's sandbox: this path with "_common" for the
	// keys, and with "_0", "_1" and so on for the nodes. Those of an earlier run are removed.
	Workspace string
	// Recover is the sandbox to recover, or nil for a new service. It needs Workspace.
	Recover  *Recovery
	Roles    Roles
	Curve    identity.Curve // of members and users; "" for P-384
	Settings Settings
	// Constitution is the text of the constitution.
	Constitution string
	// Issuers has the arguments for the action set_jwt_issuer, one for each token issuer.
	Issuers []map[string]any
	// LedgerType, wire.Private or wire.Public, makes the service a ledger. App is then synod-ledger.
	// The first member and the first user are administrators, and the ledger accepts the tokens of Issuers.
	LedgerType string
	// Messages receives warnings, the output of the application's scripts, and reports of
	// deployments.
	Messages io.Writer
}

// sandbox is one run.
type sandbox struct {
	Options
	inputs []string // files that the application imports
	dir    string   // absolute
	native bool     // App is a binary
	// keptCurve is the curve of the service that is recovered, or "".
	keptCurve identity.Curve
	// mapper maps lines of the application that was built last to its sources; nil for a
	// bundle.json.
	mapper   atomic.Pointer[sourcemap.Mapper]
	warnings unittest.Warnings
}

// Run starts a service, opens it, calls opened, and serves until ctx ends. It changes the
// working directory of the process.
func Run(ctx context.Context, o Options, opened func(*Info) error) error {
	s := &sandbox{Options: o}
	if err := s.makePaths(ctx); err != nil {
		return err
	}
	if s.Recover != nil {
		return s.runRecovered(ctx, opened)
	}
	return errors.Join(s.run(ctx, opened), s.remove())
}

// makePaths makes the application's path absolute, since the node changes
// into the sandbox's directory, and makes that.
func (s *sandbox) makePaths(ctx context.Context) error {
	if s.App != "" {
		abs, err := filepath.Abs(s.App)
		if err != nil {
			return fmt.Errorf("find application: %w", err)
		}
		s.App, s.native = abs, isBinary(abs)
	}
	if s.LedgerType != "" {
		if err := s.prepareLedger(); err != nil {
			return err
		}
	}
	if s.Workspace != "" {
		return s.makeWorkspace(ctx)
	}
	return s.makeDir()
}

// makeDir finds or makes the sandbox's directory.
func (s *sandbox) makeDir() error {
	if s.Dir == "" {
		made, err := os.MkdirTemp("", "synod-sandbox-")
		if err != nil {
			return fmt.Errorf("make directory: %w", err)
		}
		s.dir = made
		return nil
	}
	abs, err := filepath.Abs(s.Dir)
	if err != nil {
		return fmt.Errorf("find directory: %w", err)
	}
	if err := wholefile.MkdirAll(abs, 0o755); err != nil {
		return fmt.Errorf("make directory: %w", err)
	}
	entries, err := os.ReadDir(abs)
	if err != nil {
		return fmt.Errorf("read directory: %w", err)
	}
	if len(entries) > 0 {
		return hint.Add(fmt.Errorf("directory is not empty: %s", s.Dir), "each sandbox is a new service: name a new directory, or omit --dir")
	}
	s.dir = abs
	return nil
}

func (s *sandbox) remove() error {
	if s.Dir != "" || s.Workspace != "" {
		return nil
	}
	s.removeRecords()
	// The node's working directory was in there.
	if err := os.Chdir(os.TempDir()); err != nil {
		return fmt.Errorf("leave directory: %w", err)
	}
	if err := os.RemoveAll(s.dir); err != nil {
		return fmt.Errorf("remove directory: %w", err)
	}
	return nil
}

// run opens the service, calls opened and keeps the service until ctx ends.
func (s *sandbox) run(ctx context.Context, opened func(*Info) error) error {
	began := time.Now()
	bundleJSON, err := s.prepare(ctx)
	if err != nil {
		return err
	}
	first, err := s.start()
	if err != nil {
		return err
	}
	running := &service{s: s, first: first}
	wait := openWait
	if s.Recover != nil {
		wait = recoverWait
	}
	opening, cancel := context.WithTimeout(ctx, wait)
	err = running.open(opening, bundleJSON)
	cancel()
	switch {
	case ctx.Err() != nil:
		return running.stop(nil)
	case err != nil:
		return running.stop(running.explain(err))
	}
	info, err := s.info(running, bundleJSON, time.Since(began))
	if err == nil {
		err = opened(info)
	}
	if err != nil {
		return running.stop(err)
	}
	return running.stop(s.wait(ctx, running, bundleJSON))
}

// wait returns when ctx ends, or with an error when the node ends by itself.
// Meanwhile it calls jobs, and follows the application's sources, if that was asked for.
func (s *sandbox) wait(ctx context.Context, r *service, deployed []byte) error {
	stopJobs, err := r.startJobs(ctx)
	if err != nil {
		return err
	}
	defer stopJobs()
	if s.Watch {
		w, err := s.newWatcher(r, deployed)
		if err != nil {
			return err
		}
		return errors.Join(w.run(ctx, r), w.files.Close())
	}
	select {
	case <-ctx.Done():
		return nil
	case <-r.first.Done():
		return r.explain(r.first.Err())
	}
}

// explain shows the end of the node's log with an error, since a temporary
// directory is gone in a moment.
func (r *service) explain(err error) error {
	const shown = 2048 // bytes
	fmt.Fprintf(r.s.Messages, "last lines of the node's log:\n%s\n", r.first.LogTail(shown))
	return err
}

func (s *sandbox) path(name string) string { return filepath.Join(s.dir, name) }
