//go:build linux

package local

import (
	"bytes"
	"debug/elf"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"

	"golang.org/x/sys/unix"

	"synod/internal/seat"
)

// sealedPath leads a child to its first extra file.
const sealedPath = "/proc/self/fd/3"

// Seal takes the binary into memory that nobody can change, not even root. Evidence covers a guest's files only as
// they were at its start, so call Seal before any file of the host is touched.
func (m *Machine) Seal() error {
	f, err := os.Open(m.Binary)
	if err != nil {
		return fmt.Errorf("the node's binary: %w", err)
	}
	defer f.Close() //nolint:errcheck // only read
	sealed, err := seal("synod-node", f)
	if err != nil {
		return fmt.Errorf("take %s into memory: %w", m.Binary, err)
	}
	if !isStatic(sealed) {
		err = fmt.Errorf("%s is not a statically linked program, so each node would load code from files that can change: build it with CGO_ENABLED=0", m.Binary)
		return errors.Join(err, sealed.Close())
	}
	m.sealed = sealed
	return nil
}

func isStatic(binary io.ReaderAt) bool {
	program, err := elf.NewFile(binary)
	return err == nil && !slices.ContainsFunc(program.Progs, func(p *elf.Prog) bool { return p.Type == elf.PT_INTERP })
}

// seal returns a file in memory that keeps its content; see memfd_create(2).
func seal(name string, content io.Reader) (*os.File, error) {
	const flags = unix.MFD_CLOEXEC | unix.MFD_ALLOW_SEALING
	fd, err := unix.MemfdCreate(name, flags|unix.MFD_EXEC)
	if errors.Is(err, unix.EINVAL) { // before Linux 6.3, each such file is executable
		fd, err = unix.MemfdCreate(name, flags)
	}
	if err != nil {
		return nil, os.NewSyscallError("memfd_create", err)
	}
	f := os.NewFile(uintptr(fd), name) //nolint:gosec // a descriptor
	_, err = io.Copy(f, content)
	if err == nil {
		_, err = unix.FcntlInt(f.Fd(), unix.F_ADD_SEALS, unix.F_SEAL_WRITE|unix.F_SEAL_GROW|unix.F_SEAL_SHRINK|unix.F_SEAL_SEAL)
	}
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// startSealed starts a node in a TEE. In the node's directory, the host could take require_hardware out of the
// configuration before the node has read it.
func (m *Machine) startSealed(cmd *exec.Cmd, config []byte) (seat.Process, error) {
	if m.sealed == nil {
		return nil, errors.New("the node's binary was not sealed at the start")
	}
	sealedConfig, err := seal(configFile, bytes.NewReader(config))
	if err != nil {
		return nil, fmt.Errorf("take the node's configuration into memory: %w", err)
	}
	defer sealedConfig.Close() //nolint:errcheck // the node has its own descriptor
	cmd.ExtraFiles = []*os.File{m.sealed, sealedConfig}
	cmd.Path = sealedPath
	return m.start(cmd, "/proc/self/fd/4")
}
