package qemu

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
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
	"synod/internal/node/logfmt"
	"synod/internal/store/wholefile"
)

// RunCommand is the first argument of a binary that must call Run. The second argument is the node's
// configuration file, by which package process knows the node.
const RunCommand = "run-machine"

// bootTimeout is how long a machine may show no progress until its node has a certificate.
const bootTimeout = 5 * time.Minute

// Run runs the machine of a node until it ends, and returns the node's exit code. SIGTERM presses the power
// button. If this process dies, so does the machine. The log goes to standard output.
func Run(configFile string) int {
	ctx, release := signal.NotifyContext(context.Background(), syscall.SIGTERM, syscall.SIGINT)
	defer release()
	code, err := run(ctx, filepath.Dir(configFile))
	if err != nil {
		slog.New(logfmt.New(os.Stdout, logfmt.Options{})).LogAttrs(ctx, logfmt.LevelFatal, driver.ShortLine(err.Error())) //nolint:gosec // it is one line
		return cmp.Or(code, 1)
	}
	return code
}

func run(ctx context.Context, home string) (code int, err error) {
	g := &guest{home: home}
	g.spec, err = readMachine(home)
	if err != nil {
		return 1, err
	}
	late := time.NewTimer(bootTimeout)
	defer late.Stop()
	m, err := vm.Start(g.spec.Machine, vm.Options{Log: bootLog{os.Stdout, late}, Certificate: g.saveCertificate, Endorsement: g.saveEndorsement, IsPeer: g.isPeer})
	if err != nil {
		return 1, err
	}
	ended := make(chan struct{})
	// Goroutine: ends with QEMU. Both paths below wait for it.
	go func() {
		code, err = m.Wait(ctx)
		close(ended)
	}()
	select {
	case <-ended:
	case <-late.C:
		if !g.booted.Load() {
			_ = m.Process.Kill()
			<-ended
			return 1, cmp.Or(err, fmt.Errorf("the machine did not boot within %v", bootTimeout))
		}
		<-ended
	}
	return code, err
}

func readMachine(home string) (spec machineSpec, err error) {
	text, err := os.ReadFile(filepath.Join(home, machineFile)) //nolint:gosec // the server's own directory
	if err == nil {
		err = json.Unmarshal(text, &spec)
	}
	return spec, err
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

// guest writes the files of a machine's node that package process expects of any node.
type guest struct {
	home   string
	spec   machineSpec
	booted atomic.Bool
}

// isPeer reports whether a port of the host belongs to a node of the same network. Nodes come and go while the machine
// runs, so it reads their directories each time. After a failed read, TCP asks again.
func (g *guest) isPeer(port int) bool {
	nodes := filepath.Dir(g.home)
	homes, _ := os.ReadDir(nodes)
	for _, home := range homes {
		spec, err := readMachine(filepath.Join(nodes, home.Name()))
		if err == nil && (port == spec.Ports.Nodes || port == spec.Ports.Joins) {
			return true
		}
	}
	return false
}

func (g *guest) saveCertificate(name string, content []byte) error {
	err := wholefile.Write(filepath.Join(g.home, name), content, 0o600)
	if err == nil && name == launch.NodeCertificateFile && !g.booted.Load() {
		err = wholefile.WriteJSON(filepath.Join(g.home, process.AddressesFile), g.spec.Ports.addresses())
		g.booted.Store(err == nil)
	}
	return err
}

// saveEndorsement only logs a failure, because the node works without the cache.
func (g *guest) saveEndorsement(name string, content []byte) {
	err := keepEndorsement(g.home, name, content)
	if err != nil {
		slog.New(logfmt.New(os.Stdout, logfmt.Options{})).LogAttrs(context.Background(), slog.LevelWarn,
			"cannot keep the endorsements of the CPU; the next machine fetches them again", slog.String("err", err.Error()))
	}
}
