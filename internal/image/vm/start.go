package vm

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"sync"
	"time"
)

// Limits of a line of a serial port, in bytes. Longer lines arrive in pieces.
const (
	logLineMax    = 64 << 10
	statusLineMax = 256 << 10
)

// Options say where the output of a machine goes, and what the machine may reach.
type Options struct {
	// Log gets the lines of the first serial port, and QEMU's own messages. It must be safe for
	// concurrent use.
	Log io.Writer
	// Certificate gets each certificate that the guest reports on the second serial port. name is
	// launch.NodeCertificateFile or launch.ServiceCertificateFile. Wait returns its error.
	Certificate func(name string, content []byte) error
	// Endorsement gets each file of the guest's launch.EndorsementsDir, for the disks of later machines. It may be nil.
	Endorsement func(name string, content []byte)
	// IsPeer reports whether the guest may connect to a TCP port of HostAddress. If it is nil, the guest reaches none.
	IsPeer func(port int) bool
}

// Running is a machine that was started.
type Running struct {
	Process *os.Process // of QEMU. To kill it is like a power failure

	cmd     *exec.Cmd
	monitor io.Writer
	running sync.WaitGroup
	ended   chan struct{} // closed when QEMU has ended
	status  status        // belongs to the reader of its port until that ends
}

// Start starts a machine. On Linux, it ends with this process. The caller must call Wait.
func Start(m Machine, o Options) (*Running, error) {
	args, err := m.Args()
	if err != nil {
		return nil, err
	}
	r := &Running{
		cmd:    &exec.Cmd{Path: m.QEMU, Args: append([]string{m.QEMU}, args...), Stderr: o.Log, SysProcAttr: endWithThread()},
		ended:  make(chan struct{}),
		status: status{certificate: o.Certificate, endorsement: o.Endorsement},
	}
	log := func(line []byte) { _, _ = fmt.Fprintf(o.Log, "%s\n", line) } // a full disk must not block the guest
	frames := make(chan []byte, framesMax)
	for _, read := range []func(io.Reader){
		func(from io.Reader) { readLines(from, logLineMax, log) },
		func(from io.Reader) { readLines(from, statusLineMax, r.status.read) },
		func(from io.Reader) { readFrames(from, frames) },
	} {
		from, to, err := os.Pipe()
		if err != nil {
			return nil, err
		}
		defer to.Close() //nolint:errcheck // QEMU has its own copy
		r.cmd.ExtraFiles = append(r.cmd.ExtraFiles, to)
		// Goroutine: ends when QEMU has ended, or did not start. Wait waits for it.
		r.running.Go(func() {
			read(from)
			_ = from.Close()
		})
	}
	allowed, toQEMU, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer allowed.Close() //nolint:errcheck // QEMU has its own copy
	r.cmd.ExtraFiles = append(r.cmd.ExtraFiles, allowed)
	// Goroutine: ends after the reader of the frames. Wait waits for it.
	r.running.Go(func() {
		passFrames(frames, toQEMU, o.IsPeer)
		_ = toQEMU.Close()
	})
	if r.monitor, err = r.cmd.StdinPipe(); err != nil {
		return nil, err
	}
	started := make(chan error, 1)
	// Goroutine: keeps the thread that has started QEMU until QEMU has ended. Wait waits for it.
	r.running.Go(func() {
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		started <- r.cmd.Start()
		_ = r.cmd.Wait() // only the state matters
		close(r.ended)
	})
	if err := <-started; err != nil {
		return nil, fmt.Errorf("start QEMU: %w", err)
	}
	r.Process = r.cmd.Process
	_ = r.execute("qmp_capabilities") // if QEMU has already ended, Wait says why
	return r, nil
}

// readLines passes on the lines that are not empty, without the line end of a terminal.
func readLines(from io.Reader, lineMax int, take func([]byte)) {
	lines := bufio.NewReaderSize(from, lineMax)
	for {
		line, err := lines.ReadSlice('\n')
		if line = bytes.TrimRight(line, "\r\n"); len(line) > 0 {
			take(line)
		}
		if err != nil && !errors.Is(err, bufio.ErrBufferFull) {
			return
		}
	}
}

func (r *Running) execute(command string) error {
	_, err := fmt.Fprintf(r.monitor, "{\"execute\":%q}\n", command)
	return err
}

// Wait waits for the end of QEMU and of its output. It returns the node's exit code, and the cause of a
// failure unless the log has it. Once ctx has ended, it asks the guest to stop with the power button.
func (r *Running) Wait(ctx context.Context) (code int, err error) {
	select {
	case <-r.ended:
	case <-ctx.Done():
		r.powerDown()
	}
	r.running.Wait()
	return r.status.result(r.cmd.ProcessState)
}

// powerDown presses the power button until QEMU has ended, because a guest that is booting misses it.
func (r *Running) powerDown() {
	for {
		_ = r.execute("system_powerdown") // QEMU may have ended
		select {
		case <-r.ended:
			return
		case <-time.After(2 * time.Second):
		}
	}
}
