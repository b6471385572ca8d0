package platformsim

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"synod/internal/lab/testkit"
	"synod/internal/managed/model"
	"synod/operator/api/v1alpha1"
)

// faults are what platforms and their users do. The number chooses an object, or how long the fault lasts.
var faults = map[string]func(w *world, n int){
	"kill-node":     func(w *world, n int) { pick(w.running(), n, func(n *node) { n.end("killed") }) },
	"delete-pod":    func(w *world, n int) { pick(all[*corev1.Pod](&w.api), n, func(o *corev1.Pod) { w.delete(o) }) },
	"delete-pods":   func(w *world, _ int) { w.deleteAll("Pod") },
	"delete-claim":  func(w *world, n int) { pick(w.claims(), n, func(o *corev1.PersistentVolumeClaim) { w.delete(o) }) },
	"delete-claims": func(w *world, _ int) { w.deleteAll("PersistentVolumeClaim") },
	"prune": func(w *world, n int) {
		pick([]string{"Service", "ConfigMap", "NetworkPolicy", "PodDisruptionBudget", "Operation"}, n, w.deleteAll)
	},
	"prune-network": func(w *world, _ int) { w.deleteAll("Network") },
	"prune-annotation": func(w *world, _ int) {
		if network := w.network(); network != nil {
			edit(&w.api, network, func(o *v1alpha1.Network) { delete(o.Annotations, v1alpha1.AnnotationOperation) })
		}
	},
	"drop-network": (*world).dropNetwork,
	"apply":        func(w *world, _ int) { w.apply() },

	"back-up":          (*world).backUp,
	"restore":          (*world).restore,
	"delete-namespace": (*world).deleteNamespace,
	"lose-cluster":     (*world).loseCluster,

	"pod-quota":   func(w *world, n int) { w.limit("Pod", n) },
	"claim-quota": func(w *world, n int) { w.limit("PersistentVolumeClaim", n) },
	"api-outage": func(w *world, n int) {
		w.outages++
		w.after(lasting(n), func() { w.outages-- })
	},
	"fill-volume":     (*world).fillVolume,
	"stop-machine":    (*world).stopMachine,
	"destroy-machine": (*world).destroyMachine,

	"restart": func(w *world, n int) { w.operator.writesLeft = n%20 + 1 },
	"upgrade": func(w *world, n int) {
		w.operator.writesLeft = n%20 + 1
		w.upgrades = !w.wasRestored // 0.5.0 would not have come through a restore
	},

	"replace": func(w *world, n int) {
		pick(w.claims(), n, func(c *corev1.PersistentVolumeClaim) {
			w.request(model.KindReplace, `{"ordinal":`+c.Labels[v1alpha1.LabelOrdinal]+`}`)
		})
	},
	"recover": func(w *world, _ int) { w.request(model.KindRecover, "{}") },
	"cancel":  func(w *world, _ int) { w.cancel() },
	"scale": func(w *world, n int) {
		if network := w.network(); network != nil {
			edit(&w.api, network, func(o *v1alpha1.Network) { o.Spec.Nodes = []int32{1, 3, 5}[n%3] })
		}
	},
}

func pick[T any](from []T, n int, do func(T)) {
	if len(from) > 0 {
		do(from[n%len(from)])
	}
}

func lasting(n int) time.Duration { return time.Duration(n+1) * time.Second }

func (w *world) claims() []*corev1.PersistentVolumeClaim {
	return all[*corev1.PersistentVolumeClaim](&w.api)
}

func (w *world) delete(o client.Object) { check(w.api.delete(o)) }

func (w *world) deleteAll(kind string) {
	for _, o := range w.inNamespace() {
		if kindOf(o) == kind {
			w.delete(o)
		}
	}
}

// apply creates the Network from its file, unless it exists.
func (w *world) apply() {
	if w.network() != nil || w.namespaceEnds {
		return
	}
	check(w.api.create(&v1alpha1.Network{
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: networkName},
		Spec:       v1alpha1.NetworkSpec{Nodes: w.plan.nodes, AllowOperatorShare: true, Application: "none", CertificateDays: certificateDays, DeletionPolicy: "Retain"},
	}))
}

// dropNetwork removes the Network as somebody does who removes its finalizer.
func (w *world) dropNetwork(int) {
	if n := w.network(); n != nil {
		w.api.remove(n)
	}
}

func (w *world) deleteNamespace(int) {
	w.namespaceEnds = true
	for _, o := range w.inNamespace() {
		w.delete(o)
	}
}

// loseCluster leaves an empty cluster with a new operator.
func (w *world) loseCluster(int) {
	for _, o := range w.inNamespace() {
		w.api.remove(o)
	}
	w.operator.kill()
}

// backup is what Velero stores.
type backup struct {
	objects []client.Object
	volumes map[types.UID]volume
	served  bool // its Network had served, and its creation had ended
}

func (w *world) backUp(int) {
	w.backup = backup{volumes: map[types.UID]volume{}}
	if n := w.network(); n != nil {
		w.backup.served = w.hasServed[n.UID] && runningKind(n) != model.KindCreate
	}
	for _, o := range w.inNamespace() {
		pod, isPod := o.(*corev1.Pod)
		v := w.volumes[o.GetUID()]
		if o.GetDeletionTimestamp() != nil || isPod && hasEnded(pod) || v != nil && v.destroyed {
			continue
		}
		w.backup.objects = append(w.backup.objects, o)
		if v != nil {
			w.backup.volumes[o.GetUID()] = volume{last: v.last, first: v.first, early: v.early, earlyEnd: v.earlyEnd, network: v.network}
		}
	}
}

