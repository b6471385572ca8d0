package process

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"synod/internal/base/ctxtime"
	"synod/internal/managed/backup/nodefiles"
	"synod/internal/managed/provision/driver"
	"synod/internal/store/takeover"
	"synod/internal/store/wholefile"
)

const (
	// termGrace is how long a node may take to stop after SIGTERM. A primary needs up to a second
	// to hand over.
	termGrace = 10 * time.Second
	// killGrace is how long a process may take to end after SIGKILL.
	killGrace = 5 * time.Second
	// pollInterval is the time between two checks whether a process has ended.
	pollInterval = 5 * time.Millisecond
)

// Options apply to all nodes of a Driver.
type Options struct {
	// Dir is the directory for all files. New creates it if necessary.
	Dir string
	// Parent is the path of a binary that calls RunParent if its first argument is ParentCommand.
	Parent string
	// LogLevel is the level of the nodes' logs; default info.
	LogLevel string
	// ElectionTimeout is the upper limit of the nodes' random election timeouts; default 2 s.
	ElectionTimeout time.Duration
	// LogSizeMax is the size in bytes at which a log file is rotated; default 16 MiB.
	// LogsMax is the number of older log files that are kept for each node; default 3.
	LogSizeMax int64
	LogsMax    int
	// Attestation is the part "attestation" of the nodes' configuration, if they run on AMD
	// SEV-SNP. Without it they are virtual, whatever the machine has. With it they do not start
	// without SEV-SNP, unless its require_hardware is false.
	Attestation json.RawMessage
	Limits      Limits
	// Launcher is nil if the binary of a release is the node's process.
	Launcher Launcher
}

// Driver runs nodes as processes. It implements driver.Driver.
type Driver struct {
	o     Options
	usage usage
}

// New returns a Driver. It also manages the nodes that an earlier Driver started in the same
// directory.
func New(o Options) (*Driver, error) {
	dir, err := filepath.Abs(o.Dir)
	if err != nil {
		return nil, fmt.Errorf("directory of networks: %w", err)
	}
	if err := wholefile.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("directory of networks: %w", err)
	}
	o.Dir = dir
	o.LogLevel = cmp.Or(o.LogLevel, "info")
	o.LogSizeMax = cmp.Or(o.LogSizeMax, 16<<20)
	o.LogsMax = cmp.Or(o.LogsMax, 3)
	if err := o.Limits.check(o.Launcher != nil); err != nil {
		return nil, err
	}
	if o.Attestation, err = attestation(o.Attestation); err != nil {
		return nil, err
	}
	finishAllRemovals(dir)
	return &Driver{o: o}, nil
}

var errName = errors.New("use 1 to 64 letters, digits and hyphens")

// network returns the directory of a network. It checks the name, which may come from a client.
func (d *Driver) network(name string) (string, error) {
	if name == "" || len(name) > 64 || strings.Trim(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-") != "" {
		return "", fmt.Errorf("network %q: %w", name, errName)
	}
	return filepath.Join(d.o.Dir, strings.ToLower(name)), nil
}

// home returns the directory of a node.
func (d *Driver) home(network string, ordinal int) string {
	return filepath.Join(d.o.Dir, strings.ToLower(network), "nodes", strconv.Itoa(ordinal))
}

// LogFile returns the name of a node's newest log file. Older files end with .1, .2 and so on.
func (d *Driver) LogFile(network string, ordinal int) string {
	return filepath.Join(d.o.Dir, strings.ToLower(network), "logs", strconv.Itoa(ordinal)+".log")
}

// Files implements driver.Local.
func (d *Driver) Files(network string, ordinals []int) nodefiles.Dirs {
	var src nodefiles.Dirs
	for _, ordinal := range ordinals {
		home := d.home(network, ordinal)
		src.Ledgers, src.Snapshots = append(src.Ledgers, filepath.Join(home, "ledger")), append(src.Snapshots, filepath.Join(home, "snapshots"))
	}
	src.Ledgers = append(src.Ledgers, d.kept(network))
	return src
}

// sealedService is the file in a node's sealed directory from which a service can resume
// (docs/reference/formats/sealed.md).
const sealedService = "service.sealed.json"

