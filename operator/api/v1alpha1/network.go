package v1alpha1

import (
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
)

// Network is a Synod network: nodes that run one service.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:subresource:scale:specpath=.spec.nodes,statuspath=.status.ready
// +kubebuilder:resource:shortName=snet,categories=synod
// +kubebuilder:printcolumn:name=Nodes,type=integer,JSONPath=.spec.nodes
// +kubebuilder:printcolumn:name=Ready,type=integer,JSONPath=.status.ready
// +kubebuilder:printcolumn:name=State,type=string,JSONPath=.status.state
// +kubebuilder:printcolumn:name=Release,type=string,JSONPath=.status.release
// +kubebuilder:printcolumn:name=Endpoint,type=string,JSONPath=.status.endpoint
// +kubebuilder:printcolumn:name=Age,type=date,JSONPath=.metadata.creationTimestamp
// +kubebuilder:printcolumn:name=Kind,type=string,JSONPath=.spec.kind,priority=1
// +kubebuilder:printcolumn:name=Reboot,type=string,JSONPath=.status.reboot.outcome,priority=1
// +kubebuilder:validation:XValidation:rule="size(self.metadata.name) <= 40",message="the name of a network has at most 40 characters, because the names of its nodes begin with it"
// +kubebuilder:validation:XValidation:rule="self.metadata.name.matches('^[a-z]([a-z0-9-]*[a-z0-9])?$')",message="the name of a network has lower-case letters, digits and hyphens, begins with a letter, and does not end with a hyphen: its Service has the same name"
// +kubebuilder:validation:XValidation:rule="!self.metadata.name.endsWith('-primary')",message="the name of a network cannot end with -primary: the Service for the primary of another network could have this name"
// +kubebuilder:validation:XValidation:rule="!has(oldSelf.status) || !has(oldSelf.status.serviceFingerprint) || (has(self.spec.constitution) && has(oldSelf.spec.constitution) ? self.spec.constitution == oldSelf.spec.constitution : (!has(self.spec.constitution) || size(self.spec.constitution) == 0) && (!has(oldSelf.spec.constitution) || size(oldSelf.spec.constitution) == 0))",message="the constitution cannot be changed here: its members change it with the proposal set_constitution"
// +kubebuilder:validation:XValidation:rule="!has(oldSelf.status) || !has(oldSelf.status.serviceFingerprint) || (has(self.spec.members) && has(oldSelf.spec.members) ? self.spec.members == oldSelf.spec.members : (!has(self.spec.members) || size(self.spec.members) == 0) && (!has(oldSelf.spec.members) || size(oldSelf.spec.members) == 0))",message="the members cannot be changed here: members add and remove members with proposals (set_member, remove_member)"
// +kubebuilder:validation:XValidation:rule="!has(oldSelf.status) || !has(oldSelf.status.serviceFingerprint) || ((has(self.spec.ledger) && has(self.spec.ledger.users) && size(self.spec.ledger.users) > 0) ? (has(oldSelf.spec.ledger) && has(oldSelf.spec.ledger.users) && size(oldSelf.spec.ledger.users) > 0) && self.spec.ledger.users == oldSelf.spec.ledger.users : !(has(oldSelf.spec.ledger) && has(oldSelf.spec.ledger.users) && size(oldSelf.spec.ledger.users) > 0))",message="the users of a ledger cannot be changed here: its administrators change them, or its members with the proposal set_ledger_user"
// +kubebuilder:validation:XValidation:rule="!has(oldSelf.status) || !has(oldSelf.status.serviceFingerprint) || (has(self.spec.afterReboot) && self.spec.afterReboot == 'SealedResume') == (has(oldSelf.spec.afterReboot) && oldSelf.spec.afterReboot == 'SealedResume') || (has(oldSelf.status.reboot) && (has(self.spec.afterReboot) && self.spec.afterReboot == 'SealedResume') == (oldSelf.status.reboot.outcome == 'SealedResume'))",message="only members turn sealed resume on or off, with the proposal set_sealed_resume: change afterReboot once status.reboot.outcome shows their decision"
// +kubebuilder:validation:XValidation:rule="!has(self.spec.curve) || (has(oldSelf.spec.curve) && self.spec.curve == oldSelf.spec.curve) || (has(oldSelf.status) && has(oldSelf.status.curve) && self.spec.curve == oldSelf.status.curve)",message="the curve of a network never changes: keep the one in status.curve, or create another network"
type Network struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	Spec   NetworkSpec   `json:"spec"`
	Status NetworkStatus `json:"status,omitempty"`
}

