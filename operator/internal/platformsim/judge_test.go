package platformsim

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"synod/internal/managed/model"
	"synod/internal/managed/provision/driver"
	"synod/internal/store/tables"
	"synod/operator/api/v1alpha1"
	"synod/operator/internal/pods"
)

// find records the first finding, which ends the run.
func (w *world) find(format string, args ...any) {
	if w.finding == "" {
		w.finding = fmt.Sprintf(format, args...)
	}
}

// watchNetwork records what people have seen of the Network, and have asked of it.
func (w *world) watchNetwork() {
	n := w.network()
	switch {
	case n == nil:
		return
	case w.condition("Ready").Status == metav1.ConditionTrue:
		w.hasServed[n.UID] = true
	case w.condition(model.ConditionAvailable).Reason == model.ReasonDisksFound:
		w.hasServed[n.UID] = false // whoever now removes the disks asks for an empty service
		w.hasFound[n.UID] = true
	}
	for _, o := range all[*v1alpha1.Operation](&w.api) {
		if o.Spec.Kind == model.KindRecover && o.Status.EndedAt == nil && o.Labels[labelRestored] == "" {
			w.askedToRecover[n.UID] = true
		}
	}
}

// judgeDeletion looks at an object that the operator is about to delete. No plan has deletionPolicy Delete.
func (w *world) judgeDeletion(o client.Object) {
	if _, isClaim := o.(*corev1.PersistentVolumeClaim); !isClaim {
		return
	}
	claim := named[*corev1.PersistentVolumeClaim](&w.api, o.GetName())
	if claim == nil || claim.DeletionTimestamp != nil {
		return
	}
	w.note("the operator deletes the claim %s", claim.Name)
	deleted := w.volumes[claim.UID]
	w.discarded[deleted] = true
	for _, e := range w.commits {
		hasCopy := func(c *corev1.PersistentVolumeClaim) bool {
			return !w.discarded[w.volumes[c.UID]] && w.volumes[c.UID].has(e)
		}
		if deleted.has(e) && !slices.ContainsFunc(w.claims(), hasCopy) {
			w.find("last copy: the operator deletes the claim %s, and no other has the commit %s", claim.Name, e.id)
		}
	}
}

// judgeStart looks at a pod that the operator has created.
func (w *world) judgeStart(pod *corev1.Pod) {
	claims, network := claimsOf(pod), w.network()
	own := named[*corev1.PersistentVolumeClaim](&w.api, claims[0])
	if own == nil || network == nil {
		return
	}
	var record struct{ Kind driver.Kind }
	check(json.Unmarshal([]byte(own.Annotations[v1alpha1.AnnotationNode]), &record))
	switch task := pod.Spec.Containers[0].Args[0]; {
	case record.Kind == driver.KindRecover && task == pods.CommandCopy:
		if from := w.volume(claims[1]); from != nil && from.network != network.UID && !w.askedToRecover[network.UID] {
			w.find("unasked recovery: the operator recovers from the claim %s of an earlier Network", claims[1])
		}
	case record.Kind != driver.KindStart || task == pods.CommandReach:
	case w.hasServed[network.UID]:
		w.find("second service: the operator founds one for a Network that has served")
	default:
		for _, c := range w.claims() {
			// A person can let a Network start beside the disks of a deleted one. A tool can also restore them later.
			isAllowed := pods.IgnoresEarlier(network) || c.Labels[labelRestored] != "" || w.hasFound[network.UID]
			inUse := c.DeletionTimestamp == nil && (c.Labels[v1alpha1.LabelRetained] == "" || !isAllowed)
			if inUse && slices.ContainsFunc(w.commits, w.volumes[c.UID].has) {
				w.find("second service: the operator founds one although the claim %s has commits", c.Name)
			}
		}
	}
}

// openServices returns the services that take writes.
func (w *world) openServices() []*service {
	return slices.DeleteFunc(slices.Clone(w.services), func(s *service) bool { return s.tip() == nil || s.tip().status != tables.ServiceOpen })
}

func (w *world) condition(kind string) metav1.Condition {
	n := w.network()
	if n == nil {
		return metav1.Condition{}
	}
	c := meta.FindStatusCondition(n.Status.Conditions, kind)
	if c == nil {
		return metav1.Condition{}
	}
	return *c
}

