package pods

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path"
	"strconv"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"synod/internal/managed/provision/driver"
	"synod/operator/api/v1alpha1"
)

// balancerTimeout is how long the first node of a network waits for the address of its load
// balancer, so that the node's certificate has it.
const balancerTimeout = 5 * time.Minute

// Start implements driver.Driver.
func (d *Driver) Start(ctx context.Context, spec driver.NodeSpec) (driver.Node, error) {
	k, err := keyOf(spec.Network)
	if err != nil {
		return driver.Node{}, err
	}
	resource, err := d.resource(ctx, k)
	if err != nil {
		return driver.Node{}, err
	}
	if resource == nil {
		return driver.Node{}, fmt.Errorf("network %s does not exist", k.of())
	}
	prepare, err := d.filesOf(ctx, spec)
	if err != nil {
		return driver.Node{}, err
	}
	all, err := d.disks(ctx, k)
	if err != nil {
		return driver.Node{}, err
	}
	if len(all) == 0 { // publish needs the name later, when it cannot tell users
		if err := d.checkFree(ctx, k, k.name+suffixService, &corev1.ConfigMap{}); err != nil {
			return driver.Node{}, err
		}
	}
	if err := d.admitRuntime(ctx, k, resource, spec.Kind, all); err != nil {
		return driver.Node{}, err
	}
	if err := d.furnish(ctx, k, resource, all); err != nil {
		return driver.Node{}, err
	}
	service, err := d.service(ctx, k.of())
	if err != nil {
		return driver.Node{}, err
	}
	balancer := balancerOf(service)
	if balancer == "" && wantsBalancer(service) && d.o.Now().Sub(service.CreationTimestamp.Time) < balancerTimeout {
		return driver.Node{}, fmt.Errorf("waiting for the address of the load balancer of Service %s, which has to be in the node's certificate", service.Name)
	}
	release := &v1alpha1.Release{}
	if err := d.o.Client.Get(ctx, client.ObjectKey{Name: spec.Release.Name}, release); err != nil {
		return driver.Node{}, fmt.Errorf("read release %s: %w", spec.Release.Name, err)
	}
	if spec.Kind == driver.KindStart && k == k.of() { // a network that exists keeps getting nodes
		err = checkAttested(resource, release)
		if err != nil {
			return driver.Node{}, err
		}
	}
	n := &disk{record: record{
		Kind: spec.Kind, Release: spec.Release.Name, Image: spec.Release.Image, Args: spec.Release.Args, Zone: spec.Zone, Balancer: balancer,
		StartedAt: d.o.Now().UTC(), Files: prepare, Architecture: release.Spec.Architecture, Spare: spec.Join.History != nil,
		NetworkSince: resource.CreationTimestamp.UTC(), Reader: spec.Join.Reader, Placement: spec.Placement, Provisional: spec.Provisional,
	}}
	if n.Initdata, err = d.initdataOf(ctx, k, resource, release); err != nil {
		return driver.Node{}, err
	}
	if h := spec.Join.History; h != nil {
		if err := d.lend(ctx, all, h.Node); err != nil {
			return driver.Node{}, err
		}
	}
	fetched := "" // the directory with a snapshot
	if spec.Join.FetchSnapshot != nil && n.Files == nil {
		fetched, err = os.MkdirTemp(d.o.Scratch, "snapshot-")
		if err != nil {
			return driver.Node{}, err
		}
		defer os.RemoveAll(fetched) //nolint:errcheck // the next start of the operator removes what stays
		n.Files, err = d.snapshotOf(ctx, spec.Join, fetched)
		if err != nil {
			return driver.Node{}, err
		}
	}
	if err := d.makeDisk(ctx, k, resource, all, n); err != nil {
		return driver.Node{}, err
	}
	hosts := names(k.of(), d.o.ClusterDomain, resource, balancer)
	if n.Reader {
		hosts = append(hosts, serviceNames(k, suffixReaders, d.o.ClusterDomain)...)
	}
	files, err := config(k, resource, n.ordinal, spec, service, hosts)
	if err == nil {
		err = d.makeConfig(ctx, k, resource, n, files)
	}
	if err == nil {
		err = d.startPod(ctx, k, resource, n)
	}
	if err == nil && n.Files != nil && n.Files.Snapshot != "" {
		err = d.handOver(ctx, k, resource, n, fetched)
	}
	if err != nil {
		// What cannot be removed now is listed by Nodes, as a node that has ended.
		return driver.Node{}, errors.Join(fmt.Errorf("start node %d: %w", n.ordinal, err), d.Stop(context.WithoutCancel(ctx), spec.Network, n.ordinal, false))
	}
	d.o.Events.Eventf(resource, nil, corev1.EventTypeNormal, "NodeStarted", "Start", "started node %s (%s) with release %s", k.node(n.ordinal), spec.Kind, spec.Release.Name)
	return driver.Node{
		Ordinal: n.ordinal, Kind: spec.Kind, Zone: spec.Zone, Release: spec.Release.Name, StartedAt: n.StartedAt,
		Alive: true, Waiting: "its pod was created just now", Spare: n.Spare, Reader: n.Reader, Placement: n.Placement,
	}, nil
}

