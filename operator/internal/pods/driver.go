package pods

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"synod/internal/managed/provision/backupjob"
	"synod/operator/api/v1alpha1"
)

// Options configure a Driver. The first fields, up to Image, are needed.
type Options struct {
	// Client reads from a cache that shows the client's own writes. The cache has an index for
	// pods, claims and volumes: see Index.
	Client client.Client
	// Logs returns the end of the log of Synod's container in a pod, and Warnings the events that warn
	// about a pod or a disk. See Reports.
	Logs     func(context.Context, *corev1.Pod) ([]byte, error)
	Warnings func(context.Context, client.Object) ([]corev1.Event, error)
	// Events tells users what happens to the nodes of a network.
	Events events.EventRecorder
	Log    *slog.Logger

	// SplitAddress returns the address of a backup store without its keys, and the Secret that has them.
	SplitAddress func(address string) (uri string, secret types.NamespacedName)
	// Presign returns a list with which a node of a network reads one backup without the keys of its
	// store. See backup.PresignBackup.
	Presign func(ctx context.Context, network, address, share string) ([]byte, error)

	// Image is the operator's own image. Its binary works on disks: see disks.go.
	Image string
	// Scratch is a directory for temporary copies of snapshots.
	Scratch string
	// Proxy has the operator's variables about proxies, as NAME=VALUE. Nodes get them too, and pods
	// that fetch a backup.
	Proxy []string
	// Direct reads from the API server, also the objects that the cache leaves out; nil is Client.
	Direct client.Reader
	// Namespace is the operator's own, and Labels select its pods. The networks' nodes accept its
	// connections.
	Namespace string
	Labels    map[string]string
	// Namespaces are those with networks; empty means all.
	Namespaces []string
	// ClusterDomain is the domain of the cluster's Services; default cluster.local.
	ClusterDomain string
	// AssignedUser: pods name no user and no group, because the cluster assigns them, as OpenShift does.
	AssignedUser bool
	// PullSecrets are the names of Secrets with which all pods fetch their images. They are in the
	// namespace of each network or, with CopyPullSecrets, in Namespace.
	PullSecrets     []string
	CopyPullSecrets bool
	// LogLevel is the level of the nodes' logs; default info.
	LogLevel string
	// Dial connects to pods and Services; nil is the network of this process.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
	// Now is the clock; nil is time.Now.
	Now func() time.Time
}

// Driver runs nodes as pods. It implements driver.Driver, and Endpoints returns a
// endpoint.Provider. The names of networks have the form NAMESPACE/NAME.
type Driver struct {
	o Options

	mu       sync.Mutex
	networks map[string]*network // guarded by mu, by key
	warned   map[types.UID]warning
}

// network is what a Driver remembers of a network. It can be lost at any time.
type network struct {
	furnished string // what furnish has applied last
	fixed     string // why disks that are too small cannot grow, "" if they can
	routes    *routes
	ended     map[string]string // why pods ended that are gone, by their names
}

// New returns a Driver. It also manages the nodes that an earlier Driver has started.
func New(o Options) *Driver {
	if o.Direct == nil {
		o.Direct = o.Client
	}
	o.ClusterDomain = cmp.Or(o.ClusterDomain, "cluster.local")
	o.LogLevel = cmp.Or(o.LogLevel, "info")
	if o.Dial == nil {
		o.Dial = (&net.Dialer{}).DialContext
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	return &Driver{o: o, networks: map[string]*network{}, warned: map[types.UID]warning{}}
}

// indexNetwork is the index of objects by the name of their network.
const indexNetwork = "network"

// Index adds the index that a Driver needs to a cache.
func Index(ctx context.Context, cache client.FieldIndexer) error {
	for _, kind := range []client.Object{&corev1.Pod{}, &corev1.PersistentVolumeClaim{}, &corev1.PersistentVolume{}} {
		if err := cache.IndexField(ctx, kind, indexNetwork, networkOf); err != nil {
			return err
		}
	}
	return nil
}

func networkOf(o client.Object) []string { return []string{o.GetLabels()[v1alpha1.LabelNetwork]} }

// key identifies a network.
type key struct{ namespace, name string }

func keyOf(network string) (key, error) {
	namespace, name, ok := strings.Cut(network, "/")
	if !ok || namespace == "" || name == "" {
		return key{}, fmt.Errorf("network %q: use NAMESPACE/NAME", network)
	}
	return key{namespace, name}, nil
}

func (k key) String() string { return k.namespace + "/" + k.name }

// of returns the network whose backup a temporary network tests, or the network itself.
func (k key) of() key { return key{k.namespace, strings.TrimPrefix(k.name, backupjob.Rehearsal)} }

func (k key) object(name string) types.NamespacedName {
	return types.NamespacedName{Namespace: k.namespace, Name: name}
}

// node returns the name of the objects of a node.
func (k key) node(ordinal int) string { return k.name + "-" + strconv.Itoa(ordinal) }

func (k key) labels() map[string]string { return map[string]string{v1alpha1.LabelNetwork: k.name} }

// state returns what the driver remembers of a network. The caller must hold d.mu.
func (d *Driver) state(k key) *network {
	n := d.networks[k.String()]
	if n == nil {
		n = &network{ended: map[string]string{}}
		d.networks[k.String()] = n
	}
	return n
}

// resource reads the Network that describes a network, nil if it does not exist.
func (d *Driver) resource(ctx context.Context, k key) (*v1alpha1.Network, error) {
	n := &v1alpha1.Network{}
	err := d.o.Client.Get(ctx, k.of().object(k.of().name), n)
	if apierrors.IsNotFound(err) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("read network %s: %w", k.of(), err)
	}
	return n, nil
}

// existing returns the key and the Network of a network that has to exist.
func (d *Driver) existing(ctx context.Context, network string) (key, *v1alpha1.Network, error) {
	k, err := keyOf(network)
	if err != nil {
		return k, nil, err
	}
	resource, err := d.resource(ctx, k)
	if resource == nil {
		return k, nil, errors.Join(err, fmt.Errorf("network %s does not exist", k))
	}
	return k, resource, nil
}

// Networks implements driver.Driver.
func (d *Driver) Networks(ctx context.Context) ([]string, error) {
	var claims corev1.PersistentVolumeClaimList
	if err := d.o.Client.List(ctx, &claims, client.HasLabels{v1alpha1.LabelNetwork}); err != nil {
		return nil, fmt.Errorf("list networks: %w", err)
	}
	names := map[string]bool{}
	for _, c := range claims.Items {
		if !retained(&c) {
			names[key{c.Namespace, c.Labels[v1alpha1.LabelNetwork]}.String()] = true
		}
	}
	return slices.Sorted(maps.Keys(names)), nil
}

// remove deletes an object. It returns no error if the object does not exist.
func (d *Driver) remove(ctx context.Context, o client.Object, options ...client.DeleteOption) error {
	return client.IgnoreNotFound(d.o.Client.Delete(ctx, o, options...))
}

// owner makes Kubernetes delete an object with its Network. Drains need a controller for each pod.
func owner(n *v1alpha1.Network) metav1.OwnerReference {
	return *metav1.NewControllerRef(n, v1alpha1.GroupVersion.WithKind("Network"))
}