// restore creates the objects of the backup that do not exist, kind after kind. n chooses the kinds and their order.
func (w *world) restore(n int) {
	kinds := []string{"PersistentVolumeClaim", "Network", "Operation"}
	if n%2 == 1 {
		kinds = []string{"PersistentVolumeClaim", "ConfigMap", "Pod", "Service", "NetworkPolicy", "PodDisruptionBudget", "Network", "Operation"}
	}
	if n%4 >= 2 {
		rand.New(rand.NewPCG(uint64(n), 0)).Shuffle(len(kinds), func(i, j int) { kinds[i], kinds[j] = kinds[j], kinds[i] }) //nolint:gosec // seeded
	}
	from := w.backup
	for i, kind := range kinds {
		w.after(time.Duration(i*(n%5))*time.Second, func() {
			for _, o := range from.objects {
				if kindOf(o) == kind && !w.namespaceEnds {
					w.restoreObject(o, from)
				}
			}
		})
	}
}

func (w *world) restoreObject(saved client.Object, from backup) {
	o := clone(saved)
	o.SetOwnerReferences(nil)
	if pod, isPod := o.(*corev1.Pod); isPod {
		pod.Spec.NodeName = ""
	}
	labels := map[string]string{labelRestored: "restore"}
	maps.Copy(labels, o.GetLabels())
	o.SetLabels(labels)
	err := w.api.create(o)
	if err != nil {
		return // Velero skips what exists
	}
	w.wasRestored = true
	if v, isClaim := from.volumes[saved.GetUID()]; isClaim {
		w.volumes[o.GetUID()] = &v
	}
	if n, isNetwork := o.(*v1alpha1.Network); isNetwork {
		w.hasServed[n.UID] = from.served
	}
}

func (w *world) limit(kind string, n int) {
	w.quotas[kind]++
	w.after(lasting(n), func() { w.quotas[kind]-- })
}

func (w *world) fillVolume(n int) {
	pick(w.running(), n, func(of *node) {
		of.volume.full = true
		w.after(lasting(n), func() { of.volume.full = false })
	})
}

func (w *world) switchOff(m *machine) {
	m.offSince = time.Now()
	for _, n := range w.nodes {
		if n.machine == m.name {
			n.end("its machine was switched off")
		}
	}
}

func (w *world) stopMachine(n int) {
	pick(w.machines, n, func(m *machine) {
		if m.runs() {
			w.switchOff(m)
			w.after(lasting(n), func() { m.offSince = time.Time{} })
		}
	})
}

// destroyMachine also destroys its local volumes. Later, another machine takes its place.
func (w *world) destroyMachine(n int) {
	pick(w.machines, n, func(m *machine) {
		if !m.runs() {
			return
		}
		w.switchOff(m)
		for _, v := range w.volumes {
			v.destroyed = v.destroyed || v.machine == m.name
		}
		w.after(lasting(n), func() {
			w.machines = slices.DeleteFunc(w.machines, func(other *machine) bool { return other == m })
			w.delete(named[*corev1.Node](&w.api, m.name))
			w.addMachine()
		})
	})
}

// storeAsOldRelease removes what release 0.5.0 does not write.
func (w *world) storeAsOldRelease() {
	without := func(text []byte, names ...string) []byte {
		var fields map[string]json.RawMessage
		check(json.Unmarshal(text, &fields))
		for _, name := range names {
			delete(fields, name)
		}
		return testkit.Must(json.Marshal(fields))
	}
	for _, c := range w.claims() {
		edit(&w.api, c, func(c *corev1.PersistentVolumeClaim) {
			c.Annotations[v1alpha1.AnnotationNode] = string(without([]byte(c.Annotations[v1alpha1.AnnotationNode]), "provisional"))
		})
	}
	if n := w.network(); n != nil && n.Status.Record != nil {
		edit(&w.api, n, func(n *v1alpha1.Network) { n.Status.Record.Raw = without(n.Status.Record.Raw, "upgradeSeen") })
	}
	for _, o := range all[*v1alpha1.Operation](&w.api) {
		if o.Spec.RequestedBy == person {
			edit(&w.api, o, func(o *v1alpha1.Operation) { o.Annotations = nil })
		}
	}
}

const (
	person        = "a person"
	labelRestored = "velero.io/restore-name"
)

// request creates an Operation, as kubectl synod does.
func (w *world) request(kind, input string) {
	if w.network() == nil || w.namespaceEnds {
		return
	}
	w.made++
	check(w.api.create(&v1alpha1.Operation{
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: fmt.Sprint(kind, "-", w.made)},
		Spec:       v1alpha1.OperationSpec{Network: networkName, Kind: kind, Input: &runtime.RawExtension{Raw: []byte(input)}, RequestedBy: person},
	}))
}

func (w *world) cancel() {
	for _, o := range all[*v1alpha1.Operation](&w.api) {
		if o.Status.EndedAt == nil {
			edit(&w.api, o, func(o *v1alpha1.Operation) { o.Spec.Cancel = true })
		}
	}
}
