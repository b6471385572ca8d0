package pods

import (
	"context"
	"crypto/tls"
	"net"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"synod/internal/base/ctxtime"
	"synod/internal/crypto/identity"
	"synod/internal/managed/provision/endpoint"
	"synod/internal/net/transport"
	"synod/operator/api/v1alpha1"
)

const (
	// dropFor is how long a node without a response gets no new clients. The reconciler repeats its
	// calls of Drop more often.
	dropFor = 5 * time.Second
	// leaveTime is the time for the machines of the cluster to send new connections elsewhere.
	leaveTime = time.Second
	// serveTimeout bounds the check of an endpoint.
	serveTimeout = 2 * time.Second
)

// routes are the nodes to which a network's Services lead.
type routes struct {
	addresses []string // the first is the primary
	dropped   map[string]time.Time
	lost      func()
}

// endpoints implements endpoint.Provider with Services. They select pods by labels, so they lead to
// nodes that are ready also while no operator runs.
type endpoints struct{ d *Driver }

// Endpoints returns the addresses of the Driver's networks.
func (d *Driver) Endpoints() endpoint.Provider { return endpoints{d} }

// Open implements endpoint.Provider.
func (e endpoints) Open(ctx context.Context, network, _ string, lost func()) (endpoint.Endpoint, error) {
	k, err := keyOf(network)
	if err != nil {
		return nil, err
	}
	if _, err := e.d.service(ctx, k); err != nil {
		return nil, err
	}
	e.d.mu.Lock()
	defer e.d.mu.Unlock()
	e.d.state(k).routes = &routes{dropped: map[string]time.Time{}, lost: lost}
	return &serviceEndpoint{d: e.d, k: k, ctx: ctx}, nil
}

// serviceEndpoint implements endpoint.Endpoint.
type serviceEndpoint struct {
	d   *Driver
	k   key
	ctx context.Context //nolint:containedctx // the time until Close, for methods without a context
}

// Address implements endpoint.Endpoint. The load balancer's address counts only once all nodes have
// it in their certificates.
func (e *serviceEndpoint) Address() string {
	host := e.k.name + "." + e.k.namespace + ".svc"
	service, err := e.d.service(e.ctx, e.k)
	if err != nil {
		return hostPort(host, portService)
	}
	balancer := balancerOf(service)
	if balancer == "" {
		return hostPort(host, portService)
	}
	all, err := e.d.disks(e.ctx, e.k)
	if err != nil || slices.ContainsFunc(all, func(n disk) bool { return n.End == nil && n.Balancer != balancer }) {
		return hostPort(host, portService)
	}
	return hostPort(balancer, portService)
}

// NamedAddress implements endpoint.Endpoint.
func (e *serviceEndpoint) NamedAddress() string {
	resource, err := e.d.resource(e.ctx, e.k)
	if err != nil || resource == nil || resource.Spec.Service.Host == "" {
		return ""
	}
	return hostPort(resource.Spec.Service.Host, portService)
}

// Route implements endpoint.Endpoint.
func (e *serviceEndpoint) Route(addresses ...string) {
	e.change(func(r *routes) { r.addresses = addresses })
}

// Drop implements endpoint.Endpoint.
func (e *serviceEndpoint) Drop(address string) {
	e.change(func(r *routes) { r.dropped[address] = e.d.o.Now() })
}

// Leave implements endpoint.Endpoint. Kubernetes does not say which clients a node has: they notice
// when the node ends its connections.
func (e *serviceEndpoint) Leave(ctx context.Context, address string) {
	e.change(func(r *routes) {
		r.addresses = slices.DeleteFunc(slices.Clone(r.addresses), func(a string) bool { return a == address })
	})
	_ = ctxtime.Sleep(ctx, leaveTime)
}

// Close implements endpoint.Endpoint. The Services stay.
func (e *serviceEndpoint) Close() {
	e.d.mu.Lock()
	defer e.d.mu.Unlock()
	e.d.state(e.k).routes = nil
}

// change changes the routes, and applies them.
func (e *serviceEndpoint) change(how func(*routes)) {
	e.d.mu.Lock()
	r := e.d.state(e.k).routes
	if r != nil {
		how(r)
	}
	e.d.mu.Unlock()
	all, err := e.d.disks(e.ctx, e.k)
	if err == nil {
		e.d.direct(e.ctx, e.k, all)
	}
}

