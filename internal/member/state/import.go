package state

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"synod/internal/base/hint"
	"synod/internal/base/printable"
	"synod/internal/base/words"
	"synod/internal/consortium/recovery"
	"synod/internal/consortium/servicefile"
)

// ReadImport reads a member's file from another device.
func ReadImport(file string) (*servicefile.File, error) {
	content, err := os.ReadFile(file) //nolint:gosec // the user has named it
	if err != nil {
		return nil, err
	}
	f, err := servicefile.ParseImport(content)
	if err != nil {
		return nil, hint.Add(fmt.Errorf("%s is not a member's file of a service: %w", file, err),
			"copy the file from synod/services on the member's machine, below XDG_STATE_HOME or ~/.local/state, or export it in the portal")
	}
	return f, nil
}

// Imported is what a device has of a key after an import.
type Imported struct {
	Key   string   `json:"service_key"`
	Bans  []string `json:"bans"`            // the names of those in force, with the removals
	Votes int      `json:"undecided_votes"` // their number
}

// String is the line that a command prints.
func (i Imported) String() string {
	bans := cmp.Or(printable.OneLine(strings.Join(i.Bans, ", ")), "none")
	return fmt.Sprintf("imported for the service %s; undecided votes: %d; bans in force: %s", words.ShortID(i.Key), i.Votes, bans)
}

func (m *memory) imported() Imported {
	return Imported{Key: m.Key, Bans: append([]string{}, recovery.Names(slices.Concat(m.Baseline.InForce(), m.Baseline.Removals()))...), Votes: len(m.Votes)}
}

// Import takes the member's file from another device. If it fails halfway, it can be repeated.
func (d Dir) Import(ctx context.Context, f *servicefile.File) (result Imported, err error) {
	if d == "" {
		return result, ErrNoDirectory
	}
	err = d.locked(ctx, func() error {
		all, err := d.all() // a damaged file may have a ban that f has lifted
		if err != nil {
			return err
		}
		var device []recovery.Baseline
		for _, m := range all {
			device = append(device, m.Baseline)
		}
		inherited, err := d.savedRemovals(f.Key, f.Keys()[1:])
		if err != nil {
			return err
		}
		earlier, err := d.readWithSuccessors(slices.Concat(f.Replaces, f.Baseline.Keys), f.Key)
		if err != nil {
			return err
		}
		err = d.edit(f.Key, func(m *memory) {
			m.AddRemovals(inherited)
			m.Import(f, device)
			for _, k := range earlier { // from now on, a review may end at the file's key
				m.Baseline.AddBans(k.Baseline)
				m.inherit(k.memory)
			}
			result = m.imported()
		})
		if err != nil {
			return err
		}
		return d.importToOtherKeys(f)
	})
	return result, err
}

// importToOtherKeys lets a review find the file's bans, whichever key of the service a host offers to recover.
func (d Dir) importToOtherKeys(f *servicefile.File) error {
	later, err := d.keysFrom(f.Key)
	if err != nil {
		return err
	}
	for _, key := range later[1:] {
		err = errors.Join(err, d.edit(key, func(m *memory) {
			m.TakeBans(f)
			if m.hasRemovals() { // else it inherits them
				m.AddRemovals(f.Removals)
			}
		}))
	}
	if d.IsCopy(f.Key) {
		return err
	}
	for _, key := range f.Replaces {
		err = errors.Join(err, d.edit(key, func(m *memory) { m.ReplacedBy = cmp.Or(m.ReplacedBy, f.Key) }))
	}
	return err
}

// ImportBans gives a keeper's directory the bans and the undecided votes of its member's file. The keeper has polled
// one key. It gets them for that key, and for each that it may follow next.
func (d Dir) ImportBans(ctx context.Context, polled string, f *servicefile.File) (result Imported, err error) {
	err = d.locked(ctx, func() error {
		later, err := d.keysFrom(polled)
		if err != nil {
			return err
		}
		for _, key := range append(later, f.Key) {
			err = errors.Join(err, d.edit(key, func(m *memory) {
				m.TakeBans(f)
				if key == polled {
					result = m.imported()
				}
			}))
		}
		return err
	})
	return result, err
}