// NetworkSpec is the desired state of a network.
//
// +kubebuilder:validation:XValidation:rule="has(self.restoreFrom) == has(oldSelf.restoreFrom)",message="restoreFrom is for new networks: to replace the data of this one, create an Operation of the kind restore"
// +kubebuilder:validation:XValidation:rule="!has(oldSelf.storage) || !has(oldSelf.storage.size) || has(self.storage) && has(self.storage.size) && quantity(string(self.storage.size)).compareTo(quantity(string(oldSelf.storage.size))) >= 0",message="disks cannot shrink"
// +kubebuilder:validation:XValidation:rule="has(self.kind) == has(oldSelf.kind)",message="the kind of a network never changes: create another network"
// +kubebuilder:validation:XValidation:rule="(has(self.ledger) && has(self.ledger.type) && self.ledger.type == 'Public') == (has(oldSelf.ledger) && has(oldSelf.ledger.type) && oldSelf.ledger.type == 'Public')",message="the type of a ledger never changes: create another network"
// +kubebuilder:validation:XValidation:rule="!has(self.ledger) || has(self.kind)",message="only a ledger has the field ledger: set kind to ledger, or remove the field"
// +kubebuilder:validation:XValidation:rule="!has(self.kind) || !has(self.application) || self.application == 'none'",message="a ledger runs no other application: remove application or kind"
// +kubebuilder:validation:XValidation:rule="(has(self.allowOperatorShare) && self.allowOperatorShare) || (has(self.members) && self.members.exists(m, has(m.encryptionKey) && size(m.encryptionKey) > 0)) || !has(oldSelf.members) || !oldSelf.members.exists(m, has(m.encryptionKey) && size(m.encryptionKey) > 0)",message="without a member's encryptionKey, the operator would hold the only recovery share: keep the key, or set allowOperatorShare"
type NetworkSpec struct {
	// Kind: the nodes of a ledger run synod-ledger, and need no application. Without a kind, they run
	// the application of the members.
	// +kubebuilder:validation:Enum=ledger
	// +optional
	Kind string `json:"kind,omitempty"`
	// Ledger has the type and the first users of a ledger.
	// +optional
	Ledger *LedgerSpec `json:"ledger,omitempty"`
	// Curve is the elliptic curve of the keys of the service and its nodes. secp256r1 signs faster, and has 128
	// instead of 192 bits of security. Without a value, a new network gets secp256r1, and a restored one the
	// curve of its backup. It never changes, even if this field is removed, as operators up to 0.3.0 do.
	// +kubebuilder:validation:Enum=secp384r1;secp256r1
	// +optional
	Curve string `json:"curve,omitempty"`

	// Nodes is the number of nodes. A network of 2f+1 nodes survives the loss of f.
	// +kubebuilder:validation:XValidation:rule="self in [1, 3, 5, 7, 9]",message="use 1, 3, 5, 7 or 9 nodes: an even number survives no more losses than one node less"
	// +kubebuilder:default=3
	Nodes int32 `json:"nodes"`
	// Readers is the number of read replicas: nodes that serve reads but never vote. The Service
	// NETWORK-readers leads to them.
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=16
	// +optional
	Readers int32 `json:"readers,omitempty"`

	// Release is the name of a Release. A change is an upgrade: it replaces node by node. Empty
	// means the release that was current when the network was created.
	// +optional
	Release string `json:"release,omitempty"`
	// UpgradeStrategy: with Supervised, the operator member proposes to allow the new release and waits
	// for the votes of members. With Unsupervised, an upgrade fails unless they already allowed it.
	// +kubebuilder:validation:Enum=Supervised;Unsupervised
	// +kubebuilder:default=Supervised
	// +optional
	UpgradeStrategy string `json:"upgradeStrategy,omitempty"`

	// Running: false stops all nodes and keeps their disks.
	// +kubebuilder:default=true
	// +optional
	Running *bool `json:"running,omitempty"`

	// Members are the first members of the consortium. Without any, the operator member alone governs the
	// network.
	// +kubebuilder:validation:MaxItems=100
	// +optional
	Members []Member `json:"members,omitempty"`
	// AllowOperatorShare lets a new network start although no member has an encryptionKey. The operator
	// then holds the only recovery share, and can read all data. It has no effect on an existing service.
	// +optional
	AllowOperatorShare bool `json:"allowOperatorShare,omitempty"`
	// Constitution is the JavaScript text of the constitution. Empty means the shipped one for
	// managed networks.
	// +kubebuilder:validation:MaxLength=1000000
	// +optional
	Constitution string `json:"constitution,omitempty"`
	// Application is the first application: none, the sample, or an example. Members deploy others.
	// +kubebuilder:validation:Enum=none;sample;shared-risk;four-eyes;registry;key-broker
	// +kubebuilder:default=none
	// +optional
	Application string `json:"application,omitempty"`
	// AfterReboot is what brings the service back when all nodes have stopped. Keepers are programs that
	// members run. With SealedResume the nodes do it alone, but the host can bring back older disks, and
	// read those of virtual nodes. With People, or without a value, members approve each recovery.
	// A later change tells the operator only what to expect: members set up keepers, and vote on sealed resume.
	// +kubebuilder:validation:Enum=Keepers;SealedResume;People
	// +optional
	AfterReboot string `json:"afterReboot,omitempty"`

	// +optional
	Storage StorageSpec `json:"storage,omitempty"`
	// Backup is where and how often the network is backed up. Without it, an operator with the store "default"
	// makes a backup each day, and keeps seven. An empty value turns that off. See ScheduledBackup for backups at
	// certain times.
	// +optional
	Backup *BackupPolicy `json:"backup,omitempty"`
	// RestoreFrom creates the network from a backup, or from the disks of a deleted network. It has no
	// effect on an existing network.
	// +optional
	RestoreFrom *RestoreSource `json:"restoreFrom,omitempty"`

	// CertificateDays is the validity of the certificates. They are
	// renewed after two thirds of it. With the default, the service's lasts ten years.
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=365
	// +kubebuilder:default=90
	// +optional
	CertificateDays int32 `json:"certificateDays,omitempty"`

	// Zones are the values of the label topology.kubernetes.io/zone over which the nodes are
	// spread. Empty means all zones that the cluster has.
	// +kubebuilder:validation:MaxItems=9
	// +optional
	Zones []string `json:"zones,omitempty"`

	// +optional
	Pod PodSpec `json:"pod,omitempty"`
	// +optional
	Service ServiceSpec `json:"service,omitempty"`

	// DeletionPolicy: with Retain, the disks stay when the network or its namespace is deleted, and a new
	// network can be recovered from them (restoreFrom.retained). With Delete, their claims are removed, and
	// their volumes seven days later. With DeleteNow, both are removed at once.
	// +kubebuilder:validation:Enum=Retain;Delete;DeleteNow
	// +kubebuilder:default=Retain
	// +optional
	DeletionPolicy string `json:"deletionPolicy,omitempty"`
	// DeleteProtection: the network keeps running when somebody deletes it, until this is false.
	// +optional
	DeleteProtection bool `json:"deleteProtection,omitempty"`
}

