package process

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"synod/internal/managed/provision/driver"
	"synod/internal/managed/provision/release"
	"synod/internal/node/memory"
	"synod/internal/store/wholefile"
)

// specFile is the content of spec.json: how a node was started.
type specFile struct {
	Kind      driver.Kind     `json:"kind"`
	Zone      string          `json:"zone"`
	Release   release.Release `json:"release"`
	StartedAt time.Time       `json:"startedAt"`
	Command   []string        `json:"command,omitempty"`
	Reader    bool            `json:"reader,omitempty"`
	Spare     bool            `json:"spare,omitempty"`

	MemoryBytes int64 `json:"memoryBytes,omitempty"` // 0 from releases up to 0.4.0

	NetworkSince time.Time `json:"networkSince,omitzero"` // zero from releases up to 0.5.0
	Provisional  bool      `json:"provisional,omitempty"`
}

// Start implements driver.Driver.
func (d *Driver) Start(ctx context.Context, spec driver.NodeSpec) (driver.Node, error) {
	dir, err := d.network(spec.Network)
	if err != nil {
		return driver.Node{}, err
	}
	if spec.Kind == driver.KindStart {
		// The saved ledger files belong to an earlier attempt that failed. They have other entries
		// with the same numbers.
		if err := d.DropKept(ctx, spec.Network); err != nil {
			return driver.Node{}, err
		}
	}
	bytes, err := d.memoryFor(spec)
	if err != nil {
		return driver.Node{}, fmt.Errorf("read the memory of earlier nodes: %w", err)
	}
	ordinal, err := d.reserveOrdinal(dir, spec.Network)
	if err != nil {
		return driver.Node{}, err
	}
	home := d.home(spec.Network, ordinal)
	for _, make := range []string{home, filepath.Join(dir, "logs")} {
		if err := wholefile.MkdirAll(make, 0o700); err != nil {
			return driver.Node{}, fmt.Errorf("make directory of node %d: %w", ordinal, err)
		}
	}
	if err := d.dropOldLogs(spec.Network); err != nil {
		return driver.Node{}, fmt.Errorf("drop old logs: %w", err)
	}
	command, err := d.prepare(ctx, home, ordinal, spec)
	if err != nil {
		return driver.Node{}, errors.Join(fmt.Errorf("prepare node %d: %w", ordinal, err), removeHome(home))
	}
	err = wholefile.WriteJSON(filepath.Join(home, "spec.json"), specFile{
		Kind: spec.Kind, Zone: spec.Zone, Release: spec.Release, StartedAt: time.Now().UTC(), Command: command, Reader: spec.Join.Reader,
		Spare: spec.Join.History != nil, MemoryBytes: bytes, NetworkSince: spec.NetworkSince, Provisional: spec.Provisional,
	})
	if err != nil {
		return driver.Node{}, err
	}
	if err := d.launch(home, spec, ordinal, bytes); err != nil {
		return driver.Node{}, errors.Join(fmt.Errorf("start node %d: %w", ordinal, err), removeHome(home))
	}
	// The node runs now, even if its state cannot be read.
	n, err := d.node(spec.Network, ordinal)
	if err != nil {
		n = driver.Node{Ordinal: ordinal, Kind: spec.Kind, Zone: spec.Zone, Release: spec.Release.Name, Reader: spec.Join.Reader, Alive: true}
	}
	return n, nil
}

