package host

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"

	"synod"
	"synod/app"
	"synod/internal/base/keysearch"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// indexesMax is the maximum number of indexes on a node, because each of them adds work to
// every commit.
const indexesMax = 64

// index is an installed index.
type index struct {
	stop func()
	upTo func() (synod.SeqNo, error)
}

// InstallIndexes installs the key indexes that an application has declared.
func (h *Host) InstallIndexes(a *app.App) error {
	declared := a.Indexes()
	err := keysearch.CheckVersions(declared)
	if err != nil {
		return err
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, ix := range declared {
		err := h.admit(ix.Name, ix.Map)
		if err != nil {
			return err
		}
		h.indexes[ix.Name] = index{stop: func() {}} // holds the name
	}
	for i, search := range h.searchKeys(declared) {
		h.indexes[declared[i].Name] = index{stop: func() { search.uninstalled.Store(true) }, upTo: search.index.Ready}
		declared[i].Attach(search)
	}
	return nil
}

// InstallIndex installs an index, which then receives all committed writes. See app.Node.
func (h *Host) InstallIndex(ix app.Index) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	err := h.admit(ix.Name, ix.Map)
	if err == nil {
		h.indexes[ix.Name] = h.follow(ix)
	}
	return err
}

// admit returns an error if an index cannot be installed. The caller holds mu.
func (h *Host) admit(name, mapName string) error {
	if tables.IsOnlyForNodes(mapName) {
		return fmt.Errorf("index %q: only the node reads the map %s", name, mapName)
	}
	if _, there := h.indexes[name]; there {
		return fmt.Errorf("index %q is installed already", name)
	}
	if len(h.indexes) == indexesMax {
		return fmt.Errorf("%d indexes are installed: uninstall one first", indexesMax)
	}
	if h.indexes == nil {
		h.indexes = map[string]index{}
	}
	return nil
}

// follow passes the committed writes to an index's Apply.
func (h *Host) follow(ix app.Index) index {
	apply := func(id synod.TxID, w kv.MapWrites) { h.notifyIndex(ix, id, w) }
	if ix.FromStart {
		f := h.Past.Follow(ix.Map, apply)
		return index{stop: f.Stop, upTo: f.UpTo}
	}
	committed := func() (synod.SeqNo, error) { return h.Committed().SeqNo, nil }
	return index{stop: h.Store.Follow(ix.Map, apply), upTo: committed}
}

// notifyIndex passes a transaction to an index. If the index panics, it continues with the
// next transaction. Otherwise a value that one user has written could stop every node, and
// again at each restart.
func (h *Host) notifyIndex(ix app.Index, id synod.TxID, w kv.MapWrites) {
	defer func() {
		v := recover()
		if v != nil {
			h.logPanic(ix.Name, id, v)
		}
	}()
	ix.Apply(id, writesOf(w))
}

// logPanic logs only the type of a panic, whose value can be private.
func (h *Host) logPanic(name string, id synod.TxID, v any) {
	if h.Logger != nil {
		h.Logger.LogAttrs(context.Background(), slog.LevelError, "an application index panicked; the writes of one transaction are missing in it",
			slog.String("index", name), slog.String("tx", id.String()), slog.String("err", fmt.Sprintf("a %T", v)))
	}
}

func writesOf(w kv.MapWrites) []app.Write {
	list := make([]app.Write, 0, len(w.Writes)+len(w.Removes))
	for _, x := range w.Writes {
		list = append(list, app.Write{Key: x.Key, Value: x.Value})
	}
	for _, key := range w.Removes {
		list = append(list, app.Write{Key: key, Deleted: true})
	}
	return list
}

// Indexed returns the last transaction that an index has processed. See app.Node.
func (h *Host) Indexed(name string) (synod.SeqNo, error) {
	h.mu.Lock()
	ix, ok := h.indexes[name]
	h.mu.Unlock()
	if !ok {
		return 0, fmt.Errorf("index %q is not installed on this node", name)
	}
	return ix.upTo()
}

// UninstallIndex removes an index. It reports whether the index was installed.
func (h *Host) UninstallIndex(name string) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	ix, ok := h.indexes[name]
	if !ok {
		return false
	}
	ix.stop()
	delete(h.indexes, name)
	return true
}

// Close removes all indexes, and waits for their goroutines.
func (h *Host) Close() {
	for _, name := range h.Indexes() {
		h.UninstallIndex(name)
	}
	h.mu.Lock()
	for _, stop := range h.stops {
		stop()
	}
	h.mu.Unlock()
	h.running.Wait()
}

// Indexes returns the sorted names of the installed indexes.
func (h *Host) Indexes() []string {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Sorted(maps.Keys(h.indexes))
}
