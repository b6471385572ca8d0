package pods

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"synod/internal/base/progress"
	"synod/internal/managed/provision/driver"
)

const (
	// noteMax is the size of the longest text of an event, in bytes. Kubernetes refuses events above 1024.
	noteMax = 1000
	// logTimeout is the time limit for the log of a node that does not respond: its machine may be lost.
	logTimeout = 5 * time.Second
)

// Explain implements driver.Driver. The event outlives the pod and its log.
func (d *Driver) Explain(ctx context.Context, network string, ordinal int, problem string) string {
	k, all, err := d.disksOf(ctx, network)
	i := slices.IndexFunc(all, func(n disk) bool { return n.ordinal == ordinal && n.pod != nil })
	if err != nil || i < 0 {
		return problem
	}
	n, pod := &all[i], all[i].pod
	parts := []string{problem}
	if n.unknown() { // the reconciler has no address to ask
		if _, err := d.ask(ctx, pod.Status.PodIP, n.Kind); err != nil {
			parts = append(parts, "last error: "+shortReason(err.Error()))
		}
	}
	state := "not ready"
	if ready(pod) {
		state = "ready"
	}
	parts = append(parts, fmt.Sprintf("its pod is %s and %s, on the machine %s", pod.Status.Phase, state, pod.Spec.NodeName))
	reading, cancel := context.WithTimeout(ctx, logTimeout)
	defer cancel()
	if tail, err := d.o.Logs(reading, pod); err != nil {
		parts = append(parts, "its log cannot be read: "+shortReason(err.Error()))
	} else {
		parts = append(parts, driver.DescribeLogTail(tail))
	}
	text := strings.Join(parts, "; ")
	if resource, _ := d.resource(ctx, k); resource != nil { // the result has the text too
		note := "node " + pod.Name + ": " + text
		d.o.Events.Eventf(resource, pod, corev1.EventTypeWarning, "NodeStuck", "Observe", "%s", strings.ToValidUTF8(note[:min(len(note), noteMax)], ""))
	}
	return text
}

// Progress implements driver.Driver.
func (d *Driver) Progress(ctx context.Context, network string, ordinal int) (progress.Status, bool) {
	_, all, err := d.disksOf(ctx, network)
	i := slices.IndexFunc(all, func(n disk) bool { return n.ordinal == ordinal })
	if err != nil || i < 0 {
		return progress.Status{}, false
	}
	pod := cmp.Or(all[i].pod, all[i].files)
	if pod == nil || startOf(pod).IsZero() {
		return progress.Status{}, false
	}
	tail, _ := d.o.Logs(ctx, pod) // Explain reports a lasting error
	return progress.LastIn(tail)
}
