package history

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"synod/internal/managed/model"
	"synod/internal/store/wholefile"
)

// tier is a part of a file with one resolution: a ring of records.
type tier struct {
	step  uint32 // seconds
	count uint32 // records
}

// tiers are the resolutions, the finest first. Each step is a multiple of the one before.
var tiers = [...]tier{{10, 720}, {60, 1560}, {600, 4464}}

// Step is the time between two measurements.
const Step = 10 * time.Second

const (
	headerSize int64 = 64
	// columnsMax bounds the columns of a file. Nodes that run at the same time have a column each, and
	// the network has the first one.
	columnsMax = 24
	// magic begins each file. The network's creation time follows.
	magic = "synod-history-1\n"
)

// columnSize is the size of all tiers of one node, in bytes.
var columnSize = func() (size int64) {
	for _, t := range tiers {
		size += int64(t.count) * int64(recordSize)
	}
	return size
}()

// Store keeps samples in a directory.
type Store struct {
	dir string
	log *slog.Logger

	mu      sync.Mutex
	columns map[string]map[int]int // guarded by mu: by file and node
}

// Open returns the store in a directory, which it creates if necessary.
func Open(dir string, log *slog.Logger) (*Store, error) {
	if err := wholefile.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("metrics history: %w", err)
	}
	return &Store{dir: dir, log: log, columns: map[string]map[int]int{}}, nil
}

const suffix = ".history"

// fileOf returns the file of a network. Resource IDs can be longer than file names.
func (s *Store) fileOf(n model.Network) string {
	digest := sha256.Sum256([]byte(n.ID.Key()))
	return filepath.Join(s.dir, strings.ToLower(n.ID.Name)+"-"+hex.EncodeToString(digest[:4])+suffix)
}

// header returns the first bytes of a network's file. A network that was deleted and created again
// begins a new history.
func header(n model.Network) []byte {
	b := make([]byte, headerSize)
	copy(b, magic)
	binary.LittleEndian.PutUint64(b[len(magic):], uint64(n.CreatedAt.Unix())) //nolint:gosec // only compared
	return b
}

// Append stores the samples of one moment.
func (s *Store) Append(n model.Network, at time.Time, samples []Sample) error {
	f, err := s.openFile(n)
	if err != nil {
		return err
	}
	defer f.Close()
	for i, c := range s.place(f, samples, at) {
		if c < 0 {
			continue // more nodes than columns
		}
		if err := write(f, c, uint32(at.Unix()), samples[i]); err != nil { //nolint:gosec // until 2106
			return fmt.Errorf("metrics history: %w", err)
		}
	}
	return nil
}

// record appends samples, and syncs them. A power cut would otherwise take minutes of the availability, or an outage.
func (s *Store) record(n model.Network, at time.Time, samples []Sample) error {
	err := s.Append(n, at, samples)
	if err != nil {
		return err
	}
	return wholefile.InPlace(s.fileOf(n), os.O_WRONLY, 0o600, func(*os.File) error { return nil })
}

// openFile opens the file of a network for writing. It puts a file aside that is no history.
func (s *Store) openFile(n model.Network) (*os.File, error) {
	name, want := s.fileOf(n), header(n)
	f, err := os.OpenFile(name, os.O_RDWR|os.O_CREATE, 0o600) //nolint:gosec // a file in the server's own directories
	if err != nil {
		return nil, fmt.Errorf("metrics history: %w", err)
	}
	got := make([]byte, headerSize)
	size, err := f.ReadAt(got, 0)
	if err == nil && string(got) == string(want) {
		return f, nil
	}
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, errors.Join(fmt.Errorf("metrics history: %w", err), f.Close())
	}
	if size == 0 { // new
		if _, err := f.WriteAt(want, 0); err != nil {
			return nil, errors.Join(fmt.Errorf("metrics history: %w", err), f.Close())
		}
		return f, nil
	}
	s.forget(name)
	if strings.HasPrefix(string(got), magic) { // of an earlier network with this name
		err = os.Remove(name)
	} else {
		s.log.Warn("file is no metrics history; it is put aside, and the history begins again", "file", name, "renamed", name+".broken")
		err = wholefile.Rename(name, name+".broken")
	}
	if err := errors.Join(err, f.Close()); err != nil {
		return nil, fmt.Errorf("metrics history: %w", err)
	}
	return s.openFile(n)
}

func (s *Store) forget(name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.columns, name)
}