// reserveOrdinal returns the next ordinal. It stores the following one first, so that no ordinal is
// used twice.
func (d *Driver) reserveOrdinal(dir, network string) (int, error) {
	for _, sub := range []string{"nodes", keptDir} {
		if err := wholefile.MkdirAll(filepath.Join(dir, sub), 0o700); err != nil {
			return 0, fmt.Errorf("make directory of network: %w", err)
		}
	}
	file := filepath.Join(dir, "next")
	next := 0
	text, err := os.ReadFile(file) //nolint:gosec // a file in the server's own directories
	switch {
	case err == nil:
		if next, err = strconv.Atoi(strings.TrimSpace(string(text))); err != nil || next < 0 {
			return 0, fmt.Errorf("%s contains %q instead of the number of the next node", file, text)
		}
	case !errors.Is(err, fs.ErrNotExist):
		return 0, fmt.Errorf("read next ordinal: %w", err)
	}
	all, err := d.ordinals(network)
	if err != nil {
		return 0, err
	}
	if len(all) > 0 {
		next = max(next, all[len(all)-1]+1)
	}
	return next, writeFile(file, []byte(strconv.Itoa(next+1)+"\n"))
}

// launch starts the parent, which starts the node.
func (d *Driver) launch(home string, spec driver.NodeSpec, ordinal int, memoryBytes int64) error {
	log, err := os.OpenFile(d.LogFile(spec.Network, ordinal), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return fmt.Errorf("open log: %w", err)
	}
	defer log.Close()
	result, resultWriter, err := os.Pipe()
	if err != nil {
		return err
	}
	defer result.Close()
	cmd := &exec.Cmd{
		Path: d.o.Parent, Args: []string{os.Args[0], ParentCommand, home}, Dir: home, Env: environment(d.o.Attestation),
		Stdout: log, Stderr: log, ExtraFiles: []*os.File{resultWriter},
		// Its own process group: Ctrl-C in a terminal must not end it.
		SysProcAttr: &syscall.SysProcAttr{Setpgid: true},
	}
	if memoryBytes > 0 {
		cmd.Env = append(cmd.Env, memory.Variable(memoryBytes))
	}
	release, err := d.o.Limits.apply(cmd, spec.Network, ordinal)
	if err == nil {
		err = cmd.Start()
		release()
	}
	_ = resultWriter.Close()
	if err != nil {
		return err
	}
	// Goroutine: ends with the node's parent process, which may outlive the driver.
	go func() { _ = cmd.Wait() }() // the parent itself writes the exit code of the node
	why, err := io.ReadAll(result)
	if len(why) > 0 {
		err = errors.New(string(why))
	}
	return err
}

func configFile(home string) string { return filepath.Join(home, "node.json") }

// prepare writes the configuration of a node, and the files that it names. It returns the node's command.
func (d *Driver) prepare(ctx context.Context, home string, ordinal int, spec driver.NodeSpec) (command []string, err error) {
	put := func(name string, content []byte) error { return writeFile(filepath.Join(home, name), content) }
	data, err := spec.NodeData(spec.Network, ordinal)
	if err != nil {
		return nil, fmt.Errorf("encode node data: %w", err)
	}
	if err := put("node_data.json", data); err != nil {
		return nil, err
	}
	config := d.o.NodeConfig(spec)
	switch spec.Kind {
	case driver.KindStart:
		err = d.prepareStart(config, put, spec)
	case driver.KindJoin:
		err = put("service_cert.pem", []byte(spec.Join.ServiceCertificate))
		if err == nil {
			err = d.prepareJoin(ctx, home, config, spec)
		}
		if err == nil && spec.Join.FetchSnapshot != nil {
			spec.Join.FetchSnapshot(ctx, filepath.Join(home, "snapshots"))
		}
	case driver.KindRecover:
		if err = put("previous_cert.pem", []byte(spec.Recover.PreviousCertificate)); err == nil {
			err = d.takeOver(ctx, home, spec.Network, spec.Recover)
		}
	default:
		err = fmt.Errorf("unknown kind of start: %q", spec.Kind)
	}
	command = append(append([]string{spec.Release.Path}, spec.Release.Args...), "--config", configFile(home), "--log-level", d.o.LogLevel)
	if err == nil && d.o.Launcher != nil {
		command, err = d.o.Launcher.Prepare(ctx, Launch{spec, ordinal, home, config, configFile(home)})
	}
	if err != nil {
		return nil, err
	}
	return command, wholefile.WriteJSON(configFile(home), config)
}