// Values of NetworkSpec.DeletionPolicy that give the disks up.
const (
	PolicyDelete    = "Delete"
	PolicyDeleteNow = "DeleteNow"
)

// Member is one of the first members.
type Member struct {
	// Certificate is the member's certificate, PEM.
	// +kubebuilder:validation:MaxLength=20000
	Certificate string `json:"certificate"`
	// EncryptionKey is the public RSA key for the member's recovery share, PEM. A member without
	// one gets no share.
	// +kubebuilder:validation:MaxLength=20000
	// +optional
	EncryptionKey string `json:"encryptionKey,omitempty"`
	// Data is what the service stores about the member.
	// +kubebuilder:validation:Schemaless
	// +kubebuilder:pruning:PreserveUnknownFields
	// +optional
	Data *runtime.RawExtension `json:"data,omitempty"`
}

// StorageSpec describes the disk of each node.
type StorageSpec struct {
	// Size of each disk. It can grow where the storage class allows that.
	// +optional
	Size *resource.Quantity `json:"size,omitempty"`
	// StorageClass is the name of the storage class; nil means the cluster's default.
	// +optional
	StorageClass *string `json:"storageClass,omitempty"`
}

// BackupPolicy describes the backups that the Kubernetes operator makes by itself.
type BackupPolicy struct {
	BackupTarget `json:",inline"`
	// Continuous: committed ledger files and snapshots are copied as soon as they exist.
	// +optional
	Continuous bool `json:"continuous,omitempty"`
	// Every is the time between whole backups, such as 24h. Without it, there are none.
	// +kubebuilder:validation:Pattern=`^([0-9]+h)?([0-9]+m)?([0-9]+s)?$`
	// +kubebuilder:validation:MaxLength=20
	// +kubebuilder:validation:XValidation:rule="self == '' || duration(self) >= duration('1m')",message="use a minute (1m) or more"
	// +optional
	Every string `json:"every,omitempty"`
	// Keep is the number of these whole backups to keep. 0 keeps all.
	// +kubebuilder:validation:Minimum=0
	// +optional
	Keep int32 `json:"keep,omitempty"`
}

