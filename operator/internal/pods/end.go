package pods

import (
	"cmp"
	"context"
	"time"

	corev1 "k8s.io/api/core/v1"

	"synod/internal/managed/provision/driver"
	"synod/operator/api/v1alpha1"
)

// causeOfEnd returns why the process of a pod ended.
func (d *Driver) causeOfEnd(ctx context.Context, pod *corev1.Pod) end {
	var e end
	moved := disruption(pod)
	if t := stateOf(pod).Terminated; t != nil {
		e.At = t.FinishedAt.UTC()
		// The termination message may lack the first line of a panic.
		fatal, last := "", ""
		if tail, err := d.o.Logs(ctx, pod); err == nil {
			fatal, last = driver.ParseLogTail(tail)
		} else {
			fatal, last = driver.ParseLogTail([]byte(t.Message))
		}
		e.Why, e.Said = driver.DescribeExit(int(t.ExitCode), fatal, last)
		switch {
		case t.Reason == "OOMKilled":
			e.Why, e.Said = "the kernel killed it: it needed more memory than its limit", last
		case t.Reason == "Unknown", t.Reason == "ContainerStatusUnknown": // the exit code is made up
			e.At = time.Time{} // so is the time: it is when the machine came back
			e.Why, e.Said = cmp.Or(moved, "the machine was switched off or restarted while it ran"), last
		case moved != "":
			e.Why = moved + " (" + e.Why + ")"
		}
	}
	if e.Why == "" { // no container has started, or the machine has forgotten it
		e.Why = cmp.Or(moved, shortReason(pod.Status.Message, pod.Status.Reason), "its pod has failed")
	}
	return e
}

// disruption returns why Kubernetes ended a pod, "" if it did not.
func disruption(pod *corev1.Pod) string {
	for _, c := range pod.Status.Conditions {
		if c.Type != corev1.DisruptionTarget || c.Status != corev1.ConditionTrue {
			continue
		}
		switch c.Reason {
		case "EvictionByEvictionAPI":
			return "its machine was drained"
		case corev1.PodReasonPreemptionByScheduler:
			return "it had to make room for a pod with a higher priority"
		case "DeletionByTaintManager", "DeletionByPodGC":
			return "its machine was lost"
		case corev1.PodReasonTerminationByKubelet:
			return "its machine ended it: " + shortReason(pod.Status.Message, c.Message)
		}
		return shortReason(c.Message, c.Reason)
	}
	return ""
}

// causeOfLoss returns why a node has no pod any more.
func (d *Driver) causeOfLoss(k key, n *disk) string {
	d.mu.Lock()
	defer d.mu.Unlock()
	return cmp.Or(d.state(k).ended[n.claim.Name], "its pod was deleted")
}

// recordEnd records why a node ended, and tells users.
func (d *Driver) recordEnd(ctx context.Context, k key, resource *v1alpha1.Network, n *disk, e end) error {
	n.End = &e
	if resource != nil && !e.Stopped {
		why := driver.Node{Why: e.Why, Said: e.Said}.End()
		d.o.Events.Eventf(resource, nil, corev1.EventTypeWarning, "NodeEnded", "Observe", "node %s ended: %s", k.node(n.ordinal), why)
	}
	return d.save(ctx, n)
}
