package vm

import (
	"cmp"
	"encoding/json"
	"errors"
	"os"
	"strings"
	"syscall"

	"synod/internal/image/launch"
)

const (
	// certificateMax bounds a certificate from a guest, in bytes.
	certificateMax = 64 << 10
	// signalBase plus the number of a signal is the exit code of a process that it has ended, as in a shell.
	signalBase = 128
)

// status has what a guest has said on its status port. All of it may be lies.
type status struct {
	certificate func(name string, content []byte) error
	endorsement func(name string, content []byte)
	exit        *int
	err         error
}

func (s *status) read(line []byte) {
	var said launch.Status
	if json.Unmarshal(line, &said) != nil {
		return // firmware writes to this port too
	}
	if said.Exit != nil && *said.Exit >= 0 && *said.Exit <= 255 {
		s.exit = said.Exit
	}
	if said.Error != "" {
		s.err = errors.New(said.Error)
	}
	name, cached := strings.CutPrefix(said.File, launch.EndorsementsDir+"/")
	if cached && launch.IsEndorsement(name) && len(said.Content) <= certificateMax && s.endorsement != nil {
		s.endorsement(name, said.Content)
	}
	known := said.File == launch.NodeCertificateFile || said.File == launch.ServiceCertificateFile
	if known && len(said.Content) <= certificateMax && s.certificate != nil {
		err := s.certificate(said.File, said.Content)
		s.err = cmp.Or(s.err, err)
	}
}

// result is that of Wait. QEMU's own exit code is 0 whenever the guest has powered off or reset, so it
// counts only if the guest has said nothing.
func (s *status) result(qemu *os.ProcessState) (int, error) {
	wait, _ := qemu.Sys().(syscall.WaitStatus)
	switch {
	case s.exit != nil:
		return *s.exit, s.err
	case s.err != nil:
		return 1, s.err
	case wait.Signaled():
		return signalBase + int(wait.Signal()), nil
	case !qemu.Success():
		return qemu.ExitCode(), nil // the log ends with QEMU's message
	}
	return 1, errors.New("the machine stopped before its node: its kernel has failed, or QEMU was told to end")
}