// BackupTarget is the address of a backup store.
//
// +kubebuilder:validation:XValidation:rule="!has(self.credentials) || has(self.uri) && self.uri.startsWith('s3://')",message="credentials are for addresses that begin with s3://"
type BackupTarget struct {
	// URI is s3://BUCKET/PREFIX?endpoint=HOST&region=REGION or store:NAME, a store in the
	// operator's configuration. It contains no keys. Empty means store:default.
	// +kubebuilder:validation:MaxLength=1000
	// +kubebuilder:validation:XValidation:rule="self.startsWith('s3://') || self.startsWith('store:')",message="use s3://BUCKET/PREFIX or store:NAME"
	// +kubebuilder:validation:XValidation:rule="!self.contains('@')",message="an address with keys would be readable by everyone who can read this resource: put them into a Secret, and name it in credentials"
	// +kubebuilder:validation:XValidation:rule="!self.contains('credentials=')",message="name the Secret in the field credentials"
	// +optional
	URI string `json:"uri,omitempty"`
	// Credentials is a Secret in the same namespace with the keys access-key and secret-key. Temporary keys also need session-token.
	// +optional
	Credentials *corev1.LocalObjectReference `json:"credentials,omitempty"`
}

// RestoreSource names a backup: a Backup of this namespace, or a directory of a backup store. Or it names a
// deleted network whose disks were retained.
//
// +kubebuilder:validation:XValidation:rule="(has(self.backup) ? 1 : 0) + (has(self.share) ? 1 : 0) + (has(self.retained) ? 1 : 0) == 1",message="name one of backup (a Backup in this namespace), target and share (a directory of a backup store), and retained (a deleted network whose disks are in this namespace)"
// +kubebuilder:validation:XValidation:rule="!has(self.retained) || !has(self.target)",message="target is for share: the disks of a deleted network have no address"
// +kubebuilder:validation:XValidation:rule="(has(self.backup) ? has(oldSelf.backup) && self.backup == oldSelf.backup : !has(oldSelf.backup)) && (has(self.target) ? has(oldSelf.target) && self.target == oldSelf.target : !has(oldSelf.target)) && (has(self.share) ? has(oldSelf.share) && self.share == oldSelf.share : !has(oldSelf.share)) && (has(self.retained) ? has(oldSelf.retained) && self.retained == oldSelf.retained : !has(oldSelf.retained))",message="restoreFrom is for new networks: to replace the data of this one, create an Operation of the kind restore"
type RestoreSource struct {
	// Backup is the name of a Backup in the same namespace.
	// +optional
	Backup string `json:"backup,omitempty"`
	// Target and Share are the address of a backup store and the name of the backup in it.
	// +optional
	Target *BackupTarget `json:"target,omitempty"`
	// +optional
	Share string `json:"share,omitempty"`
	// Retained is the name of a deleted network. Its disks must be in the same namespace. The new network
	// gets a copy of the longest ledger on them, and the disks stay.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=40
	// +optional
	Retained string `json:"retained,omitempty"`
	// AcceptErased allows a restore that brings erased data back, or ends the members' retention. You can set it
	// after the operator has refused the restore.
	// +optional
	AcceptErased bool `json:"acceptErased,omitempty"`
}

