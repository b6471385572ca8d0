package sandbox

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"

	"synod/internal/base/ctxtime"
	"synod/internal/node/nodewire"
	"synod/internal/node/tee"
)

// zones are the labels of a sandbox's nodes, in turn.
var zones = []string{"a", "b", "c"}

// Node is a node of the sandbox in a separate process. So it can be killed and stopped like
// a machine.
type Node struct {
	URL  string `json:"url"`
	PID  int    `json:"pid"`
	Zone string `json:"zone"`
	Dir  string `json:"dir"`
	// Reader: the node never votes.
	Reader bool `json:"reader,omitempty"`

	cmd  *exec.Cmd
	log  *os.File
	done chan struct{} // closed when the process has ended
}

// join starts the sandbox's other nodes, which join the service while it opens,
// and waits until all of them vote or are read replicas.
func (r *service) join(ctx context.Context) error {
	for i := 1; i < r.s.Nodes+r.s.Readers; i++ {
		o, err := r.startOther(i)
		if err != nil {
			return err
		}
		r.others = append(r.others, o)
	}
	if len(r.others) == 0 {
		return nil
	}
	c, _, err := r.asMembers()
	if err != nil {
		return err
	}
	defer c.Close()
	for {
		var consensus nodewire.Consensus
		_, err := c.Get(ctx, "/node/consensus", &consensus)
		if d := consensus.Details; err == nil && len(d.Configs) == 1 && len(d.Configs[0].Nodes) == r.s.Nodes && len(d.ReadReplicas) == r.s.Readers {
			return r.readAddresses(ctx)
		}
		if err := r.pause(ctx); err != nil {
			return fmt.Errorf("wait for %d nodes: %w", r.s.Nodes+r.s.Readers, err)
		}
	}
}

// pause is between two looks. It fails if waiting has no use any more.
func (r *service) pause(ctx context.Context) error {
	for _, o := range r.others {
		select {
		case <-o.done:
			return fmt.Errorf("a node ended: see %s", o.log.Name())
		default:
		}
	}
	return ctxtime.Sleep(ctx, 5*time.Millisecond)
}

// startOther starts the i-th node.
func (r *service) startOther(i int) (*Node, error) {
	o := &Node{Dir: r.s.nodeDir(i), Zone: zones[i%len(zones)], Reader: i >= r.s.Nodes, done: make(chan struct{})}
	if err := os.Mkdir(o.Dir, 0o755); err != nil {
		return nil, fmt.Errorf("make directory: %w", err)
	}
	path := func(name string) string { return filepath.Join(o.Dir, name) }
	if err := writeZone(path("node_data.json"), o.Zone); err != nil {
		return nil, err
	}
	config := r.s.config(i)
	config["node_data_json_file"] = path("node_data.json")
	join := object{"target_rpc_address": r.joins}
	if o.Reader { // binaries of earlier releases do not know the key
		join["reader"] = true
	}
	config["command"] = object{"type": "Join", "service_certificate_file": r.s.path("service_cert.pem"), "join": join}
	config["output_files"] = object{"pid_file": path("node.pid"), "rpc_addresses_file": path("rpc_addresses.json")}
	config = r.s.complete(config)
	if err := writeConfig(path("node.json"), config); err != nil {
		return nil, err
	}
	executable, args, err := r.s.nodeBinary()
	if err != nil {
		return nil, err
	}
	if o.log, err = os.OpenFile(r.s.logFile(i), os.O_RDWR|os.O_CREATE|os.O_TRUNC, 0o644); err != nil {
		return nil, fmt.Errorf("make log: %w", err)
	}
	o.cmd = &exec.Cmd{
		Path: executable, Args: append(args, "--config", path("node.json"), "--log-level", r.s.LogLevel),
		Dir: o.Dir, Env: append(os.Environ(), tee.VirtualEnv), Stdout: o.log, Stderr: o.log,
		// Ctrl-C in a terminal is for this process, which stops the others.
		SysProcAttr: &syscall.SysProcAttr{Setpgid: true},
	}
	// After a recovery, it joins from a snapshot. An application of release 0.1.0 refuses the key.
	if ledger, _ := config["ledger"].(object); ledger["fetch_missing_files"] == nil {
		o.cmd.Env = append(o.cmd.Env, "SYNOD_FETCH_MISSING_FILES=true")
	}
	if err := o.cmd.Start(); err != nil {
		return nil, errors.Join(fmt.Errorf("start a node: %w", err), o.log.Close())
	}
	o.PID = o.cmd.Process.Pid
	// Goroutine: ends with the process, which stopOthers stops.
	go func() {
		_ = o.cmd.Wait()
		close(o.done)
	}()
	return o, nil
}

func writeZone(name, zone string) error {
	text, err := json.Marshal(map[string]string{"zone": zone})
	if err == nil {
		err = os.WriteFile(name, text, 0o644)
	}
	if err != nil {
		return fmt.Errorf("write node data: %w", err)
	}
	return nil
}

// readAddresses notes where the other nodes listen.
func (r *service) readAddresses(ctx context.Context) error {
	for _, o := range r.others {
		for o.URL == "" {
			text, err := os.ReadFile(filepath.Join(o.Dir, "rpc_addresses.json"))
			var addresses map[string]string
			if err == nil && json.Unmarshal(text, &addresses) == nil {
				o.URL = urlOf(addresses["main"])
				break
			}
			if err := r.pause(ctx); err != nil {
				return err
			}
		}
	}
	return nil
}

// stopTimeout is how long a node may take to stop before it is killed.
const stopTimeout = 10 * time.Second

// stopOthers ends the other nodes. One that does not end by itself is killed.
func (r *service) stopOthers() error {
	var errs []error
	for _, o := range r.others {
		_ = o.cmd.Process.Signal(syscall.SIGTERM) // it may have ended
	}
	for _, o := range r.others {
		select {
		case <-o.done:
		case <-time.After(stopTimeout):
			_ = o.cmd.Process.Kill()
			<-o.done
		}
		errs = append(errs, o.log.Close())
	}
	return errors.Join(errs...)
}
