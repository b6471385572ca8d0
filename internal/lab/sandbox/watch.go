package sandbox

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/fsnotify/fsnotify"

	"synod/internal/lab/launcher"
)

const (
	// watchQuiet is how long the sources must be left alone before they are
	// built: an editor writes a file in several steps, a checkout many files.
	watchQuiet = 15 * time.Millisecond
	// deployWait bounds one deployment.
	deployWait = 30 * time.Second
)

// watcher redeploys a sandbox's application when its sources change.
type watcher struct {
	s       *sandbox
	root    string // absolute path of the application
	files   *fsnotify.Watcher
	members *launcher.Consortium
	bundle  []byte // what is deployed
	failed  bool   // the last change is not served, and its author was told so
}

// newWatcher starts to look at the sources; changes made from now on count.
func (s *sandbox) newWatcher(r *service, deployed []byte) (*watcher, error) {
	files, err := fsnotify.NewWatcher()
	if err != nil {
		return nil, fmt.Errorf("watch sources: %w", err)
	}
	w := &watcher{s: s, files: files, members: r.members, bundle: deployed}
	if w.root, err = filepath.Abs(s.App); err == nil {
		err = files.Add(w.root)
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("watch sources: %w", err), files.Close())
	}
	if err := w.add(filepath.Join(w.root, "src")); err != nil {
		return nil, errors.Join(err, files.Close())
	}
	return w, nil
}

// add watches a directory and those below it: the operating system reports only
// what happens directly in one.
func (w *watcher) add(dir string) error {
	err := filepath.WalkDir(dir, func(name string, d fs.DirEntry, err error) error {
		if errors.Is(err, fs.ErrNotExist) {
			return nil // gone meanwhile
		}
		if err != nil || !d.IsDir() {
			return err
		}
		if d.Name() == "node_modules" || name != dir && strings.HasPrefix(d.Name(), ".") {
			return fs.SkipDir
		}
		return w.files.Add(name)
	})
	if err != nil {
		return fmt.Errorf("watch sources: %w", err)
	}
	return nil
}

// build builds the sources, and watches the directories of all imported files. These can be
// outside src. After a new directory it builds again: a file there may have changed unseen.
func (w *watcher) build(ctx context.Context) ([]byte, error) {
	for {
		text, err := w.s.build(ctx)
		if w.files == nil {
			return text, err
		}
		before := len(w.files.WatchList())
		for _, file := range w.s.inputs {
			// A directory that does not exist yet appears in one above it.
			dir := filepath.Dir(file)
			for errors.Is(w.files.Add(dir), fs.ErrNotExist) && dir != filepath.Dir(dir) {
				dir = filepath.Dir(dir)
			}
		}
		if len(w.files.WatchList()) <= before {
			return text, err
		}
	}
}

// imported reports whether name is an imported file, or a directory above one. An import need
// not have the file's extension.
func (w *watcher) imported(name string) bool {
	return slices.ContainsFunc(w.s.inputs, func(file string) bool {
		return file == name || file == strings.TrimSuffix(name, filepath.Ext(name)) || strings.HasPrefix(file, name+string(filepath.Separator))
	})
}

// concerns says whether an event can change the bundle. New directories are
// watched from here on.
func (w *watcher) concerns(e fsnotify.Event) bool {
	if e.Op == fsnotify.Chmod {
		return false
	}
	if filepath.Dir(e.Name) == w.root {
		name := filepath.Base(e.Name)
		if name == "src" && e.Has(fsnotify.Create) {
			w.warn(w.add(e.Name))
		}
		return slices.Contains([]string{"app.json", "package.json", "tsconfig.json", "src"}, name) || w.imported(e.Name)
	}
	if !strings.HasPrefix(e.Name, filepath.Join(w.root, "src")+string(filepath.Separator)) {
		return w.imported(e.Name)
	}
	if info, err := os.Lstat(e.Name); err == nil && info.IsDir() && e.Has(fsnotify.Create) {
		w.warn(w.add(e.Name))
	}
	return true
}

func (w *watcher) warn(err error) {
	if err != nil {
		fmt.Fprintf(w.s.Messages, "warning: %s\n", err)
	}
}

// run redeploys until ctx ends or the node does.
func (w *watcher) run(ctx context.Context, r *service) error {
	// What changed while the service opened counts too.
	saved := time.Now() // of the first change since the last build
	quiet := time.NewTimer(watchQuiet)
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-r.first.Done():
			return r.explain(r.first.Err())
		case e := <-w.files.Events:
			if !w.concerns(e) {
				continue
			}
			if saved.IsZero() {
				saved = time.Now()
			}
			quiet.Reset(watchQuiet)
		case err := <-w.files.Errors:
			// The queue of events overflowed: something changed.
			w.warn(err)
			quiet.Reset(watchQuiet)
		case <-quiet.C:
			err := w.redeploy(ctx, saved)
			if w.failed = err != nil; w.failed && ctx.Err() == nil {
				fmt.Fprintf(w.s.Messages, "%s\nthe previous application remains deployed\n", err)
			}
			saved = time.Time{}
		}
	}
}

// redeploy builds the sources and, if that makes another bundle, deploys it
// as members do: by a proposal and their votes.
func (w *watcher) redeploy(ctx context.Context, saved time.Time) error {
	text, err := w.build(ctx)
	if err != nil {
		return err
	}
	if bytes.Equal(text, w.bundle) {
		if w.failed {
			fmt.Fprintln(w.s.Messages, "the sources build again and match the deployed application")
		}
		return nil
	}
	if err := w.s.load(ctx, text); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, deployWait)
	defer cancel()
	p, err := w.members.Commit(ctx, deployment(text))
	if err != nil {
		return err
	}
	w.bundle = text
	fmt.Fprintf(w.s.Messages, "deployed %s at %s, %d ms after the change\n", w.s.App, p.TxID, time.Since(saved).Milliseconds())
	return nil
}
