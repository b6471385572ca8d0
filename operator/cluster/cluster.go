package cluster

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
)

// Options describe a cluster.
type Options struct {
	// Machines is their number: 3 if 0, and 9 at most. Each is in a zone of its own.
	Machines int
	// Images are archives of container images that every machine has from the start: as
	// containerd imports them, such as those of make release.
	Images []string
	// Logs is a directory for the logs of all processes, in place of those of an earlier cluster. If
	// it is "", they are lost with the cluster.
	Logs string
}

// Cluster is a running Kubernetes.
type Cluster struct {
	dir    string // for everything that the cluster writes
	logs   string
	cache  string   // with the binaries
	images []string // guarded by mu
	keys   *keys

	control  *host
	mu       sync.Mutex
	machines []*host // nil where one is stopped
	zones    []int   // of the machines
	network  network // of control

	cleaner    *exec.Cmd
	cleanerEnd io.Closer // the input of cleaner

	kubeconfig string
	client     *http.Client

	ended context.Context //nolint:containedctx // the time until Stop
	end   context.CancelFunc
	tasks sync.WaitGroup
}

// Start starts a cluster, and returns when all machines are ready for pods. It takes about 10 s.
// The context limits the start only: call Stop to end the cluster.
func Start(ctx context.Context, o Options) (*Cluster, error) {
	o.Machines = cmp.Or(o.Machines, 3)
	binaries, err := Binaries(ctx)
	if err != nil {
		return nil, err
	}
	if o.Machines > machinesMax {
		return nil, fmt.Errorf("%d machines: %d are possible", o.Machines, machinesMax)
	}
	cache := filepath.Dir(binaries)
	c := &Cluster{cache: cache, machines: make([]*host, o.Machines), images: []string{filepath.Join(cache, "busybox.tar")}}
	for n := range o.Machines {
		c.zones = append(c.zones, n+1)
	}
	for _, image := range o.Images {
		absolute, err := filepath.Abs(image)
		if err != nil {
			return nil, err
		}
		c.images = append(c.images, absolute)
	}
	if o.Logs != "" {
		if c.logs, err = filepath.Abs(o.Logs); err != nil {
			return nil, err
		}
	}
	c.ended, c.end = context.WithCancel(context.Background())
	if err := c.start(ctx); err != nil {
		return nil, errors.Join(fmt.Errorf("start a cluster: %w%s", err, c.lastLines()), c.Stop())
	}
	return c, nil
}

func (c *Cluster) start(ctx context.Context) error {
	var err error
	if c.dir, err = os.MkdirTemp("", "synod-kube-"); err != nil {
		return err
	}
	if err := c.startCleaner(); err != nil {
		return err
	}
	c.logs = cmp.Or(c.logs, filepath.Join(c.dir, "logs"))
	if c.keys, err = newKeys(filepath.Join(c.dir, "keys")); err != nil {
		return err
	}
	if err := c.startControl(ctx); err != nil {
		return err
	}
	if err := c.connectClients(); err != nil {
		return err
	}
	var starts sync.WaitGroup
	failures := make([]error, len(c.machines)+1)
	starts.Go(func() {
		if failures[0] = poll(ctx, "the API server", func() error { return c.api(ctx, "GET", "/readyz", nil, nil) }); failures[0] == nil {
			failures[0] = c.startControllers()
		}
	})
	for n := 1; n <= len(c.machines); n++ {
		starts.Go(func() { failures[n] = c.startMachine(ctx, n) })
	}
	starts.Wait()
	if err := errors.Join(failures...); err != nil {
		return err
	}
	for n := 1; n <= len(c.machines); n++ {
		if err := c.waitForMachine(ctx, n); err != nil {
			return err
		}
	}
	// Without it, pods are refused.
	if err := poll(ctx, "the first service account", func() error {
		return c.api(ctx, "GET", "/api/v1/namespaces/default/serviceaccounts/default", nil, nil)
	}); err != nil {
		return err
	}
	return errors.Join(c.serveNames(), c.startCloud(ctx))
}

// startCleaner starts a process that removes the cluster's directory and control groups, when
// this process closes its input or crashes.
func (c *Cluster) startCleaner() error {
	script := `
		cat
		for attempt in $(seq 100); do # the last processes may still be ending
			groups=$(find /sys/fs/cgroup -maxdepth 2 -name "$(basename "$1")-*")
			[ -n "$groups" ] || break
			find $groups -depth -type d -exec rmdir {} + 2>/dev/null || sleep 0.1
		done
		rm -rf "$1"`
	c.cleaner = exec.Command("sh", "-c", script, "sh", c.dir)  //nolint:gosec,noctx // it outlives this process; a program of the test
	c.cleaner.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // Ctrl-C must not end it
	end, err := c.cleaner.StdinPipe()
	if err != nil {
		return err
	}
	c.cleanerEnd = end
	return c.cleaner.Start()
}

// Stop ends everything that belongs to the cluster, and removes its files.
func (c *Cluster) Stop() error {
	c.end()
	c.tasks.Wait()
	var halts sync.WaitGroup
	for _, h := range append(c.machines, c.control) {
		if h != nil {
			halts.Go(h.halt)
		}
	}
	halts.Wait()
	if c.network.file != nil {
		_ = c.network.file.Close()
	}
	if c.cleaner == nil || c.cleaner.Process == nil {
		return nil
	}
	_ = c.cleanerEnd.Close()
	if err := c.cleaner.Wait(); err != nil {
		return fmt.Errorf("remove %s: %w", c.dir, err)
	}
	return nil
}

// connectClients makes the ways to the API server from outside.
func (c *Cluster) connectClients() error {
	address, err := c.Forward(apiServer)
	if err != nil {
		return err
	}
	if c.kubeconfig, err = c.keys.kubeconfig("admin.json", "admin", address); err != nil {
		return err
	}
	if _, err := c.keys.kubeconfig("inside.json", "admin", apiServer); err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(c.dir, "resolv.conf"), []byte("nameserver "+controlAddress+"\nsearch cluster.local\noptions ndots:5\n"), 0o644); err != nil { //nolint:gosec // no secret
		return err
	}
	trusted := x509.NewCertPool()
	trusted.AddCert(c.keys.ca)
	c.client = &http.Client{Transport: &http.Transport{DialContext: c.Dial, TLSClientConfig: &tls.Config{RootCAs: trusted}, ForceAttemptHTTP2: true}}
	return nil
}

func (c *Cluster) lastLines() string {
	var b strings.Builder
	for _, h := range append([]*host{c.control}, c.machines...) {
		if h != nil {
			b.WriteString(h.lastLines())
		}
	}
	return b.String()
}

// Binaries returns the directory with kubectl, kube-apiserver and etcd, and makes it if needed. A
// test that needs an API server only starts these faster with controller-runtime's envtest: the
// directory is its BinaryAssetsDirectory. Where Kubernetes is not built, the error says what to do.
func Binaries(ctx context.Context) (string, error) {
	root, err := os.Getwd()
	if err != nil {
		return "", err
	}
	for ; ; root = filepath.Dir(root) {
		script := filepath.Join(root, "operator/cluster/binaries")
		if _, err := os.Stat(script); err == nil {
			if out, err := exec.CommandContext(ctx, script).CombinedOutput(); err != nil { //nolint:gosec // a program of the test
				return "", fmt.Errorf("%s (%w)", bytes.TrimSpace(out), err)
			}
			return filepath.Join(root, ".cache/kubernetes/bin"), nil
		}
		if root == filepath.Dir(root) {
			return "", errors.New("operator/cluster/binaries is in no directory above: run this in a checkout of Synod")
		}
	}
}
