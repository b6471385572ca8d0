package sandbox

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"syscall"
	"time"

	"synod/internal/node/tee"
)

// isBinary reports whether a file is a binary for Linux: a node with a native application.
func isBinary(name string) bool {
	const magic = "\x7fELF"
	f, err := os.Open(name)
	if err != nil {
		return false
	}
	defer f.Close()
	begin := make([]byte, len(magic))
	_, err = io.ReadFull(f, begin)
	return err == nil && string(begin) == magic
}

// nodeBinary returns the binary of the nodes in processes of their own, and its first arguments.
func (s *sandbox) nodeBinary() (path string, args []string, err error) {
	if s.native {
		return s.App, []string{s.App}, nil
	}
	if path, err = os.Executable(); err != nil {
		return "", nil, fmt.Errorf("find this binary: %w", err)
	}
	return path, []string{"synod", "node"}, nil
}

// startBinary starts the first node as a process of a native application's binary.
func (r *service) startBinary(ctx, running context.Context) error {
	cmd := exec.CommandContext(running, r.s.App, "--config", r.s.path("node.json"), "--log-level", r.s.LogLevel)
	cmd.Dir, cmd.Env, cmd.Stdout, cmd.Stderr = r.s.dir, append(os.Environ(), tee.VirtualEnv), r.log, r.log
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // Ctrl-C in a terminal is for this process
	cmd.Cancel, cmd.WaitDelay = func() error { return cmd.Process.Signal(syscall.SIGTERM) }, stopTimeout
	if err := cmd.Start(); err != nil {
		r.ended <- err
		return fmt.Errorf("start the application: %w", err)
	}
	// Goroutine: ends with the process. service.stop waits.
	go func() {
		err := cmd.Wait()
		if running.Err() != nil {
			err = nil // it was stopped
		}
		r.ended <- err
	}()
	for {
		var addresses map[string]string
		text, err := os.ReadFile(r.s.path("rpc_addresses.json"))
		if err == nil && json.Unmarshal(text, &addresses) == nil {
			if r.certificate, err = os.ReadFile(r.s.path("service_cert.pem")); err == nil && bytes.Contains(r.certificate, []byte("\n-----END")) {
				r.url, r.joins = urlOf(addresses["main"]), addresses[joinInterface]
				return nil
			}
		}
		if err := r.look(ctx); err != nil {
			return r.s.explain(err)
		}
	}
}

// look is the time between two looks at the first node. It returns an error if the node has ended.
func (r *service) look(ctx context.Context) error {
	const pause = 3 * time.Millisecond
	select {
	case <-ctx.Done():
		return ctx.Err()
	case err := <-r.ended:
		return r.ending(err)
	case <-time.After(pause):
		return nil
	}
}
