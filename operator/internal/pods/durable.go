package pods

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"synod/internal/managed/model"
	"synod/internal/managed/provision/driver"
	"synod/operator/api/v1alpha1"
)

// Some runtimes give a container a copy of its volume, and never write it back: Kata does without a
// shared file system. Nothing reports an error then. So for a network with a runtime class, one pod writes
// a marker to a disk of its own, and a second one looks for it. Nodes never share that disk.
const (
	CommandMark = "mark" // DISK: writes the marker
	CommandFind = "find" // DISK: ends with ExitNoMarker if the marker is not there
	// ExitNoMarker differs from the exit codes of errors and panics.
	ExitNoMarker = 3

	suffixCheck = "-check" // ends the name of the disk
	taskWrite   = "-write"
	taskRead    = "-read"
	// annotationWritten is on the disk once the first pod has succeeded.
	annotationWritten = v1alpha1.Group + "/written"

	// checkRetry is the time after which a check with a failed pod begins again, and checkMax that of any other.
	checkRetry = time.Minute
	checkMax   = 10 * time.Minute
)

// verdict is the result of a check; "" while there is none.
type verdict string

const (
	keepsFiles   verdict = "durable"
	keepsNothing verdict = "volatile"
)

func explainVolatile(class string) string {
	return fmt.Sprintf("with the runtime class %s, files that a pod writes do not reach its PersistentVolume. Set spec.pod.runtimeClassName to a class with a shared file system, or remove it", class)
}

// admitRuntime returns an error if a node must not start with the network's runtime class. A network that
// runs with this class already still gets new nodes, or it would lose its majority, and with it its data.
func (d *Driver) admitRuntime(ctx context.Context, k key, n *v1alpha1.Network, kind driver.Kind, all []disk) error {
	class := ptr.Deref(n.Spec.Pod.RuntimeClassName, "")
	if class == "" {
		return nil
	}
	isNew := len(all) == 0 && k == k.of() || slices.ContainsFunc(all, func(o disk) bool {
		return o.pod != nil && o.End == nil && o.Volatile == "" && ptr.Deref(o.pod.Spec.RuntimeClassName, "") != class
	})
	switch result, why := d.checkDisks(ctx, k.of(), n); {
	case result == keepsNothing && (isNew || kind != driver.KindJoin):
		return &model.Error{Code: model.CodeOperationNotAllowed, Message: "The node would have no ledger on its disk: " + explainVolatile(class) + "."}
	case result == "" && isNew:
		return fmt.Errorf("checking that disks keep their files with the runtime class %s: %s", class, why)
	}
	return nil
}

// markVolatile records which nodes run with the network's runtime class. The class can change before they leave.
func (d *Driver) markVolatile(ctx context.Context, n *v1alpha1.Network, all []disk) error {
	for i := range all {
		if o := &all[i]; o.Volatile == "" && o.pod != nil && ptr.Equal(o.pod.Spec.RuntimeClassName, n.Spec.Pod.RuntimeClassName) {
			o.Volatile = *n.Spec.Pod.RuntimeClassName
			if err := d.save(ctx, o); err != nil {
				return err
			}
		}
	}
	return nil
}

// checkDisks takes the next step of a network's check, and never waits. Without a verdict, it says why.
// It returns no error, because a check that fails must not stop the work on running nodes.
func (d *Driver) checkDisks(ctx context.Context, k key, n *v1alpha1.Network) (result verdict, why string) {
	// Annotations configure Kata. The UID keeps a verdict from being copied to another cluster.
	of := hashOf(n.UID, n.Spec.Pod.RuntimeClassName, n.Spec.Pod.Annotations, n.Spec.Storage.StorageClass) + "="
	if ptr.Deref(n.Spec.Pod.RuntimeClassName, "") == "" {
		result = keepsFiles
	} else if noted, ok := strings.CutPrefix(n.Annotations[v1alpha1.AnnotationDiskCheck], of); ok {
		result = verdict(noted)
	}
	if result == "" {
		var err error
		if result, why, err = d.stepCheck(ctx, k, n); result != "" {
			before := n.DeepCopy()
			metav1.SetMetaDataAnnotation(&n.ObjectMeta, v1alpha1.AnnotationDiskCheck, of+string(result))
			err = d.o.Client.Patch(ctx, n, client.MergeFrom(before))
		}
		if err != nil {
			why = shortReason(err.Error())
			d.o.Events.Eventf(n, nil, corev1.EventTypeWarning, "DiskNotChecked", "Check", "it is not known yet whether disks keep their files with this runtime class: %s", why)
		}
		if err != nil || result == "" {
			return "", why
		}
		if result == keepsNothing {
			d.o.Events.Eventf(n, nil, corev1.EventTypeWarning, "DiskKeepsNothing", "Check", "%s", explainVolatile(*n.Spec.Pod.RuntimeClassName))
		}
	}
	if err := d.removeCheck(ctx, k); err != nil && ctx.Err() == nil {
		d.o.Log.WarnContext(ctx, "failed to remove the disk of a check; retrying", "network", k.String(), "err", err.Error())
	}
	return result, ""
}