// Furthest implements driver.Driver.
func (d *Driver) Furthest(ctx context.Context, network string) (driver.Disk, error) {
	if err := d.Unpack(ctx, network); err != nil {
		return driver.Disk{}, err
	}
	all, err := d.ordinals(network)
	if err != nil {
		return driver.Disk{}, err
	}
	all = slices.DeleteFunc(all, func(ordinal int) bool { return halfPrepared(d.home(network, ordinal)) })
	ledgers := make([]string, len(all))
	for i, ordinal := range all {
		ledgers[i] = filepath.Join(d.home(network, ordinal), "ledger")
	}
	best, keep, tips := nodefiles.Furthest(ctx, ledgers)
	if best < 0 {
		return driver.Disk{}, d.noLedger(network, all)
	}
	if wasUnread(d.home(network, all[best])) {
		driver.KeepLater(tips, best, keep)
	}
	for i, ordinal := range all {
		err = recordEnds(d.home(network, ordinal), driver.Ends{Disk: tips[i]}, keep[i])
		if err != nil {
			return driver.Disk{}, fmt.Errorf("record the end of the ledger of node %d: %w", ordinal, err)
		}
	}
	disk := driver.Disk{Ordinal: all[best], Signer: takeover.LastSigner(ledgers[best])}
	// All nodes have sealed on this machine. One that had just joined, or that ended during a rekey, can have
	// the longest ledger without the secrets for it.
	others := slices.Delete(all, best, best+1)
	slices.Reverse(others)
	for _, ordinal := range append([]int{disk.Ordinal}, others...) {
		if exists(filepath.Join(d.home(network, ordinal), "sealed", sealedService)) {
			disk.Sealed = append(disk.Sealed, ordinal)
		}
	}
	return disk, nil
}

// halfPrepared reports whether a crash has interrupted Start before the node's process began. Its directory
// then has a part of another node's files, and nothing of its own.
func halfPrepared(home string) bool {
	lacks := func(name string) bool {
		_, err := os.Stat(filepath.Join(home, name))
		return errors.Is(err, fs.ErrNotExist)
	}
	return exists(filepath.Join(home, "node_data.json")) && lacks("spec.json") && lacks(ProcessFile)
}

func exists(name string) bool {
	_, err := os.Stat(name)
	return err == nil
}

// Networks implements driver.Driver.
func (d *Driver) Networks(context.Context) ([]string, error) {
	entries, err := os.ReadDir(d.o.Dir)
	if err != nil {
		return nil, fmt.Errorf("list networks: %w", err)
	}
	var names []string
	for _, e := range entries {
		if e.IsDir() {
			names = append(names, e.Name())
		}
	}
	return names, nil
}