// lend counts the new nodes that get the ledger files of a stopped one.
func (d *Driver) lend(ctx context.Context, all []disk, ordinal int) error {
	for i := range all {
		if n := &all[i]; n.ordinal == ordinal && n.End != nil {
			n.Lent++
			return d.save(ctx, n)
		}
	}
	return fmt.Errorf("node %d is not a stopped node of this network", ordinal)
}

// startPod creates the pod of a new node, or first the one that copies files to its disk.
func (d *Driver) startPod(ctx context.Context, k key, resource *v1alpha1.Network, n *disk) error {
	if n.Files != nil {
		return d.createPod(ctx, d.filesPod(k, resource, n))
	}
	return d.createPod(ctx, d.pod(k, resource, n))
}

// makeDisk creates the disk of a new node, and gives the node its ordinal.
func (d *Driver) makeDisk(ctx context.Context, k key, resource *v1alpha1.Network, all []disk, n *disk) error {
	text, err := json.Marshal(n.record)
	if err != nil {
		return err
	}
	next := 0
	for _, other := range all {
		next = max(next, other.ordinal+1)
	}
	if k == k.of() {
		if noted, err := strconv.Atoi(resource.Annotations[v1alpha1.AnnotationNext]); err == nil {
			next = max(next, noted)
		}
	}
	for ; ; next++ {
		if err := d.noteOrdinal(ctx, k, resource, next+1); err != nil {
			return err
		}
		n.ordinal, n.claim = next, d.claim(k, resource, next)
		n.claim.Annotations = map[string]string{v1alpha1.AnnotationNode: string(text)}
		err := d.o.Client.Create(ctx, n.claim)
		if apierrors.IsAlreadyExists(err) {
			continue // a disk that an earlier network of this name has left
		}
		if err != nil {
			return fmt.Errorf("create the disk of node %d: %w", next, err)
		}
		return nil
	}
}

// noteOrdinal stores the ordinal of the next node, before the present one is used. Temporary networks
// are removed as a whole, and need no note.
func (d *Driver) noteOrdinal(ctx context.Context, k key, resource *v1alpha1.Network, next int) error {
	if k != k.of() {
		return nil
	}
	before := resource.DeepCopy()
	metav1.SetMetaDataAnnotation(&resource.ObjectMeta, v1alpha1.AnnotationNext, strconv.Itoa(next))
	if err := d.o.Client.Patch(ctx, resource, client.MergeFrom(before)); err != nil {
		return fmt.Errorf("store the number of the next node: %w", err)
	}
	return nil
}

// makeConfig creates the ConfigMap of a node. Presigned addresses, or the key of a handover, get one of their own, which
// goes once the files are copied: with the addresses, everybody who may read ConfigMaps can fetch the backup.
func (d *Driver) makeConfig(ctx context.Context, k key, resource *v1alpha1.Network, n *disk, files map[string]string) error {
	create := func(name string, data map[string]string, binary map[string][]byte) error {
		return d.o.Client.Create(ctx, &corev1.ConfigMap{
			ObjectMeta: metav1.ObjectMeta{
				Name: name, Namespace: k.namespace, Labels: nodeLabels(k, n.ordinal), OwnerReferences: []metav1.OwnerReference{owner(resource)},
			},
			Immutable: new(binary == nil), Data: data, BinaryData: binary, // addresses are renewed
		})
	}
	if n.Files != nil && n.Files.list != nil {
		if err := create(k.node(n.ordinal)+taskFiles, nil, map[string][]byte{path.Base(n.Files.Target): n.Files.list}); err != nil {
			return err
		}
	}
	return create(k.node(n.ordinal), files, nil)
}
