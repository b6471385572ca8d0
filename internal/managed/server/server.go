package server

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"syscall"
	"time"

	_ "modernc.org/sqlite" // the store's driver

	"synod/internal/base/hint"
	"synod/internal/managed/armclient"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/release"
	"synod/internal/store/wholefile"
)

// Options describe a managed service.
type Options struct {
	Data      string // directory for all files; made if it does not exist
	Config    Config
	Temporary bool      // use a new directory instead of Data; at the end stop the nodes and remove it
	Version   string    // of this binary, and of its own release of nodes
	Log       io.Writer // receives the log, as text
	// PortalFiles are the files of package portal/dist. Nil: the portal serves only its API.
	PortalFiles fs.FS
	// Networks are networks that the Kubernetes operator manages. Nil: the server manages its own.
	Networks *Networks
}

// Server is a managed service. Check tests whether it can run on this machine.
type Server struct {
	Options
	log      *slog.Logger
	personal bool       // RunPersonal runs it
	reserve  sync.Mutex // guards reserveFile
}

// New checks the options. It writes nothing.
func New(o Options) (*Server, error) {
	o.Config.Listen = cmp.Or(o.Config.Listen, armclient.DefaultListen)
	var err error
	if o.Data, err = filepath.Abs(o.Data); err != nil {
		return nil, err
	}
	level := slog.LevelInfo
	if name := o.Config.LogLevel; name != "" {
		if err := level.UnmarshalText([]byte(name)); err != nil {
			return nil, fmt.Errorf("configuration: logLevel: %w", err)
		}
	}
	return &Server{Options: o, log: slog.New(slog.NewTextHandler(o.Log, &slog.HandlerOptions{Level: level}))}, nil
}

// path returns the path of a file in the data directory.
func (s *Server) path(name ...string) string {
	return filepath.Join(append([]string{s.Data}, name...)...)
}

// lock locks the data directory while the returned file is open. It returns an error if another
// server uses the directory.
func (s *Server) lock() (*os.File, error) {
	if err := wholefile.MkdirAll(s.Data, 0o700); err != nil {
		return nil, fmt.Errorf("data directory: %w", err)
	}
	f, err := os.OpenFile(s.path("server.lock"), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, fmt.Errorf("data directory: %w", err)
	}
	if err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		owner, _ := io.ReadAll(io.LimitReader(f, 20)) //nolint:errcheck // only for the message
		return nil, errors.Join(hint.Add(fmt.Errorf("another server (process %s) runs on %s", bytes.TrimSpace(owner), s.Data), "stop it, or pass another directory with --data"), f.Close())
	}
	s.makeRoom()
	err = errors.Join(f.Truncate(0), func() error { _, err := f.WriteAt([]byte(strconv.Itoa(os.Getpid())+"\n"), 0); return err }())
	return f, err
}

// OpenStore opens the store in the data directory of a server, which may be running.
func OpenStore(ctx context.Context, data string) (*model.Store, error) {
	name := filepath.Join(data, "server.db")
	if _, err := os.Stat(name); err != nil {
		return nil, hint.Add(fmt.Errorf("data directory has no store: %w", err), "pass the server's data directory with --data")
	}
	err := refuseEarlierServer(ctx, data)
	if err != nil {
		return nil, err
	}
	return model.OpenStore(ctx, name, time.Now)
}

// refuseEarlierServer returns an error if a server runs whose tables this release would update. That server
// could not use them any more.
func refuseEarlierServer(ctx context.Context, data string) error {
	isEarlier, err := model.IsEarlierStore(ctx, filepath.Join(data, "server.db"))
	if err != nil || !isEarlier {
		return err
	}
	lock, err := os.Open(filepath.Join(data, "server.lock")) //nolint:gosec // a file in the server's own directory
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("data directory: %w", err)
	}
	defer lock.Close()
	err = syscall.Flock(int(lock.Fd()), syscall.LOCK_SH|syscall.LOCK_NB)
	if errors.Is(err, syscall.EWOULDBLOCK) {
		return hint.Add(fmt.Errorf("a server of an earlier release runs on %s, so nothing was changed", data),
			"use the synod of that release, or upgrade the server first (docs/operate/upgrade.md)")
	}
	return err
}

// OpenReleases opens the releases in the data directory of a server, which may be running.
func OpenReleases(data string) (*release.Store, error) {
	if _, err := os.Stat(data); err != nil {
		return nil, hint.Add(fmt.Errorf("data directory: %w", err), "pass the server's data directory with --data")
	}
	return release.Open(filepath.Join(data, "releases"))
}
