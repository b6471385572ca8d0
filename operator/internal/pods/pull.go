package pods

import (
	"context"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"synod/operator/api/v1alpha1"
)

// createPod creates a pod of a network, with the operator's pull secrets after its own.
func (d *Driver) createPod(ctx context.Context, pod *corev1.Pod) error {
	err := d.storeProxy(ctx, pod)
	if err != nil {
		return err
	}
	if len(d.o.PullSecrets) == 0 {
		return d.o.Client.Create(ctx, pod)
	}
	all := slices.Clone(pod.Spec.ImagePullSecrets)
	if len(all) == 0 { // Kubernetes adds those of the account only to a pod that names none
		account := &corev1.ServiceAccount{}
		if err := d.o.Direct.Get(ctx, client.ObjectKey{Namespace: pod.Namespace, Name: "default"}, account); client.IgnoreNotFound(err) != nil {
			return fmt.Errorf("read the pull secrets of the ServiceAccount %s/default: %w", pod.Namespace, err)
		}
		all = account.ImagePullSecrets
	}
	for _, name := range d.o.PullSecrets {
		if d.o.CopyPullSecrets && pod.Namespace != d.o.Namespace {
			network, from := pod.OwnerReferences[0], name
			name = network.Name + "-pull-" + from
			// The pod may start without it: with an earlier copy, or on a machine that has the image.
			if err := d.copyPullSecret(ctx, key{pod.Namespace, network.Name}, network, from, name); err != nil {
				d.o.Log.WarnContext(ctx, "failed to copy pull secret", "pod", pod.Name, "secret", from, "err", err.Error())
			}
		}
		if one := (corev1.LocalObjectReference{Name: name}); !slices.Contains(all, one) {
			all = append(all, one)
		}
	}
	pod.Spec.ImagePullSecrets = all
	return d.o.Client.Create(ctx, pod)
}

// copyPullSecret copies a Secret of the operator's namespace to that of a network, or renews the copy.
func (d *Driver) copyPullSecret(ctx context.Context, k key, network metav1.OwnerReference, from, to string) error {
	source := &corev1.Secret{}
	if err := d.o.Direct.Get(ctx, client.ObjectKey{Namespace: d.o.Namespace, Name: from}, source); err != nil {
		return err
	}
	// A wrong name must not give tenants another Secret, such as the operator's key.
	if source.Type != corev1.SecretTypeDockerConfigJson && source.Type != corev1.SecretTypeDockercfg {
		return fmt.Errorf("it has the type %s, not %s: create it with kubectl create secret docker-registry", source.Type, corev1.SecretTypeDockerConfigJson)
	}
	return d.putSecret(ctx, k, network, to, source)
}

// putSecret gives a network a Secret with the type and the data of source, or renews its data.
func (d *Driver) putSecret(ctx context.Context, k key, network metav1.OwnerReference, to string, source *corev1.Secret) error {
	now := &corev1.Secret{}
	// With consistency, the client would wait for a cache of all Secrets, which the operator may not list.
	const uncached = client.DisableReadYourWritesConsistency
	switch err := d.o.Direct.Get(ctx, k.object(to), now); {
	case apierrors.IsNotFound(err):
		return d.o.Client.Create(ctx, &corev1.Secret{
			ObjectMeta: metav1.ObjectMeta{Namespace: k.namespace, Name: to, Labels: k.labels(), OwnerReferences: []metav1.OwnerReference{network}},
			Type:       source.Type, Data: source.Data,
		}, uncached)
	case err != nil:
		return err
	case !k.owns(now):
		return taken(k, to, now)
	}
	now.Data = source.Data
	now.OwnerReferences = []metav1.OwnerReference{network} // that of a deleted network would take the Secret with it
	return d.o.Client.Update(ctx, now, uncached)
}

// pullHint returns a sentence about pull secrets for a pod whose image cannot be fetched, or "".
func (d *Driver) pullHint(pod *corev1.Pod) string {
	switch {
	case len(d.o.PullSecrets) == 0 || pod.Namespace == d.o.Namespace:
		return ""
	case d.o.CopyPullSecrets:
		return ". The operator's log says if it could not copy a pull secret for " + pod.Labels[v1alpha1.LabelNetwork]
	}
	return fmt.Sprintf(". The namespace %s needs the pull secret %s too, unless the chart has images.copyPullSecrets", pod.Namespace, strings.Join(d.o.PullSecrets, ", "))
}
