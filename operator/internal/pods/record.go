package pods

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"synod/internal/managed/provision/driver"
	"synod/operator/api/v1alpha1"
)

// record is what the driver knows about a node. It is in an annotation of the node's disk.
type record struct {
	Kind    driver.Kind `json:"kind"`
	Release string      `json:"release"`
	Image   string      `json:"image"`
	Args    []string    `json:"args,omitempty"` // before those of the node
	// Initdata is that of the release, encoded for Kata.
	Initdata string `json:"initdata,omitempty"`
	// Architecture is the CPU architecture that the release is for.
	Architecture string    `json:"architecture,omitempty"`
	Zone         string    `json:"zone,omitempty"` // the wanted one, until the pod has a machine
	Machine      string    `json:"machine,omitempty"`
	StartedAt    time.Time `json:"startedAt"`
	// NetworkSince is when the Network was created. It tells deleted networks of one name apart.
	NetworkSince time.Time `json:"networkSince,omitzero"`
	// Claim is the UID of the claim on which the node has run. A restored copy has another one.
	Claim types.UID `json:"claim,omitempty"`
	// Provisional is that of driver.NodeSpec.
	Provisional bool `json:"provisional,omitempty"`
	// Balancer is the address of the load balancer in the node's certificate.
	Balancer string `json:"balancer,omitempty"`
	// Placement limits its machines, if it is to replace a voter that shares one.
	Placement *driver.Placement `json:"placement,omitempty"`
	// Files has to be copied to the disk before the node starts.
	Files *files `json:"files,omitempty"`
	// Reader, Spare, LedgerFrom and Lent are those of driver.Node.
	Reader     bool   `json:"reader,omitempty"`
	Spare      bool   `json:"spare,omitempty"`
	LedgerFrom uint64 `json:"ledgerFrom,omitempty"`
	Lent       int    `json:"lent,omitempty"`
	// Volatile is the runtime class of a node whose files do not reach its disk.
	Volatile string `json:"volatile,omitempty"`
	// Ends is set once a recovery has read the disk.
	Ends driver.Ends `json:"ends,omitzero"`

	// What the node has reported.
	NodeID             string `json:"nodeID,omitempty"`
	ServiceCertificate string `json:"serviceCertificate,omitempty"`

	End *end `json:"end,omitempty"`
}

// unknown reports whether the node has not responded to all first requests yet.
func (r *record) unknown() bool {
	return r.NodeID == "" || r.Kind != driver.KindJoin && r.ServiceCertificate == ""
}

// files names what a new node needs on its disk: files of another node, of a deleted network or of a
// backup, or a snapshot.
type files struct {
	Node   int    `json:"node"`
	Before uint64 `json:"before,omitempty"` // only the ledger files before this entry
	Disk   string `json:"disk,omitempty"`   // of a deleted network
	Sealed bool   `json:"sealed,omitempty"`
	Target string `json:"target,omitempty"` // of a backup; without keys
	Secret string `json:"secret,omitempty"` // with the keys
	Share  string `json:"share,omitempty"`
	// Service is the fingerprint of the key that must have signed the backup.
	Service string `json:"service,omitempty"`
	// Store is the address of a store whose keys stay with the operator, and RenewAt when the pod gets new
	// presigned addresses.
	Store   string    `json:"store,omitempty"`
	RenewAt time.Time `json:"renewAt,omitzero"`
	// Snapshot and SizeBytes describe the file that the operator sends.
	Snapshot  string `json:"snapshot,omitempty"`
	SizeBytes int64  `json:"sizeBytes,omitempty"`

	list []byte // the content of Target, if that is a file: presigned addresses, or the key of a handover
}

// end is the end of a node.
type end struct {
	Why     string    `json:"why"`
	Said    string    `json:"said,omitempty"`
	At      time.Time `json:"at,omitzero"`
	Stopped bool      `json:"stopped,omitempty"` // the operator stopped it
	// Lost: its machine could not be reached, so its disk may be lost too.
	Lost bool `json:"lost,omitempty"`
}

