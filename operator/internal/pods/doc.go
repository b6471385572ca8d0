// Package pods runs each node of a network as a pod of Kubernetes. It is the driver of
// synod/internal/managed/provision, and gives each network its permanent address.
//
// Objects of the network bank:
//
//	PersistentVolumeClaim bank-0   disk of node 0; what the driver knows about the node is in an
//	                               annotation, because the disk outlives the pod
//	ConfigMap bank-0               the node's configuration, and the files that it names
//	Pod bank-0                     the node
//	Pod bank-0-files               copies a ledger, a backup or a snapshot to the disk, before the node starts
//	Pod bank-0-reach               reads how far the ledger on the disk goes
//	Pod bank-check-write, -read    with a runtime class: check that the disk bank-check keeps a file
//	Service bank                   all voters that serve clients
//	Service bank-primary           the primary
//	Service bank-readers           the readers, if the network has some
//	ConfigMap bank-service         the service certificate, for clients
//	PodDisruptionBudget bank       drains take one voter at a time, and leave one with the whole ledger
//	Secret bank-pull-NAME          a copy of the operator's pull secret NAME, if it is told to make one
//	NetworkPolicy bank             clients reach only the port for clients
//
// Invariants:
//
//   - A pod is never started again: a node's identity ends with its process.
//   - An ordinal is never used twice in one network.
//   - After a crash at any point, Nodes lists every node that has a disk, and Stop removes it.
//   - A node counts as running until Kubernetes reports the end of its process, also on a machine
//     that cannot be reached. Otherwise, two services could continue the same ledger.
//   - A disk that a recovery could not read is deleted only with its network, by deletionPolicy.
//   - A node's volume outlives its claim, unless the driver has replaced the node, or deletionPolicy is DeleteNow.
//     With Delete, it does so for seven days.
//   - An object without the label of the network is never changed or deleted, whatever its name. The volume
//     of a node's claim gets that label.
//   - The Services work while no operator runs: they select pods by labels.
//   - Everything that the driver writes is public, except copies of pull secrets, and the ConfigMap of a pod
//     that gets files. The nodes' keys never leave their processes.
//
// The driver trusts the cluster's network with one thing: the first response of a new service's first
// node, from which it learns the service's certificate. All later connections are checked with it.
//
// The cache of Options.Client must show the client's own writes. Otherwise, Nodes may miss a new
// node, and the reconciler starts another one.
//
// What it is not: it does not decide which nodes should run (package provision does), and does not
// store networks (package resources does).
//
// Goroutines: those of the controllers of volumes. Several may use a Driver, one for each network.
//
// Reading order: driver.go, record.go, nodes.go, waiting.go, end.go, start.go, pod.go, config.go,
// stop.go, disks.go, shared.go, own.go, endpoints.go, ask.go, explain.go, reports.go, releases.go,
// machines.go, durable.go, initdata.go, autoscalers.go, pull.go, aside.go, kept.go, found.go, volumes.go, snapshot.go.
//
// The markers are the permissions that the driver needs in all namespaces with networks.
//
// +kubebuilder:rbac:groups="",resources=pods,verbs=get;list;watch;create;patch;delete
// +kubebuilder:rbac:groups="",resources=pods/log,verbs=get
// +kubebuilder:rbac:groups="",resources=persistentvolumeclaims;configmaps;services,verbs=get;list;watch;create;patch;delete
// +kubebuilder:rbac:groups="",resources=persistentvolumes,verbs=get;list;watch;patch
// +kubebuilder:rbac:groups="",resources=serviceaccounts,verbs=get
// +kubebuilder:rbac:groups="",resources=nodes,verbs=get;list;watch
// +kubebuilder:rbac:groups="";events.k8s.io,resources=events,verbs=list;create;patch
// +kubebuilder:rbac:groups=policy,resources=poddisruptionbudgets,verbs=get;list;watch;create;patch;delete
// +kubebuilder:rbac:groups=networking.k8s.io,resources=networkpolicies,verbs=get;list;watch;create;patch;delete
// +kubebuilder:rbac:groups=managed.synod,resources=networks,verbs=get;list;watch;patch
// +kubebuilder:rbac:groups=managed.synod,resources=networks/finalizers,verbs=update
// +kubebuilder:rbac:groups=managed.synod,resources=releases,verbs=get;list;watch
package pods
