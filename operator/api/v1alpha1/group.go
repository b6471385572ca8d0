package v1alpha1

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

// Group is the API group of all resources, and the prefix of their labels and annotations.
const Group = "managed.synod"

// GroupVersion identifies this version of the resources.
var GroupVersion = schema.GroupVersion{Group: Group, Version: "v1alpha1"}

// Labels of the objects that belong to a network.
const (
	LabelNetwork = Group + "/network" // name of the Network
	LabelOrdinal = Group + "/ordinal" // number of the node; never used twice in one network
	LabelRole    = Group + "/role"    // RolePrimary or RoleBackup; only on pods that serve clients
	LabelServes  = Group + "/serves"  // "true" on pods that the Service for clients leads to
	LabelTask    = Group + "/task"    // what a pod does that runs no node, such as copying a disk
	// LabelReader is "true" on the pods of read replicas, and absent on others.
	LabelReader = Group + "/reader"
	// LabelLedger is on the disks of a ledger: its type. Only such a ledger can be restored from them.
	LabelLedger = Group + "/ledger"
	// LabelRetained is on the disks of a deleted network: "true". LabelNetwork has its name.
	LabelRetained = Group + "/retained"
	// LabelReplaced is on the disks from before a restore in place, next to LabelRetained: the UID of their
	// Network. They also get LabelUnread when its restored service is open.
	LabelReplaced = Group + "/replaced"
	// LabelUnread is on the disks that a recovery could not read: the UID of their Network. They get
	// LabelRetained when their nodes are removed.
	LabelUnread = Group + "/unread"
)

// LabelGroup is the label of a namespace in which the management API may create networks. Its value does
// not count.
const LabelGroup = Group + "/resource-group"

// LabelSchedule is the label of a Backup that a ScheduledBackup has made: the name of the schedule.
const LabelSchedule = Group + "/schedule"

// Lease is the name of the lease that the working operator holds.
const Lease = "synod-operator"

// LabelScope begins the labels of the lease that name the operator's namespaces. Their value is "true", or
// "false" for earlier ones. Without any that is true, it works in all.
const LabelScope = "scope." + Group + "/"

// ObserveEvery is the longest time between two writes of the status of a Network.
const ObserveEvery = 5 * time.Minute

// StatusMaxAge is the age from which the status of a Network is old: an operator has then missed two writes.
const StatusMaxAge = 2*ObserveEvery + time.Minute

// LeaseMaxAge is how long a Lease counts without a renewal. Operators renew it every two seconds: the rest
// is for clocks that differ.
const LeaseMaxAge = 30 * time.Second

// Values of LabelRole.
const (
	RolePrimary = "primary"
	RoleBackup  = "backup"
)

// Annotations that the management API writes: what Azure's clients know of a network, and
// Kubernetes has no field for.
const (
	AnnotationSubscription = Group + "/subscription"
	AnnotationGroup        = Group + "/resource-group"
	AnnotationLocation     = Group + "/location"
	AnnotationTags         = Group + "/tags" // JSON object
	AnnotationName         = Group + "/name" // with the upper-case letters that the client wrote
	AnnotationCreatedBy    = Group + "/created-by"
	AnnotationModifiedBy   = Group + "/modified-by"
	AnnotationModifiedAt   = Group + "/modified-at"
)

// Annotations in which the operator and the management API record their work on a network.
const (
	// AnnotationOperation has the running operation, JSON. It is written together with the change of
	// the network that the operation carries out, and removed after the end of the operation.
	AnnotationOperation = Group + "/operation"
	// AnnotationHandled has the desired state for which the last operation was started, JSON.
	AnnotationHandled = Group + "/handled"
	// AnnotationDeleted: the management API has deleted the network. The resource goes last, so that
	// the deletion can still be canceled.
	AnnotationDeleted = Group + "/deleted"
	// AnnotationBlocked: somebody has deleted the network despite its protection. Its disks then stay, whatever its policy says.
	AnnotationBlocked = Group + "/deletion-blocked"
	// AnnotationRestore has the backup that replaces the network's data, JSON, or null.
	AnnotationRestore = Group + "/restore"
	// AnnotationBackupChooser says who has set spec.backup.uri through the management API, JSON.
	AnnotationBackupChooser = Group + "/backup-chooser"
	// AnnotationRecord has the first record of an Operation, or the result of a Backup, JSON.
	AnnotationRecord = Group + "/record"
)

// A Network does not start while a deleted one with its name has left data that it would lack.
const (
	// ReasonEarlierData is the reason of its condition Ready.
	ReasonEarlierData = "EarlierData"
	// AnnotationIgnoreEarlier lets it start anyway. The value is the Network's UID, so that no manifest can have it.
	AnnotationIgnoreEarlier = Group + "/ignore-earlier-data"
)

// Annotations of the objects that belong to a network.
const (
	// AnnotationNode has the operator's own record of a node. It is on the node's disk.
	AnnotationNode = Group + "/node"
	// AnnotationClaim is on a node's PersistentVolume, beside LabelNetwork: what its claim was, JSON.
	AnnotationClaim = Group + "/claim"
	// AnnotationDelete is on a retained disk. "true" asks the operator to delete it with its volume.
	AnnotationDelete = Group + "/delete"
	// AnnotationReplace is on a node's pod. "true" asks the operator to replace the node.
	AnnotationReplace = Group + "/replace"
	// AnnotationSettings is on a node's pod: a hash of the settings with which it was made.
	AnnotationSettings = Group + "/settings"
	// AnnotationNext is on a Network: the number of its next node.
	AnnotationNext = Group + "/next-ordinal"
	// AnnotationDiskCheck is on a Network with a runtime class: whether what its pods write reaches their
	// disks. Without it, the operator checks again.
	AnnotationDiskCheck = Group + "/disk-check"
	// AnnotationNoInitdata is on a Network since a node with evidence has started without initdata, until
	// one starts with it.
	AnnotationNoInitdata = Group + "/no-initdata"
	// AnnotationPinned is on a pod that the operator has asked autoscalers to leave alone.
	AnnotationPinned = Group + "/pinned"
	// AnnotationServesSince is on a pod with LabelServes: when it got the label, RFC 3339.
	AnnotationServesSince = Group + "/serves-since"
)

// Names of Synod's container in the pods of a network. Admission webhooks may add other containers.
const (
	ContainerNode = "node"
	ContainerTask = "disk" // in pods with LabelTask
)

// ContainerOf returns the name of Synod's container in a pod of a network.
func ContainerOf(pod metav1.Object) string {
	if pod.GetLabels()[LabelTask] != "" {
		return ContainerTask
	}
	return ContainerNode
}

// FinalizerNodes keeps a deleted Network until its nodes have stopped.
const FinalizerNodes = Group + "/nodes"

// AddToScheme registers the resources.
func AddToScheme(s *runtime.Scheme) error {
	s.AddKnownTypes(GroupVersion,
		&Network{}, &NetworkList{}, &Backup{}, &BackupList{}, &ScheduledBackup{}, &ScheduledBackupList{},
		&Release{}, &ReleaseList{}, &Operation{}, &OperationList{})
	metav1.AddToGroupVersion(s, GroupVersion)
	return nil
}
