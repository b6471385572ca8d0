package fakesnp

import (
	"io/fs"
	"strconv"
	"strings"
	"sync"
	"syscall"
)

// tsm behaves as the kernel's directory (linux: drivers/virt/coco/tsm.c).
type tsm struct {
	provider string // "": there is no TEE
	report   func(data [64]byte) ([]byte, error)
	level    *uint32 // the guest's VMPL; nil without SEV-SNP

	mu      sync.Mutex
	entries map[string]*entry
}

type entry struct {
	writes int
	in     []byte
}

// Mkdir makes an entry.
func (t *tsm) Mkdir(name string) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.provider == "" {
		return syscall.ENXIO
	}
	if t.entries[name] != nil {
		return fs.ErrExist
	}
	if t.entries == nil {
		t.entries = map[string]*entry{}
	}
	t.entries[name] = &entry{}
	return nil
}

// Remove removes an entry.
func (t *tsm) Remove(name string) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.entries[name] == nil {
		return fs.ErrNotExist
	}
	delete(t.entries, name)
	return nil
}

func (t *tsm) find(name string) (e *entry, attribute string) {
	dir, attribute, _ := strings.Cut(name, "/")
	return t.entries[dir], attribute
}

// Read reads an attribute.
func (t *tsm) Read(name string) ([]byte, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	e, attribute := t.find(name)
	switch {
	case e == nil:
		return nil, fs.ErrNotExist
	case attribute == "provider":
		return []byte(t.provider + "\n"), nil
	case attribute == "generation":
		return []byte(strconv.Itoa(e.writes) + "\n"), nil
	case attribute == "privlevel_floor" && t.level != nil:
		return []byte(strconv.Itoa(int(*t.level)) + "\n"), nil
	case attribute == "outblob" && e.in == nil:
		return nil, syscall.EINVAL
	case attribute == "outblob":
		return t.report([64]byte(e.in))
	}
	return nil, fs.ErrNotExist
}

// Write writes an attribute.
func (t *tsm) Write(name string, data []byte) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	e, attribute := t.find(name)
	switch {
	case e == nil:
		return fs.ErrNotExist
	case attribute == "privlevel" && t.level != nil && string(data) == strconv.Itoa(int(*t.level)):
	case attribute == "inblob" && len(data) == 64:
		e.in = append([]byte(nil), data...)
	default:
		return syscall.EINVAL
	}
	e.writes++
	return nil
}