// direct labels the pods of a network as its routes want. Nodes repeats it.
func (d *Driver) direct(ctx context.Context, k key, all []disk) {
	d.mu.Lock()
	r := d.state(k).routes
	var to []string
	if r != nil {
		to = r.targets(d.o.Now())
	}
	d.mu.Unlock()
	if len(to) == 0 { // an operator that cannot reach any node must not close the network
		return
	}
	for _, n := range all {
		if n.pod == nil || n.pod.Status.PodIP == "" {
			continue
		}
		serves, role := "", ""
		if i := slices.Index(to, hostPort(n.pod.Status.PodIP, portClients)); i == 0 {
			serves, role = "true", v1alpha1.RolePrimary
		} else if i > 0 {
			serves, role = "true", v1alpha1.RoleBackup
		}
		if n.pod.Labels[v1alpha1.LabelServes] == serves && n.pod.Labels[v1alpha1.LabelRole] == role {
			continue
		}
		before := n.pod.DeepCopy()
		if serves != "" && n.pod.Labels[v1alpha1.LabelServes] == "" {
			metav1.SetMetaDataAnnotation(&n.pod.ObjectMeta, v1alpha1.AnnotationServesSince, d.o.Now().UTC().Format(time.RFC3339))
		}
		set(n.pod, v1alpha1.LabelServes, serves)
		set(n.pod, v1alpha1.LabelRole, role)
		if err := d.o.Client.Patch(ctx, n.pod, client.MergeFrom(before)); client.IgnoreNotFound(err) != nil && ctx.Err() == nil {
			d.o.Log.WarnContext(ctx, "failed to label pod; retrying", "network", k.String(), "node", n.ordinal, "err", err.Error())
		}
	}
}

// registering reports whether a pod has been in the Service for less than spec.service.minReadySeconds.
// A readiness gate cannot do this: load balancers add theirs only to pods that a Service selects from
// their creation on.
func (d *Driver) registering(n *v1alpha1.Network, pod *corev1.Pod) bool {
	if n == nil || n.Spec.Service.MinReadySeconds == 0 {
		return false
	}
	since, err := time.Parse(time.RFC3339, pod.Annotations[v1alpha1.AnnotationServesSince])
	return pod.Labels[v1alpha1.LabelServes] == "" || err == nil && d.o.Now().Sub(since).Abs() < time.Duration(n.Spec.Service.MinReadySeconds)*time.Second
}

func set(pod *corev1.Pod, label, value string) {
	if value == "" {
		delete(pod.Labels, label)
		return
	}
	pod.Labels[label] = value
}

// targets returns the addresses without those of nodes that do not respond, unless none is left.
func (r *routes) targets(now time.Time) []string {
	well := slices.DeleteFunc(slices.Clone(r.addresses), func(a string) bool {
		at, ok := r.dropped[a]
		return ok && now.Sub(at) < dropFor
	})
	if len(well) == 0 {
		return r.addresses
	}
	return well
}

// Serves implements endpoint.Endpoint. It also stores the certificate for clients.
func (e *serviceEndpoint) Serves(ctx context.Context, certificate string, now time.Time) bool {
	pinned, err := identity.ParseCertPEM([]byte(certificate))
	if err != nil {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, serveTimeout)
	defer cancel()
	service, err := e.d.service(ctx, e.k)
	if err != nil {
		return false
	}
	host, _, err := net.SplitHostPort(e.Address())
	if err != nil {
		return false
	}
	// The cluster's own address of the Service: not every load balancer can be reached from inside.
	conn, err := e.d.o.Dial(ctx, "tcp", hostPort(service.Spec.ClusterIP, portService))
	if err != nil {
		return false
	}
	defer conn.Close()
	config := transport.Pinned(pinned)
	config.ServerName, config.Time = host, func() time.Time { return now }
	if err := tls.Client(conn, config).HandshakeContext(ctx); err != nil {
		return false
	}
	resource, err := e.d.resource(ctx, e.k)
	if err != nil || resource == nil {
		return false
	}
	if err := e.d.publish(ctx, e.k, resource, certificate); err != nil {
		e.d.o.Log.WarnContext(ctx, "failed to store the service certificate; retrying", "network", e.k.String(), "err", err.Error())
		return false
	}
	return true
}

// PodChanged wakes the reconciler of a pod's network if a node has ended or has become ready. before is
// nil for a new pod, after for one that was deleted.
func (d *Driver) PodChanged(before, after *corev1.Pod) {
	if before == nil || after != nil && hasEnded(before) == hasEnded(after) && ready(before) == ready(after) {
		return
	}
	k := key{before.Namespace, before.Labels[v1alpha1.LabelNetwork]}
	d.mu.Lock()
	s := d.state(k)
	if after == nil {
		delete(d.warned, before.UID)
		if why := disruption(before); why != "" {
			s.ended[before.Name] = why
		}
	}
	r := s.routes
	d.mu.Unlock()
	if r != nil {
		r.lost()
	}
}

func ready(pod *corev1.Pod) bool {
	return slices.ContainsFunc(pod.Status.Conditions, func(c corev1.PodCondition) bool {
		return c.Type == corev1.PodReady && c.Status == corev1.ConditionTrue
	})
}
