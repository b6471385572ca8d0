package guest

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"runtime/debug"

	"synod/internal/image/launch"
	"synod/internal/image/seatfiles"
	"synod/internal/seat"
	"synod/internal/store/wholefile"
)

// seatMemory is what the init keeps back from the node for the seat's work, in bytes.
const seatMemory = 24 << 20

// seatMachine implements seat.Machine. It belongs to the goroutine of seat.Run.
type seatMachine struct {
	*machine
	document []byte // the bound one
	options  launch.Options
	values   *launch.Seat
	config   seat.Config
	files    map[string][]byte // of the disk's root, for each node

	settings nodeSettings
	stopping func() bool // reports whether the machine stops
	exit     int         // of the node that was stopped for that
}

// prepareSeat reads all that the seat needs from the disk's root, and checks the seat's directory.
func prepareSeat(document []byte, o launch.Options, node *launch.Node) (*seatMachine, error) {
	s := &seatMachine{document: document, options: o, values: node.Seat, files: map[string][]byte{}}
	read := seatfiles.Reader(inputsOf(launch.DataDir))
	var err error
	s.config, err = seatfiles.Config(node.Seat, read)
	if err != nil {
		return nil, err
	}
	for _, name := range node.Files {
		s.files[name], err = read.Public(name)
		if err != nil {
			return nil, err
		}
	}
	err = adoptDir(launch.DataDir, launch.EndorsementsDir, nodeUser, nodeUser)
	if err != nil {
		return nil, err
	}
	return s, adoptSeatDir(launch.DataDir, launch.SeatDir, 0, nodeUser)
}

// runSeat keeps the seat filled until ctx ends. It returns the exit code of the node that it has then stopped, or 0.
func (m *machine) runSeat(ctx context.Context, s *seatMachine, settings nodeSettings) (int, error) {
	s.machine = m
	s.stopping = func() bool { return ctx.Err() != nil }
	s.settings = settings
	s.settings.memory -= min(seatMemory, settings.memory/2)
	debug.SetMemoryLimit(2 * seatMemory) // what the init has now, and what it keeps back
	err := m.hideDisk()
	if err != nil {
		return 0, err
	}
	s.config.Dir = launch.SeatDir
	s.config.Machine = s
	s.config.Log = m.log
	err = seat.Run(ctx, s.config)
	return s.exit, err
}

// Code implements seat.Machine. The only code is the image's.
func (*seatMachine) Code([]string) (string, error) { return "", nil }

// Start implements seat.Machine. The seat gives the node nothing but values and files, as a host does.
func (s *seatMachine) Start(l seat.Launch) (seat.Process, error) {
	values, err := s.values.NodeValues(l.Command, seat.NodeDataFile, l.CertificateDays)
	if err != nil {
		return nil, err
	}
	node, err := launch.Merge(s.document, values, s.options)
	if err != nil {
		return nil, err
	}
	fromHome := seatfiles.Reader(inputsOf(l.Dir))
	err = writeInputs(s.document, node, func(name string) ([]byte, error) {
		content, has := s.files[name]
		if has {
			return content, nil
		}
		return fromHome.Public(name)
	})
	if err != nil {
		return nil, err
	}
	err = showHome(l.Dir)
	if err != nil {
		return nil, errors.Join(err, hideHome())
	}
	debug.FreeOSMemory() // the seat may just have read a snapshot
	settings := s.settings
	settings.keep = func(name string, content []byte) error {
		return wholefile.Write(filepath.Join(l.Dir, name), content, 0o600)
	}
	ctx, cancel := context.WithCancel(context.Background())
	n := &seatNode{cancel: cancel, done: make(chan struct{}), machine: s}
	// Goroutine: ends with the node.
	go func() {
		defer close(n.done)
		defer cancel()
		n.code, n.err = s.runNode(ctx, settings)
		n.err = errors.Join(n.err, hideHome())
	}()
	return n, nil
}

// seatNode implements seat.Process.
type seatNode struct {
	cancel  func()
	machine *seatMachine
	done    chan struct{}
	code    int   // valid once done is closed
	err     error // too
}

func (n *seatNode) Done() <-chan struct{} { return n.done }

func (n *seatNode) Err() error {
	if n.err != nil {
		return n.err
	}
	return fmt.Errorf("exit code %d", n.code)
}

func (n *seatNode) Stop() {
	n.cancel()
	<-n.done
	if n.machine.stopping() {
		n.machine.exit = n.code
	}
}
