package pods

import (
	"context"
	"io"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/client-go/kubernetes"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"synod/internal/managed/provision/driver"
	"synod/operator/api/v1alpha1"
)

// logLines is the number of lines at the end of a log in which the cause of an end is searched. A
// panic prints its cause first, and then the stacks of all goroutines.
const logLines = 500

// Reports returns the functions Logs and Warnings of Options. They ask the API server directly,
// because a cache of all events would need much memory.
func Reports(cluster kubernetes.Interface) (logs func(context.Context, *corev1.Pod) ([]byte, error), warnings func(context.Context, client.Object) ([]corev1.Event, error)) {
	logs = func(ctx context.Context, pod *corev1.Pod) ([]byte, error) {
		options := &corev1.PodLogOptions{Container: v1alpha1.ContainerOf(pod), TailLines: ptr.To(int64(logLines))}
		stream, err := cluster.CoreV1().Pods(pod.Namespace).GetLogs(pod.Name, options).Stream(ctx)
		if err != nil {
			return nil, err
		}
		defer stream.Close()
		return io.ReadAll(io.LimitReader(stream, logLines*driver.LogTailMax)) // lines can be long
	}
	warnings = func(ctx context.Context, about client.Object) ([]corev1.Event, error) {
		found, err := cluster.CoreV1().Events(about.GetNamespace()).List(ctx, metav1.ListOptions{
			FieldSelector: fields.Set{"involvedObject.uid": string(about.GetUID()), "type": corev1.EventTypeWarning}.String(),
		})
		if err != nil {
			return nil, err
		}
		return found.Items, nil
	}
	return logs, warnings
}
