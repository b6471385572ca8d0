package guest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"synod/internal/base/ctxtime"
	"synod/internal/base/printable"
	"synod/internal/image/launch"
	"synod/internal/node/logfmt"
)

// machine is the state of the init.
type machine struct {
	log    *slog.Logger
	port   *os.File // for Status lines; nil if there is none
	mounts []string // the data disk, and what lies on it
}

// Main runs the machine, and does not return.
func Main() {
	if os.Getpid() != 1 {
		fmt.Fprintln(os.Stderr, "synod-init runs only as the first process of the measured image: see synod image build")
		os.Exit(2)
	}
	os.Clearenv()
	m := &machine{log: slog.New(logfmt.New(os.Stdout, logfmt.Options{}))}
	code, err := m.run()
	m.unmountDisk()
	status := launch.Status{Exit: &code}
	if err != nil {
		status = launch.Status{Error: oneLine(err.Error())}
		m.log.LogAttrs(context.Background(), logfmt.LevelFatal, status.Error)
	}
	m.report(status)
	m.log.LogAttrs(context.Background(), slog.LevelInfo, "powering off")
	drain(m.port)
	drain(os.Stdout)
	_ = unix.Reboot(unix.LINUX_REBOOT_CMD_POWER_OFF)
	os.Exit(1) // the kernel ends with its first process
}

// run returns the node's exit code.
func (m *machine) run() (int, error) {
	if err := mountKernel(); err != nil {
		return 0, err
	}
	m.port = openPorts()
	// Go's runtime has already read variables from the command line. Nothing secret exists yet, and
	// a machine with such a line ends here.
	line, err := os.ReadFile("/proc/cmdline")
	if err == nil {
		err = checkCommandLine(string(line))
	}
	if err != nil {
		return 0, err
	}
	ctx, stop := context.WithCancelCause(context.Background())
	defer stop(nil)
	watchPowerButton(func() { stop(errButton) })
	if err := m.mountDisk(ctx); err != nil {
		return 0, err
	}
	document, err := readInput(launch.DataDir, launch.DocumentFile, launch.DocumentSizeMax)
	if err != nil {
		return 0, err
	}
	tee, err := m.bindDocument(ctx, document)
	if err != nil {
		return 0, err
	}
	options := launch.Options{SecurityPolicy: tee.hostData != nil}
	node, err := readValues(document, options)
	if err != nil {
		return 0, err
	}
	var seated *seatMachine
	if node.Seat != nil {
		seated, err = prepareSeat(document, options, node)
	} else {
		err = prepareNode(document, node)
	}
	if err != nil {
		return 0, err
	}
	m.log = slog.New(logfmt.New(os.Stdout, logfmt.Options{Format: logfmt.Format(node.LogFormat)}))
	address, err := m.startNetwork(ctx, node.IP, stop)
	if err != nil {
		return 0, err
	}
	err = m.startClock(ctx, node.Time)
	if err != nil {
		return 0, err
	}
	if err := confine(tee); err != nil {
		return 0, err
	}
	settings := nodeSettings{level: node.LogLevel, address: address, configfs: tee.usesConfigfs()}
	settings.memory, err = setLimits()
	if err != nil {
		return 0, err
	}
	var code int
	if seated != nil {
		code, err = m.runSeat(ctx, seated, settings)
	} else {
		code, err = m.runNode(ctx, settings)
	}
	cause := context.Cause(ctx)
	if cause != nil && !errors.Is(cause, errButton) {
		return 0, cause
	}
	return code, err
}

var errButton = errors.New("the power button was pressed before the node started")

// report writes a Status line. The host need not listen.
func (m *machine) report(s launch.Status) {
	if m.port != nil {
		_ = json.NewEncoder(m.port).Encode(s)
	}
}

// oneLine makes an error with the host's text short, and safe to show in a terminal.
func oneLine(text string) string {
	const most = 2000 // bytes
	return printable.OneLine(strings.ToValidUTF8(text[:min(len(text), most)], ""))
}

// deviceWait is how long the init waits for the disk, and for the network device.
const deviceWait = 20 * time.Second

// await calls find until it has a result or an error. After deviceWait, it returns missing.
func await[T any](ctx context.Context, missing error, find func() (*T, error)) (*T, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, deviceWait, missing)
	defer cancel()
	for {
		if found, err := find(); found != nil || err != nil {
			return found, err
		}
		if ctxtime.Sleep(ctx, 100*time.Millisecond) != nil {
			return nil, context.Cause(ctx)
		}
	}
}