// PodSpec has the parts of the nodes' pods that users choose.
type PodSpec struct {
	// +optional
	Labels map[string]string `json:"labels,omitempty"`
	// +optional
	Annotations map[string]string `json:"annotations,omitempty"`
	// +optional
	Resources corev1.ResourceRequirements `json:"resources,omitempty"`
	// +optional
	NodeSelector map[string]string `json:"nodeSelector,omitempty"`
	// +optional
	Tolerations []corev1.Toleration `json:"tolerations,omitempty"`
	// +optional
	Affinity *corev1.Affinity `json:"affinity,omitempty"`
	// RuntimeClassName selects confidential containers, for example.
	// +optional
	RuntimeClassName *string `json:"runtimeClassName,omitempty"`
	// +optional
	PriorityClassName string `json:"priorityClassName,omitempty"`
	// +optional
	ImagePullSecrets []corev1.LocalObjectReference `json:"imagePullSecrets,omitempty"`
	// Attestation is the part "attestation" of the nodes' configuration. With it, nodes use the
	// machine's AMD SEV-SNP; without it, they are virtual.
	// +kubebuilder:pruning:PreserveUnknownFields
	// +optional
	Attestation *runtime.RawExtension `json:"attestation,omitempty"`
}

// ServiceSpec describes the Service for the network's clients.
type ServiceSpec struct {
	// +kubebuilder:validation:Enum=ClusterIP;NodePort;LoadBalancer
	// +kubebuilder:default=ClusterIP
	// +optional
	Type corev1.ServiceType `json:"type,omitempty"`
	// +optional
	Annotations map[string]string `json:"annotations,omitempty"`
	// +optional
	LoadBalancerClass *string `json:"loadBalancerClass,omitempty"`
	// +optional
	LoadBalancerSourceRanges []string `json:"loadBalancerSourceRanges,omitempty"`
	// MinReadySeconds is how long a new node is in the Service before a running node leaves. Set it for
	// a load balancer that sends to pods directly, and needs time to register them.
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=480
	// +optional
	MinReadySeconds int32 `json:"minReadySeconds,omitempty"`
	// Host is the name by which clients call the network at port 443 of a gateway that passes TLS through.
	// It becomes the network's endpoint once all nodes have it in their certificates.
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:Pattern=`^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$`
	// +optional
	Host string `json:"host,omitempty"`
	// Names are further names and addresses in the certificates, such as that of a load balancer.
	// +kubebuilder:validation:MaxItems=20
	// +optional
	Names []string `json:"names,omitempty"`
}

