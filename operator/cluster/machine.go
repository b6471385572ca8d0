package cluster

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"
)

// machinesMax is the largest number of machines. Each one knows the way to all others from its start.
const machinesMax = 9

func machineName(n int) string { return fmt.Sprintf("m%d", n) }

// StopMachine ends everything on a machine at once, as a power cut does: its pods, its kubelet
// and its connections. Its disks stay. Machines have numbers from 1 on.
//
// Kubernetes notices after 10 s.
func (c *Cluster) StopMachine(n int) error {
	h, err := c.running(machineName(n))
	if err != nil {
		return err
	}
	c.set(n, nil)
	// First the cable: otherwise the kernel tells the other ends that connections are closed.
	err = c.control.run(context.Background(), "ip", "link", "delete", h.name)
	h.halt()
	return err
}

// StartMachine starts a stopped machine again. It returns when the machine is ready for pods.
func (c *Cluster) StartMachine(ctx context.Context, n int) error {
	if _, err := c.running(machineName(n)); err == nil || n < 1 || n > len(c.machines) {
		return fmt.Errorf("no machine %d is stopped", n)
	}
	if err := c.startMachine(ctx, n); err != nil {
		return err
	}
	return c.waitForMachine(ctx, n)
}

// AddMachine adds a machine to the zone of another one, and returns its number when it is ready for
// pods. To remove it, stop it and delete its Node.
func (c *Cluster) AddMachine(ctx context.Context, beside int) (int, error) {
	c.mu.Lock()
	n := len(c.machines) + 1
	if n > machinesMax || beside < 1 || beside >= n {
		c.mu.Unlock()
		return 0, fmt.Errorf("no room for machine %d beside machine %d", n, beside)
	}
	c.machines, c.zones = append(c.machines, nil), append(c.zones, c.zones[beside-1])
	c.mu.Unlock()
	if err := c.startMachine(ctx, n); err != nil {
		return 0, err
	}
	return n, c.waitForMachine(ctx, n)
}

// Load gives further images to all machines, as Options.Images does.
func (c *Cluster) Load(ctx context.Context, archives ...string) error {
	c.mu.Lock()
	c.images = append(c.images, archives...)
	machines := slices.Clone(c.machines)
	c.mu.Unlock()
	for _, h := range machines {
		if h == nil {
			continue // it loads them when it starts
		}
		if err := c.load(ctx, h); err != nil {
			return err
		}
	}
	return nil
}

// CutMachine cuts a machine off the network. Its pods run on. Kubernetes cannot tell this from a
// lost machine: after a forced delete, a pod runs until the machine is joined again.
func (c *Cluster) CutMachine(n int) error { return c.setCable(n, "down") }

// JoinMachine joins a machine to the network again.
func (c *Cluster) JoinMachine(n int) error { return c.setCable(n, "up") }

func (c *Cluster) setCable(n int, state string) error {
	h, err := c.running(machineName(n))
	if err != nil {
		return err
	}
	return c.control.run(context.Background(), "ip", "link", "set", h.name, state)
}

// running returns a machine that is not stopped.
func (c *Cluster) running(name string) (*host, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, h := range c.machines {
		if h != nil && h.name == name {
			return h, nil
		}
	}
	return nil, fmt.Errorf("no machine %s is running", name)
}

func (c *Cluster) set(n int, h *host) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.machines[n-1] = h
}

// startMachine starts a machine: its network, containerd, kubelet and kube-proxy.
func (c *Cluster) startMachine(ctx context.Context, n int) error {
	name := machineName(n)
	h, err := c.boot(name)
	if err != nil {
		return err
	}
	c.set(n, h)
	bootID := make([]byte, 16)
	_, _ = rand.Read(bootID)                                                                                                // never fails
	if err := os.WriteFile(filepath.Join(h.dir, "etc", "boot_id"), []byte(hex.EncodeToString(bootID)), 0o644); err != nil { //nolint:gosec // no secret
		return err
	}
	// The kubelet wants some settings of the kernel, and would change them for all processes of
	// this computer. It is shown files that have these settings.
	if err := h.run(ctx, "sh", "-ec", `
		mkdir -p /run/sysctl /var/log
		mount --bind $1/boot_id /proc/sys/kernel/random/boot_id
		for setting in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
			file=/run/sysctl/$(basename ${setting%=*})
			echo ${setting#*=} >$file
			mount --bind $file /proc/sys/${setting%=*}
		done
		mount --make-rshared / # for volumes that a pod mounts
		# Groups of an earlier start: the kubelet would look for their containers, for seconds each.
		find /sys/fs/cgroup/*/$2 -depth -type d -exec rmdir {} + 2>/dev/null || true
		for controller in /sys/fs/cgroup/*/; do
			[ $controller = /sys/fs/cgroup/unified/ ] || mkdir -p $controller$2
		done
		for setting in cpuset.cpus cpuset.mems; do
			cat /sys/fs/cgroup/cpuset/$setting >/sys/fs/cgroup/cpuset/$2/$setting
		done
		echo 1 >/proc/sys/net/ipv4/ip_forward
		for disk in /var/lib/disks/*.img; do
			[ -e $disk ] || continue
			mount $disk ${disk%.img}.fs
			mount --bind ${disk%.img}.fs/data ${disk%.img}
		done`, "sh", filepath.Join(h.dir, "etc"), c.group(n)); err != nil {
		return err
	}
	if err := c.connect(ctx, n, h); err != nil {
		return err
	}
	if err := c.startContainerd(ctx, n, h); err != nil {
		return err
	}
	if err := c.startKubelet(n, h); err != nil {
		return err
	}
	return c.load(ctx, h)
}

