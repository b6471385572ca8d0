package launcher

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"synod/internal/node/memory"
	"synod/internal/store/wholefile"
)

// StopTimeout is how long a node may take to stop before it is killed, unless Options says otherwise.
const StopTimeout = 30 * time.Second

// Options says how to run the process of a node.
type Options struct {
	Binary      string   // "" runs this program as "synod node"
	Env         []string // the whole environment; nil for that of this process
	LogLevel    string   // "" for the node's default
	Log         string   // file to which the output is appended; "" for LogFile in the node's directory
	Stderr      *os.File // gets standard error; nil to have that in the log too
	StopTimeout time.Duration
	// Sharing is the number of nodes that share this machine's memory; see MemoryShare.
	Sharing int
	// OwnGroup keeps Ctrl-C in a terminal from the node, so that the caller can stop its nodes in order.
	OwnGroup bool
	// EndsWithCaller has Linux kill the node when this process ends, also if that is killed.
	EndsWithCaller bool
	// PipeLog lets this process write the log, so that a limit on the size of the node's files spares it.
	PipeLog bool
}

// Node is a node that was started. Its methods are safe for concurrent use.
type Node struct {
	Dir     string
	Log     string // name of its log
	Config  Config
	Process *os.Process // nil for a node from Go

	cancel context.CancelFunc
	killed atomic.Bool
	done   chan struct{}
	err    error // valid once done is closed
}

// Start writes a configuration into dir, which it makes if necessary, and starts a node there. It does
// not wait for the node. The caller must call Stop or Kill.
func Start(dir string, cfg Config, o Options) (*Node, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, fmt.Errorf("find directory: %w", err)
	}
	if err := wholefile.MkdirAll(dir, 0o755); err != nil {
		return nil, fmt.Errorf("make directory: %w", err)
	}
	if err := cfg.Write(dir); err != nil {
		return nil, err
	}
	cmd, err := o.command(dir)
	if err != nil {
		return nil, err
	}
	log, err := OpenLog(cmp.Or(o.Log, filepath.Join(dir, LogFile)))
	if err != nil {
		return nil, err
	}
	cmd.Stdout = log
	if o.PipeLog {
		cmd.Stdout = io.MultiWriter(log) // package exec makes a pipe for all but files
	}
	cmd.Stderr = cmd.Stdout
	if o.Stderr != nil {
		cmd.Stderr = o.Stderr
	}
	started := make(chan error)
	n := Go(dir, log.Name(), func(ctx context.Context) error {
		// Linux takes the end of the thread that has started a process for the end of its parent.
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		err := cmd.Start()
		started <- err
		if err != nil {
			return err
		}
		release := context.AfterFunc(ctx, func() { terminate(cmd.Process, cmp.Or(o.StopTimeout, StopTimeout)) })
		defer release()
		return errors.Join(cmd.Wait(), log.Close())
	})
	err = <-started
	if err != nil {
		return nil, errors.Join(fmt.Errorf("start a node: %w", err), log.Close())
	}
	n.Config, n.Process = cfg, cmd.Process
	return n, nil
}

// MemoryShare returns the bytes of memory for each node. It is 0 if the node finds its own limit: it has
// the machine to itself, or inherits GOMEMLIMIT, which then holds for each node.
func (o Options) MemoryShare() int64 {
	inherited := slices.ContainsFunc(o.environment(), func(entry string) bool {
		name, value, _ := strings.Cut(entry, "=")
		return name == memory.SourceVariable && value != ""
	})
	if o.Sharing <= 1 || inherited {
		return 0
	}
	return memory.Share(memory.Machine(), o.Sharing)
}

func (o Options) environment() []string {
	if o.Env == nil {
		return os.Environ()
	}
	return slices.Clone(o.Env)
}

func (o Options) command(dir string) (cmd *exec.Cmd, err error) {
	cmd = &exec.Cmd{Dir: dir, Env: o.Env, SysProcAttr: &syscall.SysProcAttr{Setpgid: o.OwnGroup}}
	share := o.MemoryShare()
	if share > 0 {
		cmd.Env = append(o.environment(), memory.Variable(share))
	}
	if o.EndsWithCaller {
		endWithParent(cmd.SysProcAttr)
	}
	if o.Binary == "" {
		cmd.Path, err = os.Executable()
		cmd.Args = []string{"synod", "node"}
	} else {
		cmd.Path, err = filepath.Abs(o.Binary)
		cmd.Args = []string{cmd.Path}
	}
	if err != nil {
		return nil, fmt.Errorf("find the node's binary: %w", err)
	}
	cmd.Args = append(cmd.Args, "--config", filepath.Join(dir, ConfigFile))
	if o.LogLevel != "" {
		cmd.Args = append(cmd.Args, "--log-level", o.LogLevel)
	}
	return cmd, nil
}

// terminate asks a process to end, and kills it after timeout. Signals fail only if it has ended.
func terminate(p *os.Process, timeout time.Duration) {
	_ = p.Signal(syscall.SIGTERM)
	_ = p.Signal(syscall.SIGCONT) // a paused process handles no signal
	time.AfterFunc(timeout, func() { _ = p.Kill() })
}

// Go runs a node that is no process of its own: one in this process, or in a virtual machine. Its files
// in dir have the default names. run must return soon after its context ends.
func Go(dir, log string, run func(context.Context) error) *Node {
	ctx, cancel := context.WithCancel(context.Background())
	n := &Node{Dir: dir, Log: log, cancel: cancel, done: make(chan struct{})}
	// Goroutine: runs the node. Stop and Kill end it, and wait.
	go func() {
		defer close(n.done)
		defer cancel()
		n.err = run(ctx)
	}()
	return n
}

// Done is closed when the node has ended.
func (n *Node) Done() <-chan struct{} { return n.done }

// ErrEnded is the cause of an error about a node that should be running.
var ErrEnded = errors.New("the node ended unexpectedly")

// Err returns nil while the node runs, and then ErrEnded with the reason.
func (n *Node) Err() error {
	select {
	case <-n.done:
	default:
		return nil
	}
	if n.err == nil {
		return ErrEnded
	}
	return fmt.Errorf("%w: %w", ErrEnded, n.err)
}

// ExitCode waits until the node's process has ended, and returns its exit code: -1 after a signal.
func (n *Node) ExitCode() int {
	<-n.done
	if n.err == nil {
		return 0
	}
	if exit, ok := errors.AsType[*exec.ExitError](n.err); ok {
		return exit.ExitCode()
	}
	return -1
}

// Stop asks the node to end, and waits. It returns the node's failure, also an earlier one, unless Kill
// caused it.
func (n *Node) Stop() error {
	n.cancel()
	<-n.done
	if n.killed.Load() {
		return nil
	}
	return n.err
}

// StopAll is Stop for several nodes at the same time.
func StopAll(nodes []*Node) error {
	for _, n := range nodes {
		n.cancel()
	}
	var errs []error
	for _, n := range nodes {
		errs = append(errs, n.Stop())
	}
	return errors.Join(errs...)
}

// Kill ends the node's process without warning, like the loss of a machine, and waits.
func (n *Node) Kill() {
	if err := n.Process.Kill(); err == nil { // else it has ended by itself, which Stop reports
		n.killed.Store(true)
	}
	<-n.done
}

// Pause freezes the node's process. Its connections stay open, as with a machine that hangs.
func (n *Node) Pause() error { return n.Process.Signal(syscall.SIGSTOP) }

// Resume undoes Pause.
func (n *Node) Resume() error { return n.Process.Signal(syscall.SIGCONT) }