// NetworkStatus is the observed state of a network.
type NetworkStatus struct {
	// ObservedGeneration is the last generation that this status takes into account.
	// +optional
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`
	// ObservedTime is when the Kubernetes operator wrote this status. It does so at least every five minutes.
	// +optional
	ObservedTime *metav1.Time `json:"observedTime,omitempty"`
	// State summarizes the network: Creating, Updating, Active, Paused, Waiting, Deleting or Failed.
	// +optional
	State string `json:"state,omitempty"`
	// Conditions are those of the management API, such as Available, Degraded, QuorumAtRisk and
	// WaitingForMembers.
	// +listType=map
	// +listMapKey=type
	// +optional
	Conditions []metav1.Condition `json:"conditions,omitempty"`
	// +optional
	Nodes []NodeStatus `json:"nodes,omitempty"`
	// Ready is the number of nodes that take part in consensus and respond.
	// +optional
	Ready int32 `json:"ready,omitempty"`
	// Primary is the pod of the primary.
	// +optional
	Primary string `json:"primary,omitempty"`
	// Endpoint is the host:port for clients.
	// +optional
	Endpoint string `json:"endpoint,omitempty"`
	// ReadyReaders is the number of read replicas that serve clients.
	// +optional
	ReadyReaders int32 `json:"readyReaders,omitempty"`
	// ReadersEndpoint is the host:port of the read replicas.
	// +optional
	ReadersEndpoint string `json:"readersEndpoint,omitempty"`
	// Release is the release that all nodes run.
	// +optional
	Release string `json:"release,omitempty"`
	// Fingerprint is the SHA-256 of the service's public key, in hex: the value that people compare.
	// +optional
	Fingerprint string `json:"fingerprint,omitempty"`
	// ServiceFingerprint is the SHA-256 of the service's certificate, in hex, which a renewal changes.
	// Compare fingerprint instead. The ConfigMap NETWORK-service has the certificate.
	// +optional
	ServiceFingerprint string `json:"serviceFingerprint,omitempty"`
	// Curve is the elliptic curve of the service's key.
	// +optional
	Curve string `json:"curve,omitempty"`
	// CertificatesNotAfter is when the first certificate that clients see expires.
	// +optional
	CertificatesNotAfter *metav1.Time `json:"certificatesNotAfter,omitempty"`
	// LastBackup is the name of the last backup in its store, and LastBackupTime its time.
	// +optional
	LastBackup string `json:"lastBackup,omitempty"`
	// +optional
	LastBackupTime *metav1.Time `json:"lastBackupTime,omitempty"`
	// Reboot says what would happen if all nodes stopped now, whatever spec.afterReboot says. It is
	// missing unless the service is open.
	// +optional
	Reboot *RebootStatus `json:"reboot,omitempty"`
	// Waiting says for whom a recovery waits. It is missing at other times.
	// +optional
	Waiting *WaitingStatus `json:"waiting,omitempty"`
	// Incidents are the last periods in which nodes were lost, newest first.
	// +optional
	Incidents []Incident `json:"incidents,omitempty"`
	// Record is the whole state of the reconciler, for itself.
	// +kubebuilder:pruning:PreserveUnknownFields
	// +optional
	Record *runtime.RawExtension `json:"record,omitempty"`
}

// Incident is a period in which nodes of a network were lost, from the first loss until all were
// replaced.
type Incident struct {
	BeganAt metav1.Time `json:"beganAt"`
	// EndedAt is when the network had all nodes again.
	// +optional
	EndedAt *metav1.Time `json:"endedAt,omitempty"`
	// Message names the lost nodes and the causes.
	// +optional
	Message string `json:"message,omitempty"`
	// Record has the lost nodes and the repairs, as the management API shows them.
	// +kubebuilder:pruning:PreserveUnknownFields
	// +optional
	Record *runtime.RawExtension `json:"record,omitempty"`
}

// NodeStatus is the observed state of a node.
type NodeStatus struct {
	// +optional
	Ordinal int32  `json:"ordinal"`
	Pod     string `json:"pod"`
	// +optional
	NodeID string `json:"nodeID,omitempty"`
	// Role is Primary, Backup, Reader, Learner, Pending, Retired or None.
	// +optional
	Role string `json:"role,omitempty"`
	// Health is Ok, NeedsReplacement or Unknown; Reason says why it is not Ok.
	// +optional
	Health string `json:"health,omitempty"`
	// +optional
	Reason string `json:"reason,omitempty"`
	// +optional
	Zone string `json:"zone,omitempty"`
	// +optional
	Release string `json:"release,omitempty"`
}

// NetworkList is a list of networks.
//
// +kubebuilder:object:root=true
type NetworkList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []Network `json:"items"`
}