// stepCheck creates the next object of a check, or reads its result.
func (d *Driver) stepCheck(ctx context.Context, k key, n *v1alpha1.Network) (result verdict, why string, err error) {
	scratch := &disk{claim: &corev1.PersistentVolumeClaim{}}
	claim := scratch.claim
	if err = d.o.Client.Get(ctx, k.object(k.name+suffixCheck), claim); apierrors.IsNotFound(err) {
		*claim = *d.claim(k, n, 0)
		claim.ObjectMeta = metav1.ObjectMeta{
			Namespace: k.namespace, Name: k.name + suffixCheck, Labels: k.labels(), OwnerReferences: []metav1.OwnerReference{owner(n)},
			Annotations: map[string]string{v1alpha1.AnnotationSettings: settings(n)},
		}
		err = d.o.Client.Create(ctx, claim)
	}
	if err != nil {
		return "", "", err
	}
	if !isCheck(k, claim) {
		return "", "", taken(k, claim.Name, claim)
	}
	if claim.DeletionTimestamp != nil || !metav1.IsControlledBy(claim, n) || claim.Annotations[v1alpha1.AnnotationSettings] != settings(n) {
		return "", "the check begins again", d.removeCheck(ctx, k)
	}
	task, command := taskWrite, CommandMark
	if claim.Annotations[annotationWritten] != "" {
		task, command = taskRead, CommandFind
		// With a sidecar, the first pod never ends, and holds the disk.
		if err := d.removeCheckPod(ctx, k, claim.Name+taskWrite); err != nil {
			return "", "", err
		}
	}
	pod := &corev1.Pod{}
	if err := d.o.Client.Get(ctx, k.object(claim.Name+task), pod); apierrors.IsNotFound(err) {
		release, err := findRelease(ctx, d.o.Client, n.Spec.Release)
		if err != nil {
			return "", "", err
		}
		if release != nil {
			scratch.Initdata = encodeInitdata(releaseInitdata(n, release))
		}
		pod = d.task(k, n, scratch, task, command, dataDir)
		pod.Name = claim.Name + task
		delete(pod.Labels, v1alpha1.LabelOrdinal)
		return "", "pod " + pod.Name + " was created just now", d.createPod(ctx, pod)
	} else if err != nil {
		return "", "", err
	}
	timeout := checkMax
	switch t := stateOf(pod).Terminated; {
	case !hasEnded(pod):
		why = "pod " + pod.Name + ": " + cmp.Or(d.waiting(ctx, pod, scratch), "its machine is starting it")
	case hasSucceeded(pod) && task == taskWrite:
		before := claim.DeepCopy()
		claim.Annotations[annotationWritten] = "true"
		if err := d.o.Client.Patch(ctx, claim, client.MergeFrom(before)); err != nil {
			return "", "", err
		}
		return d.stepCheck(ctx, k, n)
	case hasSucceeded(pod):
		return keepsFiles, "", nil
	case task == taskRead && t != nil && t.ExitCode == ExitNoMarker:
		return keepsNothing, "", nil
	default:
		e := d.causeOfEnd(ctx, pod)
		timeout, why = checkRetry, "pod "+pod.Name+" ended: "+driver.Node{Why: e.Why, Said: e.Said}.End()
	}
	if since := claim.CreationTimestamp; !since.IsZero() && d.o.Now().Sub(since.Time) > timeout {
		return "", "", errors.Join(errors.New(why), d.removeCheck(ctx, k))
	}
	return "", why, nil
}

// isCheck reports whether an object belongs to the check of a network, and not to a node.
func isCheck(k key, o client.Object) bool {
	return k.owns(o) && o.GetLabels()[v1alpha1.LabelOrdinal] == ""
}

// removeCheck removes what a check has created. The disk goes last, because it shows that something is left.
func (d *Driver) removeCheck(ctx context.Context, k key) error {
	claim := &corev1.PersistentVolumeClaim{}
	if err := d.o.Client.Get(ctx, k.object(k.name+suffixCheck), claim); err != nil || !isCheck(k, claim) {
		return client.IgnoreNotFound(err)
	}
	if err := errors.Join(d.removeCheckPod(ctx, k, claim.Name+taskWrite), d.removeCheckPod(ctx, k, claim.Name+taskRead)); err != nil {
		return err
	}
	return d.remove(ctx, claim)
}

// removeCheckPod removes a pod at once, also from a machine that is lost: the next check needs its name.
func (d *Driver) removeCheckPod(ctx context.Context, k key, name string) error {
	pod := &corev1.Pod{}
	if err := d.o.Client.Get(ctx, k.object(name), pod); err != nil || !isCheck(k, pod) {
		return client.IgnoreNotFound(err)
	}
	return d.remove(ctx, pod, client.GracePeriodSeconds(0))
}
