package qemu

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"sync/atomic"
	"syscall"
	"time"

	"synod/internal/base/progress"
	"synod/internal/image/launch"
	"synod/internal/image/vm"
	"synod/internal/managed/provision/driver"
	"synod/internal/managed/provision/process"
	"synod/internal/store/wholefile"
)

// RunCommand is the first argument of a binary that must call Run. The second argument is the node's
// configuration file, by which package process knows the node.
const RunCommand = "run-machine"

const (
	// bootTimeout is how long a machine may show no progress until its node has a certificate.
	bootTimeout = 5 * time.Minute
	// certificateMax bounds a certificate from a guest, in bytes.
	certificateMax = 64 << 10
)

// Run runs the machine of a node until it ends, and returns the node's exit code. SIGTERM presses the power
// button. If this process dies, so does the machine. The log goes to standard output.
func Run(configFile string) int {
	code, err := run(filepath.Dir(configFile))
	if err != nil {
		_, _ = fmt.Fprintf(os.Stdout, "%s [fatal] | %s\n", time.Now().UTC().Format("2006-01-02T15:04:05.000000Z"), driver.ShortLine(err.Error()))
		return cmp.Or(code, 1)
	}
	return code
}

func run(home string) (code int, err error) {
	stop := make(chan os.Signal, 1)
	signal.Notify(stop, syscall.SIGTERM, syscall.SIGINT)
	g := &guest{home: home}
	text, err := os.ReadFile(filepath.Join(home, machineFile)) //nolint:gosec // the server's own directory
	if err == nil {
		err = json.Unmarshal(text, &g.spec)
	}
	if err != nil {
		return 1, err
	}
	late := time.NewTimer(bootTimeout)
	defer late.Stop()
	m, err := vm.Start(g.spec.Machine, vm.Options{Log: bootLog{os.Stdout, late}, Status: g.take})
	if err != nil {
		return 1, err
	}
	ended := make(chan *os.ProcessState, 1)
	// Goroutine: ends with QEMU, for which the loop below waits.
	go func() { ended <- m.Wait() }()
	var again <-chan time.Time
	for {
		select {
		case <-stop:
			again = time.After(0)
		case <-again: // a guest that is booting misses the button
			_ = m.PressPowerButton() // QEMU may have ended
			again = time.After(2 * time.Second)
		case <-late.C:
			if !g.booted.Load() {
				_ = m.Process.Kill()
				<-ended
				return 1, cmp.Or(g.err, fmt.Errorf("the machine did not boot within %v", bootTimeout))
			}
		case state := <-ended:
			return g.end(state)
		}
	}
}

// bootLog gives a machine more time for each line about progress: a node fetches and verifies its snapshot
// before it writes its certificate.
type bootLog struct {
	to   io.Writer
	late *time.Timer
}

func (l bootLog) Write(line []byte) (int, error) {
	if _, ok := progress.LastIn(line); ok {
		l.late.Reset(bootTimeout)
	}
	return l.to.Write(line)
}

// guest has what a machine has said on its status port. All of it may be lies.
type guest struct {
	home string
	spec machineSpec

	booted atomic.Bool
	// These are read after the machine's end.
	exit *int
	err  error
}

func (g *guest) take(line []byte) {
	var s launch.Status
	if json.Unmarshal(line, &s) != nil {
		return
	}
	if s.Exit != nil && *s.Exit >= 0 && *s.Exit <= 255 {
		g.exit = s.Exit
	}
	if s.Error != "" {
		g.err = errors.New(s.Error)
	}
	if s.File != launch.NodeCertificateFile && s.File != launch.ServiceCertificateFile || len(s.Content) > certificateMax {
		return
	}
	err := wholefile.Write(filepath.Join(g.home, s.File), s.Content, 0o600)
	if err == nil && s.File == launch.NodeCertificateFile && !g.booted.Load() {
		err = wholefile.WriteJSON(filepath.Join(g.home, process.AddressesFile), g.spec.Ports.addresses())
		g.booted.Store(err == nil)
	}
	g.err = cmp.Or(g.err, err)
}

// end returns the exit code of a machine whose QEMU has ended, and the cause unless the node has logged it.
func (g *guest) end(qemu *os.ProcessState) (int, error) {
	switch status, _ := qemu.Sys().(syscall.WaitStatus); {
	case g.exit != nil:
		return *g.exit, g.err
	case g.err != nil:
		return 1, g.err
	case status.Signaled():
		return driver.SignalBase + int(status.Signal()), nil
	case !qemu.Success():
		return qemu.ExitCode(), nil // the log ends with QEMU's message
	}
	return 1, errors.New("the machine stopped before its node: its kernel has failed, or QEMU was told to end")
}
