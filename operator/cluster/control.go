package cluster

import "context"

// Addresses of the cluster. They exist in its own networks only.
const (
	controlAddress = "10.99.0.1"
	apiServer      = controlAddress + ":6443"
	apiService     = "10.96.0.1"
	services       = "10.96.0.0/16" // 10.97.0.0/16 are their load balancers
	pods           = "10.98.0.0/16" // 10.98.N.0/24 on machine N
)

// startControl starts etcd, API server, controllers, scheduler, and the switch that joins the
// machines' networks.
func (c *Cluster) startControl(ctx context.Context) error {
	h, err := c.boot("control")
	if err != nil {
		return err
	}
	c.control = h
	if err := h.run(ctx, "sh", "-ec", `
		ip link add br0 type bridge
		ip addr add `+controlAddress+`/24 dev br0
		ip link set br0 up
		ip route add 10.96.0.0/15 dev br0 # kube-proxy replaces these addresses, but only if there is a route`); err != nil {
		return err
	}
	if c.network, err = openNetwork(h.first.Process.Pid); err != nil {
		return err
	}
	if err := h.begin("etcd", "--data-dir=/var/lib/etcd", "--unsafe-no-fsync"); err != nil {
		return err
	}
	k := c.keys
	return h.begin("kube-apiserver", "--etcd-servers=http://127.0.0.1:2379",
		"--bind-address=0.0.0.0", "--advertise-address="+controlAddress, "--secure-port=6443", "--service-cluster-ip-range="+services,
		"--tls-cert-file="+k.file("apiserver.crt"), "--tls-private-key-file="+k.file("apiserver.key"),
		"--client-ca-file="+k.file("ca.crt"), "--token-auth-file="+k.file("tokens.csv"), "--authorization-mode=Node,RBAC",
		"--kubelet-client-certificate="+k.file("kubelet-client.crt"), "--kubelet-client-key="+k.file("kubelet-client.key"),
		"--kubelet-preferred-address-types=InternalIP",
		"--service-account-issuer=https://kubernetes.default.svc",
		"--service-account-key-file="+k.file("accounts.crt"), "--service-account-signing-key-file="+k.file("accounts.key"),
		"--allow-privileged=true")
}

// startControllers starts what needs an API server that responds.
func (c *Cluster) startControllers() error {
	k := c.keys
	config, err := k.kubeconfig("controllers.json", "system:kube-controller-manager", apiServer)
	if err != nil {
		return err
	}
	if err := c.control.begin("kube-controller-manager",
		"--kubeconfig="+config, "--authentication-kubeconfig="+config, "--authorization-kubeconfig="+config, "--authentication-skip-lookup",
		"--bind-address=127.0.0.1", "--leader-elect=false", "--kube-api-qps=500", "--kube-api-burst=1000",
		"--controllers=*,-horizontal-pod-autoscaler-controller",
		"--use-service-account-credentials=true", "--service-account-private-key-file="+k.file("accounts.key"), "--root-ca-file="+k.file("ca.crt"),
		// A lost machine is noticed after 10 s, not after 50 s as by default.
		"--node-monitor-period=1s", "--node-monitor-grace-period=10s", "--pvclaimbinder-sync-period=2s"); err != nil {
		return err
	}
	if config, err = k.kubeconfig("scheduler.json", "system:kube-scheduler", apiServer); err != nil {
		return err
	}
	if err := c.control.begin("kube-scheduler",
		"--kubeconfig="+config, "--authentication-kubeconfig="+config, "--authorization-kubeconfig="+config, "--authentication-skip-lookup",
		"--bind-address=127.0.0.1", "--leader-elect=false"); err != nil {
		return err
	}
	// For webhooks, and for tests that dial services. It waits 30 s for the machine that it runs
	// on, if that is not one of the cluster's.
	return c.startProxy(c.control, machineName(1))
}
