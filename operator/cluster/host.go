package cluster

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"

	"synod/internal/base/ctxtime"
)

// host is a computer of the cluster: processes with a network, mounts and process numbers of
// their own. Its /run is empty after each start; its /var is kept, as on a real disk.
//
// The kernel ends everything on a host when its first process ends. That one ends when its
// input is closed, so also when the process that made the host crashes.
type host struct {
	name  string
	dir   string // of the host: var and etc
	logs  string
	cache string // with the binaries

	first   *exec.Cmd
	power   io.Closer       // the input of first
	on      context.Context //nolint:containedctx // the time until halt
	off     context.CancelFunc
	running sync.WaitGroup
}

// boot starts a host that has no processes yet but the first.
func (c *Cluster) boot(name string) (*host, error) {
	h := &host{name: name, dir: filepath.Join(c.dir, name), logs: filepath.Join(c.logs, name), cache: c.cache}
	if _, err := os.Stat(h.dir); err != nil { // a new host
		if err := os.RemoveAll(h.logs); err != nil { // of an earlier cluster
			return nil, err
		}
	}
	for _, dir := range []string{filepath.Join(h.dir, "var"), filepath.Join(h.dir, "etc"), h.logs} {
		if err := os.MkdirAll(dir, 0o755); err != nil { //nolint:gosec // no secret
			return nil, err
		}
	}
	h.on, h.off = context.WithCancel(context.Background())
	// tini ends processes that have lost their parents. cat waits.
	h.first = exec.Command(filepath.Join(c.cache, "debian/usr/bin/tini-static"), "--", "cat") //nolint:gosec,noctx // the host outlives every context; a program of the test
	h.first.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNS | syscall.CLONE_NEWPID | syscall.CLONE_NEWNET | syscall.CLONE_NEWIPC, Setsid: true}
	power, err := h.first.StdinPipe()
	if err != nil {
		return nil, err
	}
	h.power = power
	if err := h.first.Start(); err != nil {
		return nil, fmt.Errorf("new namespaces, which need root: %w", err)
	}
	if err := h.run(context.Background(), "sh", "-ec", `
		mount --make-rprivate / # first: no other mount may reach the machine that we run on
		mount -t proc proc /proc
		mount -t tmpfs tmpfs /run
		mount --bind "$1" /var
		ip link set lo up`, "sh", filepath.Join(h.dir, "var")); err != nil {
		h.halt()
		return nil, err
	}
	return h, nil
}

// halt ends all processes of the host at once, as a power cut does. Its files stay.
func (h *host) halt() {
	h.off()
	_ = h.first.Process.Kill()
	_ = h.power.Close()
	_ = h.first.Wait() // the kernel lets it end after all others
	h.running.Wait()
}

// command returns a command that will run on the host.
func (h *host) command(ctx context.Context, name string, args ...string) *exec.Cmd {
	enter := []string{"--target", fmt.Sprint(h.first.Process.Pid), "--mount", "--net", "--pid", "--ipc", "--", name}
	cmd := exec.CommandContext(ctx, "nsenter", append(enter, args...)...) //nolint:gosec // a program of the test
	cmd.Env = []string{
		"HOME=/root", "LD_LIBRARY_PATH=" + h.cache + "/debian/usr/lib/x86_64-linux-gnu:" + h.cache + "/debian/usr/lib/aarch64-linux-gnu",
		"PATH=" + h.cache + "/bin:" + h.cache + "/debian/usr/bin:" + h.cache + "/debian/usr/sbin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
	}
	return cmd
}

// run runs a command on the host to its end.
func (h *host) run(ctx context.Context, name string, args ...string) error {
	out, err := h.command(ctx, name, args...).CombinedOutput()
	if err != nil {
		return fmt.Errorf("%s on %s: %w: %s", name, h.name, err, bytes.TrimSpace(out))
	}
	return nil
}

// begin starts a process that runs as long as the host, and starts it again if it ends. Its
// output goes to a file of its name.
func (h *host) begin(name string, args ...string) error {
	log, err := os.OpenFile(h.log(name), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644) //nolint:gosec // no secret
	if err != nil {
		return err
	}
	h.running.Go(func() {
		defer log.Close()
		for {
			cmd := h.command(h.on, name, args...)
			cmd.Stdout, cmd.Stderr = log, log
			err := cmd.Run()
			if ctxtime.Sleep(h.on, time.Second) != nil {
				return
			}
			fmt.Fprintf(log, "%s ended (%v): it starts again\n", name, err)
		}
	})
	return nil
}

func (h *host) log(name string) string { return filepath.Join(h.logs, name+".log") }

// write writes a configuration file of the host, and returns its path.
func (h *host) write(name, text string) (string, error) {
	file := filepath.Join(h.dir, "etc", name)
	return file, os.WriteFile(file, []byte(text), 0o600)
}

// lastLines returns the end of each log of the host, for an error.
func (h *host) lastLines() string {
	var b strings.Builder
	logs, _ := filepath.Glob(h.log("*")) // the pattern is valid
	for _, name := range logs {
		text, _ := os.ReadFile(name) //nolint:gosec // a file of the test; an unreadable log has no lines
		lines := strings.Split(strings.TrimSpace(string(text)), "\n")
		fmt.Fprintf(&b, "\n%s %s: %s", h.name, filepath.Base(name), strings.Join(lines[max(0, len(lines)-3):], "\n  "))
	}
	return b.String()
}
