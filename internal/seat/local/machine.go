//go:build linux

package local

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"syscall"
	"time"

	"synod/internal/node/config"
	"synod/internal/node/tee"
	"synod/internal/seat"
	"synod/internal/store/wholefile"
)

// stopTimeout is how long a node may take to drain its clients and hand over, before it is killed.
const stopTimeout = 30 * time.Second

const configFile = "node.json"

// Machine implements seat.Machine. It belongs to one goroutine.
type Machine struct {
	Dir    string // seat.Config.Dir; absolute
	Binary string // the installed node; absolute
	// Virtual runs nodes without a TEE. Otherwise they refuse to start without one, and Seal must be called.
	Virtual   bool
	Addresses Addresses
	Settings  map[string]any // from ParseSettings; may be nil
	LogLevel  string
	Output    io.Writer // gets the nodes' logs

	sealed    *os.File // from Seal
	installed installed
	allowed   []string        // as in the last call of Code
	tooOld    map[string]bool // by the SHA-256 of a kept binary
}

// environment returns that of a node. The host's own variables come last, so they win.
func environment() []string { return append([]string{config.LargeFilesEnv}, os.Environ()...) }

// Start implements seat.Machine.
func (m *Machine) Start(l seat.Launch) (seat.Process, error) {
	text, err := m.config(l)
	if err != nil {
		return nil, err
	}
	cmd := &exec.Cmd{
		Dir: l.Dir, Env: environment(), Stdout: m.Output, Stderr: m.Output,
		// The node ends with this program, or the next one could not use its address. Its own process group keeps
		// Ctrl-C from it, so that it is stopped only once.
		SysProcAttr: &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL},
	}
	if !m.Virtual {
		return m.startSealed(cmd, text)
	}
	err = wholefile.Write(filepath.Join(l.Dir, configFile), append(text, '\n'), 0o600)
	if err != nil {
		return nil, err
	}
	cmd.Path, err = m.binaryOf(l.Code)
	if err != nil {
		return nil, err
	}
	cmd.Env = append(cmd.Env, tee.VirtualEnv)
	return m.start(cmd, configFile)
}

func (m *Machine) start(cmd *exec.Cmd, file string) (seat.Process, error) {
	cmd.Args = []string{m.Binary, "--config", file, "--log-level", m.LogLevel}
	p := &process{cmd: cmd, virtual: m.Virtual, done: make(chan struct{})}
	started := make(chan error)
	// Goroutine: ends with the node.
	go p.run(started)
	err := <-started
	if err != nil {
		return nil, err
	}
	return p, nil
}

// process implements seat.Process.
type process struct {
	cmd  *exec.Cmd
	done chan struct{}
	err  error // valid once done is closed

	virtual bool
}

// run keeps its thread, because the kernel kills the node when the thread that has started it ends.
func (p *process) run(started chan<- error) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	err := p.cmd.Start()
	started <- err
	if err == nil {
		p.err = p.cmd.Wait()
		close(p.done)
	}
}

func (p *process) Done() <-chan struct{} { return p.done }

// Err names the flag, because the node's own message can name only the key that the flag has set.
func (p *process) Err() error {
	if p.err != nil && !p.virtual {
		return fmt.Errorf("%w (without --virtual, a node needs a TEE)", p.err)
	}
	return p.err
}

// Stop ignores the errors of signals, which fail only if the node has ended.
func (p *process) Stop() {
	_ = p.cmd.Process.Signal(syscall.SIGTERM)
	select {
	case <-p.done:
	case <-time.After(stopTimeout):
		_ = p.cmd.Process.Kill()
		<-p.done
	}
}