// runningKind returns the kind of a network's operation, or "".
func runningKind(n *v1alpha1.Network) string {
	text := n.Annotations[v1alpha1.AnnotationOperation]
	if text == "" {
		return ""
	}
	var claim struct{ Kind string }
	check(json.Unmarshal([]byte(text), &claim))
	return claim.Kind
}

// illness returns what is wrong with the network, or "" if the status and the models agree that it is healthy.
func (w *world) illness() string {
	n, open := w.network(), w.openServices()
	switch {
	case n == nil || n.DeletionTimestamp != nil:
		return "the Network is deleted"
	case len(open) == 0:
		return "no service takes writes"
	case runningKind(n) != "":
		return "the operation " + runningKind(n) + " has not ended"
	case w.condition(model.ConditionAvailable).Status != metav1.ConditionTrue || w.condition(model.ConditionDegraded).Status != metav1.ConditionFalse:
		return "the status does not call it healthy"
	case w.condition(model.ConditionStalled).Type != "":
		return "a step keeps failing"
	}
	rows := open[0].tip().sortedRows()
	for _, r := range rows {
		if r.status == tables.NodeRetired {
			continue // its disk may stay for its earlier entries
		}
		if !r.votes || !r.node.runs() {
			return "the node " + r.node.name + " does not vote"
		}
		if named[*corev1.PersistentVolumeClaim](&w.api, r.node.name).DeletionTimestamp != nil {
			return "the claim of the node " + r.node.name + " is being deleted"
		}
	}
	rows = slices.DeleteFunc(rows, func(r row) bool { return !r.votes })
	if len(rows) != int(n.Spec.Nodes) {
		return fmt.Sprintf("it has %d voters", len(rows))
	}
	return ""
}

const askToRecover = "recover the network"

// remedies are the sentences of a status that ask a person for something, and what the person then does.
var remedies = []struct {
	says string
	do   func(*world)
}{
	{"To start without that data", (*world).ignoreEarlierData},
	{"A deletion of the network would remove them", (*world).createAgain},
	{"If a disk is lost for good, delete its PersistentVolumeClaim", (*world).deleteDestroyedClaims},
	{"restore the network from a backup", (*world).createAgain}, // there is none
	{"Restore a backup under another name", (*world).createAgain},
	{"delete the network and create it again", (*world).createAgain},
	{"delete it and create it again", (*world).createAgain},
	{"create it again to start empty", (*world).createAgain},
	{"Create the network again, or delete it", (*world).createAgain},
	{"cancel this recovery and start another one", (*world).cancel},
	{askToRecover, func(w *world) { w.request(model.KindRecover, "{}") }},
}

// createAgain deletes the Network. settle applies its file again.
func (w *world) createAgain() { w.deleteAll("Network") }

func (w *world) ignoreEarlierData() {
	edit(&w.api, w.network(), func(n *v1alpha1.Network) {
		metav1.SetMetaDataAnnotation(&n.ObjectMeta, v1alpha1.AnnotationIgnoreEarlier, string(n.UID))
	})
}

func (w *world) deleteDestroyedClaims() {
	for _, c := range w.claims() {
		if w.volumes[c.UID].destroyed {
			w.delete(c)
		}
	}
}

// told returns what a person reads in the status: the conditions, and the end of the Network's last operation.
func (w *world) told() string {
	n := w.network()
	if n == nil {
		return ""
	}
	var lines []string
	for _, kind := range []string{"Ready", model.ConditionAvailable, model.ConditionProgressing, model.ConditionStalled} {
		if c := w.condition(kind); c.Type != "" {
			lines = append(lines, fmt.Sprintf("%s %s (%s) %s", c.Type, c.Status, c.Reason, c.Message))
		}
	}
	for _, o := range slices.Backward(all[*v1alpha1.Operation](&w.api)) {
		if !o.CreationTimestamp.Before(&n.CreationTimestamp) {
			lines = append(lines, fmt.Sprintf("%s %s: %s", o.Spec.Kind, o.Status.State, o.Status.Message))
			break
		}
	}
	return strings.Join(lines, "\n")
}

// remedy returns the index of the first remedy that the status names, or -1.
func (w *world) remedy() int {
	text := w.told()
	for i, r := range remedies {
		if strings.Contains(text, r.says) && (r.says != askToRecover || runningKind(w.network()) != model.KindRecover) {
			return i
		}
	}
	return -1
}