// ordinals returns the nodes of a network that have a directory, in ascending order.
func (d *Driver) ordinals(network string) ([]int, error) {
	dir, err := d.network(network)
	if err != nil {
		return nil, err
	}
	entries, err := os.ReadDir(filepath.Join(dir, "nodes"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("list nodes: %w", err)
	}
	var all []int
	for _, e := range entries {
		if n, err := strconv.Atoi(e.Name()); err == nil && n >= 0 {
			all = append(all, n)
		}
	}
	slices.Sort(all)
	return all, nil
}

// Nodes implements driver.Driver. It also rotates large log files.
func (d *Driver) Nodes(_ context.Context, network string) ([]driver.Node, error) {
	all, err := d.ordinals(network)
	if err != nil {
		return nil, err
	}
	nodes := make([]driver.Node, 0, len(all))
	for _, ordinal := range all {
		n, err := d.node(network, ordinal)
		if err != nil {
			return nil, err
		}
		nodes = append(nodes, n)
		if err := d.rotate(network, ordinal); err != nil {
			return nil, err
		}
	}
	return nodes, nil
}

// Stop implements driver.Driver.
func (d *Driver) Stop(ctx context.Context, network string, ordinal int, keepData bool) error {
	if _, err := d.network(network); err != nil {
		return err
	}
	home := d.home(network, ordinal)
	l := &look{}
	p, ok := l.process(home)
	if l.err != nil {
		return fmt.Errorf("stop node %d: %w", ordinal, l.err) // it may run
	}
	if ok {
		if err := writeFile(filepath.Join(home, stoppedFile), nil); err != nil {
			return fmt.Errorf("stop node %d: %w", ordinal, err)
		}
	}
	if ok || p.Parent != nil { // the parent may still have to write the exit code
		if err := d.terminate(ctx, p); err != nil {
			return fmt.Errorf("stop node %d: %w", ordinal, err)
		}
	}
	if keepData {
		return nil
	}
	d.o.Limits.remove(network, ordinal)
	if wasUnread(home) {
		return d.moveTo(unreadDir, network, ordinal)
	}
	if err := removeHome(home); err != nil {
		return fmt.Errorf("remove node %d: %w", ordinal, err)
	}
	return nil
}

// terminate ends a process and its parent with SIGTERM, and with SIGKILL if they do not end in
// time. SIGCONT lets a process react that was suspended by a signal.
func (d *Driver) terminate(ctx context.Context, p found) error {
	for _, step := range []struct {
		signals []syscall.Signal
		grace   time.Duration
	}{
		{[]syscall.Signal{syscall.SIGTERM, syscall.SIGCONT}, termGrace},
		{[]syscall.Signal{syscall.SIGKILL}, killGrace},
	} {
		for _, s := range step.signals {
			for _, of := range []*found{&p, p.Parent} { // the parent ends after the node, and may be suspended too
				if of == nil || !(&look{}).runs(*of) {
					continue
				}
				if err := syscall.Kill(of.PID, s); err != nil && !errors.Is(err, syscall.ESRCH) {
					return fmt.Errorf("signal process %d: %w", of.PID, err)
				}
			}
		}
		l, deadline := &look{}, time.Now().Add(step.grace)
		there := func() bool { return l.runs(p) || p.Parent != nil && l.runs(*p.Parent) }
		for there() {
			if time.Now().After(deadline) {
				break
			}
			if err := ctxtime.Sleep(ctx, pollInterval); err != nil {
				return fmt.Errorf("wait for process %d to end: %w", p.PID, err)
			}
		}
		if l.err != nil {
			return l.err
		}
		if !there() && l.err == nil {
			return nil
		}
	}
	return fmt.Errorf("process %d still runs after SIGKILL", p.PID)
}

// StopAll stops the nodes of all networks at the same time, and keeps their files.
func (d *Driver) StopAll(ctx context.Context) error {
	networks, err := d.Networks(ctx)
	if err != nil {
		return err
	}
	var stopping sync.WaitGroup
	var mu sync.Mutex
	var errs []error
	for _, network := range networks {
		all, err := d.ordinals(network)
		if err != nil {
			return err
		}
		for _, ordinal := range all {
			// Goroutines: each stops one node. The caller waits.
			stopping.Go(func() {
				err := d.Stop(ctx, network, ordinal, true)
				mu.Lock()
				defer mu.Unlock()
				errs = append(errs, err)
			})
		}
	}
	stopping.Wait()
	return errors.Join(errs...)
}

// Remove implements driver.Driver.
func (d *Driver) Remove(_ context.Context, network string) error {
	dir, err := d.network(network)
	if err != nil {
		return err
	}
	if err := os.RemoveAll(dir); err != nil {
		return fmt.Errorf("remove network %s: %w", network, err)
	}
	return nil
}

// Signal sends a signal to the process of a node. Tests use it to kill and suspend nodes.
func (d *Driver) Signal(network string, ordinal int, s syscall.Signal) error {
	p, ok := (&look{}).process(d.home(network, ordinal))
	if !ok {
		return fmt.Errorf("node %d of %s is not running", ordinal, network)
	}
	return syscall.Kill(p.PID, s)
}

// RequestReplacement implements driver.Driver.
func (d *Driver) RequestReplacement(_ context.Context, network string, ordinal int, wanted bool) error {
	if _, err := d.network(network); err != nil {
		return err
	}
	home := d.home(network, ordinal)
	if _, err := os.Stat(home); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	mark := filepath.Join(home, "replace")
	if wanted {
		return writeFile(mark, nil)
	}
	if err := wholefile.Remove(mark); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("node %d of %s: %w", ordinal, network, err)
	}
	return nil
}

// writeFile writes a file completely or not at all. Only this user can read it.
func writeFile(name string, content []byte) error { return wholefile.Write(name, content, 0o600) }
