package pods

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/selection"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"synod/internal/managed/provision/driver"
)

// taintOfKubernetes begins the taints with which Kubernetes closes a machine for a time.
const taintOfKubernetes = "node.kubernetes.io/"

var _ driver.Spreading = (*Driver)(nil)

// Machines implements driver.Spreading. It knows selectors, node affinity and taints. Only the
// scheduler knows the rest, such as free memory and the zones of disks: a pod then waits.
func (d *Driver) Machines(ctx context.Context, network string) ([]driver.Machine, error) {
	k, err := keyOf(network)
	if err != nil {
		return nil, err
	}
	resource, err := d.resource(ctx, k)
	if resource == nil || err != nil || k != k.of() { // the test of a backup ends too soon for a move
		return nil, err
	}
	all, err := d.disks(ctx, k)
	if len(all) == 0 || err != nil {
		return nil, err
	}
	newest := all[len(all)-1]
	newest.Placement = nil
	next := d.basicPod(k, resource, &newest).Spec
	for _, n := range all {
		if n.pod != nil && n.End == nil && !outdated(n.pod, resource) {
			// The cluster adds to these, for example for the class of the runtime.
			next.NodeSelector, next.Tolerations = n.pod.Spec.NodeSelector, n.pod.Spec.Tolerations
		}
	}
	var list corev1.NodeList
	if err := d.o.Client.List(ctx, &list, client.MatchingLabels(next.NodeSelector), client.UnsafeDisableDeepCopy); err != nil {
		return nil, fmt.Errorf("list machines: %w", err)
	}
	var machines []driver.Machine
	for i := range list.Items {
		m := &list.Items[i]
		suits, open := hasAffinity(next.Affinity, m), isReady(m) && !m.Spec.Unschedulable
		for _, taint := range m.Spec.Taints {
			tolerates := func(t corev1.Toleration) bool { return t.ToleratesTaint(logr.Discard(), &taint, true) }
			if taint.Effect != corev1.TaintEffectPreferNoSchedule && !slices.ContainsFunc(next.Tolerations, tolerates) {
				suits, open = suits && strings.HasPrefix(taint.Key, taintOfKubernetes), false
			}
		}
		if suits {
			machines = append(machines, driver.Machine{Name: m.Name, Zone: m.Labels[corev1.LabelTopologyZone], Open: open})
		}
	}
	return machines, nil
}

// TrimMachine is for a cache: it keeps what the driver needs of a machine. Large clusters have thousands,
// with long lists of images.
func TrimMachine(o any) (any, error) {
	if m, ok := o.(*corev1.Node); ok {
		return &corev1.Node{
			ObjectMeta: metav1.ObjectMeta{Name: m.Name, UID: m.UID, ResourceVersion: m.ResourceVersion, Labels: m.Labels},
			Spec:       corev1.NodeSpec{Unschedulable: m.Spec.Unschedulable, Taints: m.Spec.Taints},
			Status:     corev1.NodeStatus{Conditions: m.Status.Conditions},
		}, nil
	}
	return o, nil
}

// isReady reports whether Kubernetes hears from a machine.
func isReady(m *corev1.Node) bool {
	return slices.ContainsFunc(m.Status.Conditions, func(c corev1.NodeCondition) bool {
		return c.Type == corev1.NodeReady && c.Status == corev1.ConditionTrue
	})
}

// operators translates the operators of node affinity.
var operators = map[corev1.NodeSelectorOperator]selection.Operator{
	corev1.NodeSelectorOpIn: selection.In, corev1.NodeSelectorOpNotIn: selection.NotIn,
	corev1.NodeSelectorOpExists: selection.Exists, corev1.NodeSelectorOpDoesNotExist: selection.DoesNotExist,
	corev1.NodeSelectorOpGt: selection.GreaterThan, corev1.NodeSelectorOpLt: selection.LessThan,
}

// hasAffinity reports whether a machine meets the required node affinity of a pod.
func hasAffinity(a *corev1.Affinity, m *corev1.Node) bool {
	if a == nil || a.NodeAffinity == nil || a.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution == nil {
		return true
	}
	otherLabel := func(r corev1.NodeSelectorRequirement) bool {
		want, err := labels.NewRequirement(r.Key, operators[r.Operator], slices.Clone(r.Values))
		return err != nil || !want.Matches(labels.Set(m.Labels))
	}
	otherName := func(r corev1.NodeSelectorRequirement) bool { // the name is the only field, with In or NotIn
		return slices.Contains(r.Values, m.Name) != (r.Operator == corev1.NodeSelectorOpIn)
	}
	return slices.ContainsFunc(a.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution.NodeSelectorTerms, func(t corev1.NodeSelectorTerm) bool {
		return !isEmpty(t) && !slices.ContainsFunc(t.MatchExpressions, otherLabel) && !slices.ContainsFunc(t.MatchFields, otherName)
	})
}

// isEmpty reports whether a term has no requirements. It then selects no machine.
func isEmpty(t corev1.NodeSelectorTerm) bool { return len(t.MatchExpressions)+len(t.MatchFields) == 0 }

// place returns an affinity that also requires a placement, if there is one. It may change a.
func place(a *corev1.Affinity, to *driver.Placement) *corev1.Affinity {
	if to == nil {
		return a
	}
	a = cmp.Or(a, &corev1.Affinity{})
	a.NodeAffinity = cmp.Or(a.NodeAffinity, &corev1.NodeAffinity{})
	users := []corev1.NodeSelectorTerm{{}}
	if required := a.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution; required != nil {
		users = slices.DeleteFunc(required.NodeSelectorTerms, isEmpty)
	}
	// A machine has to meet one term, and all requirements of it.
	var terms []corev1.NodeSelectorTerm
	for _, user := range users {
		for _, zone := range to.Zones {
			in := corev1.NodeSelectorRequirement{Key: corev1.LabelTopologyZone, Operator: corev1.NodeSelectorOpIn, Values: []string{zone}}
			if zone == "" {
				in.Operator, in.Values = corev1.NodeSelectorOpDoesNotExist, nil
			}
			term := user.DeepCopy()
			term.MatchExpressions = append(term.MatchExpressions, in)
			for _, machine := range to.Avoid { // a requirement for a field takes one value
				term.MatchFields = append(term.MatchFields, corev1.NodeSelectorRequirement{Key: metav1.ObjectNameField, Operator: corev1.NodeSelectorOpNotIn, Values: []string{machine}})
			}
			terms = append(terms, *term)
		}
	}
	a.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution = &corev1.NodeSelector{NodeSelectorTerms: terms}
	return a
}