// group is the control group of a machine's pods.
func (c *Cluster) group(n int) string { return filepath.Base(c.dir) + "-" + machineName(n) }

func machineAddress(n int) string { return fmt.Sprintf("10.99.0.%d", 10+n) }

func machinePods(n int) string { return fmt.Sprintf("10.98.%d.0/24", n) }

// connect joins a machine's network to the others. No route leaves them.
func (c *Cluster) connect(ctx context.Context, n int, h *host) error {
	// The two ends of a cable: one in the switch, the other in the machine. The process number is
	// that of our own process table, which ip sees because it only enters the network.
	//nolint:gosec // a program of the test
	cable := exec.CommandContext(ctx, "nsenter", fmt.Sprintf("--net=/proc/%d/ns/net", c.control.first.Process.Pid), "sh", "-ec", `
		ip link add $1 type veth peer name eth0 netns $2
		ip link set $1 master br0 up
		ip route replace $3 via $4`, "sh", h.name, fmt.Sprint(h.first.Process.Pid), machinePods(n), machineAddress(n))
	if out, err := cable.CombinedOutput(); err != nil {
		return fmt.Errorf("connect %s: %w: %s", h.name, err, out)
	}
	script := fmt.Sprintf("ip addr add %s/24 dev eth0\nip link set eth0 up\nip route add default via %s\n", machineAddress(n), controlAddress) // the kubelet looks for a default route
	for other := 1; other <= machinesMax; other++ {
		if other != n {
			script += fmt.Sprintf("ip route add %s via %s\n", machinePods(other), machineAddress(other))
		}
	}
	return h.run(ctx, "sh", "-ec", script)
}

// startContainerd starts containerd.
func (c *Cluster) startContainerd(ctx context.Context, n int, h *host) error {
	pods, err := json.Marshal(map[string]any{"cniVersion": "1.0.0", "name": "pods", "plugins": []any{map[string]any{
		"type": "bridge", "bridge": "cni0", "isGateway": true, "ipMasq": false, "hairpinMode": true,
		"ipam": map[string]any{
			"type": "host-local", "ranges": [][]any{{map[string]string{"subnet": machinePods(n)}}}, "routes": []any{map[string]string{"dst": "0.0.0.0/0"}},
		},
	}}})
	if err != nil {
		return err
	}
	if _, err := h.write("10-pods.conflist", string(pods)); err != nil {
		return err
	}
	config, err := h.write("containerd.toml", fmt.Sprintf(`version = 2
disabled_plugins = ["io.containerd.snapshotter.v1.devmapper", "io.containerd.snapshotter.v1.btrfs", "io.containerd.snapshotter.v1.zfs", "io.containerd.snapshotter.v1.aufs"]
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "localhost/busybox:latest"
  netns_mounts_under_state_dir = true
  restrict_oom_score_adj = true # this machine may lack CAP_SYS_RESOURCE
  [plugins."io.containerd.grpc.v1.cri".cni]
    bin_dir = "%s/debian/usr/lib/cni"
    conf_dir = "%s/etc"
  [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
    runtime_type = "io.containerd.runc.v2"
`, c.cache, h.dir))
	if err != nil {
		return err
	}
	if err := h.begin("containerd", "--config", config); err != nil {
		return err
	}
	return poll(ctx, "containerd on "+h.name, func() error { return h.run(ctx, "ctr", "version") })
}

