package tee

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/snp"
)

// TSMPath is where Linux offers reports of all TEEs (linux:
// Documentation/ABI/testing/configfs-tsm).
const TSMPath = "/sys/kernel/config/tsm/report"

// TSM is that directory. Names are relative to it.
type TSM interface {
	// Mkdir makes an entry; the kernel fills it with attributes.
	Mkdir(name string) error
	Remove(name string) error
	Read(name string) ([]byte, error)
	// Write writes all data at once.
	Write(name string, data []byte) error
}

// configfs is the kernel's.
type configfs string

func (c configfs) path(name string) string          { return filepath.Join(string(c), name) }
func (c configfs) Mkdir(name string) error          { return os.Mkdir(c.path(name), 0o700) }
func (c configfs) Remove(name string) error         { return os.Remove(c.path(name)) }
func (c configfs) Read(name string) ([]byte, error) { return os.ReadFile(c.path(name)) }

func (c configfs) Write(name string, data []byte) error {
	f, err := os.OpenFile(c.path(name), os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	_, err = f.Write(data)
	return errors.Join(err, f.Close())
}

// providers has the platform of each of the kernel's drivers.
var providers = map[string]attest.Platform{"sev_guest": attest.PlatformSNP, "tdx_guest": attest.PlatformTDX}

// probe returns the platform of which reports can be requested. The error wraps errAbsent if the
// kernel has no TEE to offer.
func probe(t TSM) (p attest.Platform, err error) {
	err = withEntry(t, func(entry string) error {
		provider, err := t.Read(entry + "/provider")
		if err != nil {
			return err
		}
		name := strings.TrimSpace(string(provider))
		if p = providers[name]; p == "" {
			return fmt.Errorf("its provider is %.40q: nodes produce evidence of AMD SEV-SNP and Intel TDX only", name)
		}
		return nil
	})
	return p, err
}

// withEntry calls f with a new entry, which only this call uses.
func withEntry(t TSM, f func(entry string) error) error {
	entry := "synod-" + rand.Text()
	err := t.Mkdir(entry)
	// ENXIO: the module is loaded, but there is no TEE. Without permission, nobody can tell
	// whether there is one; then the guest device decides, which always exists beside it.
	if slices.ContainsFunc([]error{fs.ErrNotExist, fs.ErrPermission, syscall.ENXIO, syscall.EROFS}, func(no error) bool { return errors.Is(err, no) }) {
		return fmt.Errorf("%s: %w (%w)", TSMPath, errAbsent, err)
	}
	if err == nil {
		err = errors.Join(f(entry), t.Remove(entry))
	}
	if err != nil {
		return fmt.Errorf("cannot use the TEE at %s: %w", TSMPath, err)
	}
	return nil
}

// request returns a new report or quote over data, and the host's table of certificates.
func request(t TSM, p attest.Platform, data [64]byte) (report, table []byte, err error) {
	err = withEntry(t, func(entry string) error {
		writes := 1
		// A guest above which other software runs may request reports only at its own level.
		floor, err := t.Read(entry + "/privlevel_floor")
		if text := strings.TrimSpace(string(floor)); err == nil && text != "0" {
			if err := t.Write(entry+"/privlevel", []byte(text)); err != nil {
				return err
			}
			writes++
		}
		if err := t.Write(entry+"/inblob", data[:]); err != nil {
			return err
		}
		if report, err = t.Read(entry + "/outblob"); err != nil {
			return err
		}
		// The kernel got it with the report. Hosts need not have one.
		table, _ = t.Read(entry + "/auxblob")
		generation, err := t.Read(entry + "/generation")
		if err != nil {
			return err
		}
		if got := strings.TrimSpace(string(generation)); got != strconv.Itoa(writes) {
			return fmt.Errorf("another process changed the request: generation %.20q, want %d", got, writes)
		}
		return nil
	})
	if err != nil {
		return nil, nil, err
	}
	if p == attest.PlatformTDX {
		return report, nil, nil
	}
	if len(report) < snp.ReportSize {
		return nil, nil, fmt.Errorf("the TEE at %s returned %d bytes, a report has %d", TSMPath, len(report), snp.ReportSize)
	}
	return report[:snp.ReportSize], table, nil
}