// disk is a node's disk and its pods.
type disk struct {
	ordinal int
	record
	claim *corev1.PersistentVolumeClaim
	pod   *corev1.Pod // nil if there is none
	files *corev1.Pod // copies files to the disk
}

// isDeleted reports whether somebody has deleted the disk's claim. A deleted claim stays while a pod names it,
// but Kubernetes gives it to no new pod.
func (n *disk) isDeleted() bool { return n.claim.DeletionTimestamp != nil }

// retained reports whether a disk is kept without a node, such as that of a deleted network.
func retained(c *corev1.PersistentVolumeClaim) bool { return c.Labels[v1alpha1.LabelRetained] != "" }

// disksOf returns the key and the disks of a network.
func (d *Driver) disksOf(ctx context.Context, network string) (key, []disk, error) {
	k, err := keyOf(network)
	if err != nil {
		return k, nil, err
	}
	all, err := d.disks(ctx, k)
	return k, all, err
}

// diskOf returns the disk of a node, or nil if the network has none with this ordinal.
func (d *Driver) diskOf(ctx context.Context, k key, ordinal int) (*disk, error) {
	all, err := d.disks(ctx, k)
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(all, func(n disk) bool { return n.ordinal == ordinal })
	if i < 0 {
		return nil, nil
	}
	return &all[i], nil
}

// disks lists the nodes of a network by their ordinals, without those that are being removed.
func (d *Driver) disks(ctx context.Context, k key) ([]disk, error) {
	var claims corev1.PersistentVolumeClaimList
	var pods corev1.PodList
	of := []client.ListOption{client.InNamespace(k.namespace), client.MatchingFields{indexNetwork: k.name}}
	if err := d.o.Client.List(ctx, &pods, of...); err != nil {
		return nil, fmt.Errorf("list pods of %s: %w", k, err)
	}
	if err := d.o.Client.List(ctx, &claims, of...); err != nil {
		return nil, fmt.Errorf("list disks of %s: %w", k, err)
	}
	podOf := map[string]*corev1.Pod{}
	for i := range pods.Items {
		podOf[pods.Items[i].Name] = &pods.Items[i]
	}
	var all []disk
	for i := range claims.Items {
		c := &claims.Items[i]
		ordinal, err := strconv.Atoi(c.Labels[v1alpha1.LabelOrdinal])
		if err != nil || retained(c) {
			continue
		}
		n := disk{ordinal: ordinal, record: recordOf(c), claim: c, pod: podOf[c.Name], files: podOf[c.Name+taskFiles]}
		if n.isDeleted() && n.pod == nil {
			continue // only its volume is still being removed
		}
		all = append(all, n)
	}
	slices.SortFunc(all, func(a, b disk) int { return a.ordinal - b.ordinal })
	return all, nil
}

func recordOf(c *corev1.PersistentVolumeClaim) (r record) {
	if err := json.Unmarshal([]byte(c.Annotations[v1alpha1.AnnotationNode]), &r); err != nil {
		// A user has changed the annotation. The pod still says whether the node runs.
		return record{Kind: driver.KindJoin, StartedAt: c.CreationTimestamp.Time}
	}
	return r
}

// save stores the record of a node.
func (d *Driver) save(ctx context.Context, n *disk) error {
	n.Claim = cmp.Or(n.Claim, n.claim.UID)
	text, err := json.Marshal(n.record)
	if err != nil {
		return err
	}
	before := n.claim.DeepCopy()
	metav1.SetMetaDataAnnotation(&n.claim.ObjectMeta, v1alpha1.AnnotationNode, string(text))
	if err := d.o.Client.Patch(ctx, n.claim, client.MergeFrom(before)); err != nil {
		return fmt.Errorf("record the state of node %d: %w", n.ordinal, err)
	}
	return nil
}