// load loads the images that a machine does not have yet.
func (c *Cluster) load(ctx context.Context, h *host) error {
	c.mu.Lock()
	images := slices.Clone(c.images)
	c.mu.Unlock()
	for _, image := range images {
		loaded := filepath.Join(h.dir, "var", "loaded-"+filepath.Base(image))
		if _, err := os.Stat(loaded); err == nil {
			continue
		}
		if err := h.run(ctx, "ctr", "--namespace", "k8s.io", "images", "import", image); err != nil {
			return err
		}
		if err := os.WriteFile(loaded, nil, 0o644); err != nil { //nolint:gosec // no secret
			return err
		}
	}
	return nil
}

func (c *Cluster) startKubelet(n int, h *host) error {
	config, err := h.write("kubelet.yaml", fmt.Sprintf(`apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
address: %s
containerRuntimeEndpoint: unix:///run/containerd/containerd.sock
cgroupDriver: cgroupfs
cgroupRoot: /%s
failCgroupV1: false
enforceNodeAllocatable: []
clusterDNS: [`+controlAddress+`]
clusterDomain: cluster.local
resolvConf: ""
oomScoreAdj: 0
makeIPTablesUtilChains: false
authentication: {anonymous: {enabled: false}, webhook: {enabled: true}, x509: {clientCAFile: %s}}
authorization: {mode: Webhook}
nodeStatusUpdateFrequency: 2s
nodeLeaseDurationSeconds: 10
syncFrequency: 10s
imageGCHighThresholdPercent: 100
imageGCLowThresholdPercent: 99
evictionHard: {memory.available: 100Mi, nodefs.available: 1%%, imagefs.available: 1%%}
`, machineAddress(n), c.group(n), c.keys.file("ca.crt")))
	if err != nil {
		return err
	}
	access, err := c.keys.kubeconfig("kubelet-"+h.name+".json", "system:node:"+h.name, apiServer)
	if err != nil {
		return err
	}
	if err := h.begin("kubelet", "--config="+config, "--kubeconfig="+access, "--hostname-override="+h.name, "--node-ip="+machineAddress(n),
		fmt.Sprintf("--node-labels=topology.kubernetes.io/region=here,topology.kubernetes.io/zone=zone-%d", c.zones[n-1])); err != nil {
		return err
	}
	return c.startProxy(h, h.name)
}

// startProxy starts kube-proxy, which makes the addresses of services work on a host.
func (c *Cluster) startProxy(h *host, machine string) error {
	access, err := c.keys.kubeconfig("proxy.json", "system:kube-proxy", apiServer)
	if err != nil {
		return err
	}
	config, err := h.write("proxy.yaml", fmt.Sprintf(`apiVersion: kubeproxy.config.k8s.io/v1alpha1
kind: KubeProxyConfiguration
mode: nftables
hostnameOverride: %s
clusterCIDR: %s
clientConnection: {kubeconfig: %s}
conntrack: {maxPerCore: 0, min: 0, tcpEstablishedTimeout: 0s, tcpCloseWaitTimeout: 0s}
`, machine, pods, access))
	if err != nil {
		return err
	}
	return h.begin("kube-proxy", "--config="+config)
}

// waitForMachine waits until Kubernetes reports the present start of a machine as ready.
func (c *Cluster) waitForMachine(ctx context.Context, n int) error {
	h, err := c.running(machineName(n))
	if err != nil {
		return err
	}
	bootID, err := os.ReadFile(filepath.Join(h.dir, "etc", "boot_id"))
	if err != nil {
		return err
	}
	return poll(ctx, h.name+" is ready", func() error {
		var node struct {
			Status struct {
				NodeInfo   struct{ BootID string }
				Conditions []struct{ Type, Status, Message string }
			}
		}
		if err := c.api(ctx, "GET", "/api/v1/nodes/"+h.name, nil, &node); err != nil {
			return err
		}
		if node.Status.NodeInfo.BootID != string(bootID) {
			return errors.New("its kubelet has not started")
		}
		for _, condition := range node.Status.Conditions {
			if condition.Type == "Ready" && condition.Status != "True" {
				return errors.New(condition.Message)
			}
		}
		return nil
	})
}

// poll repeats a check until it returns nil.
func poll(ctx context.Context, what string, check func() error) error {
	tick := time.NewTicker(100 * time.Millisecond)
	defer tick.Stop()
	for {
		err := check()
		if err == nil {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("waiting for %s: %w, last: %w", what, context.Cause(ctx), err)
		case <-tick.C:
		}
	}
}