// place returns the column for each sample, or -1. A node keeps its column while it exists. A new
// one gets the first column that no present node has.
func (s *Store) place(f *os.File, samples []Sample, at time.Time) []int {
	s.mu.Lock()
	defer s.mu.Unlock()
	known := s.columns[f.Name()]
	if known == nil {
		known = columnsOf(f, at)
	}
	present := map[int]int{}
	for _, sample := range samples {
		if c, ok := known[sample.Node]; ok {
			present[sample.Node] = c
		}
	}
	out := make([]int, len(samples))
	for i, sample := range samples {
		c, ok := present[sample.Node]
		if !ok {
			c = 0
			for taken := range used(present) {
				if taken == c {
					c++
				}
			}
			if c >= columnsMax {
				out[i] = -1
				continue
			}
			present[sample.Node] = c
		}
		out[i] = c
	}
	s.columns[f.Name()] = present
	return out
}

// used returns the columns in a map, sorted.
func used(columns map[int]int) func(func(int) bool) {
	return slices.Values(slices.Sorted(maps.Values(columns)))
}

// columnsOf returns the columns of the nodes that had a sample in the last minutes, after a restart.
func columnsOf(f *os.File, at time.Time) map[int]int {
	found := map[int]int{}
	for c := range columnsMax {
		last := uint32(0)
		for then, sample := range records(f, c, tiers[0], uint32(at.Add(-10*time.Minute).Unix()), uint32(at.Unix())) { //nolint:gosec // until 2106
			if then >= last {
				last = then
				found[sample.Node] = c
			}
		}
	}
	return found
}

// offset returns where the record of a time is.
func offset(column, level int, at uint32) int64 {
	o := headerSize + int64(column)*columnSize
	for _, t := range tiers[:level] {
		o += int64(t.count) * int64(recordSize)
	}
	return o + int64(at/tiers[level].step%tiers[level].count)*int64(recordSize)
}

// write stores a sample, and computes the steps of the coarser tiers that it belongs to again. So no
// state is lost at a restart.
func write(f *os.File, column int, at uint32, sample Sample) error {
	b := make([]byte, recordSize)
	for level, t := range tiers {
		begin := at - at%t.step
		if level > 0 {
			var parts []Sample
			for _, part := range records(f, column, tiers[level-1], begin, begin+t.step-1) {
				if part.Node == sample.Node {
					parts = append(parts, part)
				}
			}
			if len(parts) == 0 {
				return nil
			}
			sample = merge(parts)
		}
		for _, stored := range records(f, column, t, begin, begin) {
			sample.keepOutage(stored)
		}
		sample.encode(b, begin)
		if _, err := f.WriteAt(b, offset(column, level, begin)); err != nil {
			return err
		}
	}
	return nil
}

// records returns the samples of a column from one time to another, both inclusive, in their order.
func records(f io.ReaderAt, column int, t tier, from, to uint32) func(func(uint32, Sample) bool) {
	return func(yield func(uint32, Sample) bool) {
		level := slices.Index(tiers[:], t)
		from -= from % t.step
		if to-from >= t.step*t.count {
			from = to - to%t.step - t.step*(t.count-1)
		}
		for at := from; at <= to; {
			// Read up to the end of the ring at once.
			first := at / t.step % t.count
			n := min((to-at)/t.step+1, t.count-first)
			b := make([]byte, int(n)*recordSize)
			got, err := f.ReadAt(b, offset(column, level, at))
			if err != nil && !errors.Is(err, io.EOF) {
				return
			}
			for i := range got / recordSize {
				s, then, ok := decode(b[i*recordSize:])
				s.restoreCounts(t)
				if ok && then == at+uint32(i)*t.step && !yield(then, s) { //nolint:gosec // below count
					return
				}
			}
			at += n * t.step
		}
	}
}

// removeAfter is how long the history of a missing network stays. A list can lack a network that could
// not be read.
const removeAfter = 24 * time.Hour

// Retain removes the histories of all other networks, a day after their last sample.
func (s *Store) Retain(networks []model.Network, now time.Time) {
	keep := map[string]bool{}
	for _, n := range networks {
		keep[s.fileOf(n)] = true
	}
	files, _ := os.ReadDir(s.dir) // Append reports a directory that does not work
	for _, f := range files {
		name := filepath.Join(s.dir, f.Name())
		if own := strings.TrimSuffix(name, ".broken"); keep[own] || !strings.HasSuffix(own, suffix) {
			continue
		}
		if info, err := f.Info(); err != nil || now.Sub(info.ModTime()) < removeAfter {
			continue
		}
		s.forget(name)
		if err := os.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
			s.log.Warn("failed to remove the metrics of a deleted network", "file", name, "err", err.Error())
		}
	}
}
