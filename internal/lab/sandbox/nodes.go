package sandbox

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"synod/internal/lab/launcher"
	"synod/internal/node/nodewire"
	"synod/internal/node/tee"
	"synod/internal/store/wholefile"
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
}

// stopTimeout is how long a node may take to stop before it is killed.
const stopTimeout = 10 * time.Second

// processOptions says how to run the i-th node as a process.
func (s *sandbox) processOptions(i int) launcher.Options {
	o := launcher.Options{
		Env: append(os.Environ(), tee.VirtualEnv), LogLevel: s.LogLevel, Log: s.logFile(i), StopTimeout: stopTimeout, OwnGroup: true,
		Sharing: s.Nodes + s.Readers,
		// To kill a sandbox is to kill its first node, whether or not that runs in this process. The others
		// go on, so that users can try a failover.
		EndsWithCaller: i == 0,
	}
	if s.native {
		o.Binary = s.App
	}
	return o
}

// join starts the sandbox's other nodes, which join the service while it opens,
// and waits until all of them vote or are read replicas.
func (r *service) join(ctx context.Context) error {
	count := r.s.Nodes + r.s.Readers
	if count == 1 {
		return nil
	}
	target, err := r.first.Address(ctx, joinInterface)
	if err != nil {
		return err
	}
	for i := 1; i < count; i++ {
		if err := r.startOther(i, target); err != nil {
			return err
		}
	}
	if err := r.first.Await(ctx, func() error { return r.checkJoined(ctx) }); err != nil {
		return fmt.Errorf("wait for %d nodes: %w", count, err)
	}
	for i, n := range r.others {
		if r.described[i].URL, err = n.URL(ctx); err != nil {
			return err
		}
	}
	return nil
}

func (r *service) checkJoined(ctx context.Context) error {
	if err := launcher.AllRunning(r.others); err != nil {
		return err
	}
	var consensus nodewire.Consensus
	if _, err := r.members.Client.Get(ctx, "/node/consensus", &consensus); err != nil {
		return err
	}
	d := consensus.Details
	if len(d.Configs) != 1 || len(d.Configs[0].Nodes) != r.s.Nodes || len(d.ReadReplicas) != r.s.Readers {
		return errors.New("some have not joined")
	}
	return nil
}

// startOther starts the i-th node, which joins at the address target.
func (r *service) startOther(i int, target string) error {
	o := &Node{Dir: r.s.nodeDir(i), Zone: zones[i%len(zones)], Reader: i >= r.s.Nodes}
	if err := wholefile.Mkdir(o.Dir, 0o755); err != nil {
		return fmt.Errorf("make directory: %w", err)
	}
	if err := writeZone(filepath.Join(o.Dir, nodeDataFile), o.Zone); err != nil {
		return err
	}
	cfg := r.s.config(i, o.Dir, launcher.JoinCommand(target, r.first.CertificateFile()))
	if o.Reader { // CCF's binaries do not know the key
		cfg.Set("command.join.reader", true)
	}
	r.s.complete(cfg)
	options := r.s.processOptions(i)
	// After a recovery, it joins from a snapshot. CCF's binaries refuse the key, and ignore the variable.
	if cfg.Get("ledger.fetch_missing_files") == nil {
		options.Env = append(options.Env, "SYNOD_FETCH_MISSING_FILES=true")
	}
	n, err := launcher.Start(o.Dir, cfg, options)
	if err != nil {
		return err
	}
	o.PID = n.Process.Pid
	r.others = append(r.others, n)
	r.described = append(r.described, o)
	return nil
}

func writeZone(name, zone string) error {
	text, err := json.Marshal(map[string]string{"zone": zone})
	if err == nil {
		err = wholefile.Write(name, text, 0o644)
	}
	if err != nil {
		return fmt.Errorf("write node data: %w", err)
	}
	return nil
}
