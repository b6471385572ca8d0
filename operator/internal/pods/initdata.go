package pods

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/base64"
	"fmt"
	"io"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"synod/internal/managed/model"
	"synod/operator/api/v1alpha1"
)

// annotationInitdata gives Kata a document with the policy for the guest's agent. The document's
// digest becomes the host data.
const annotationInitdata = "io.katacontainers.config.hypervisor.cc_init_data"

// taskInitdata is for the pods that work on the disks of nodes with initdata. They handle only files that the host
// has anyway, so their policy refuses nothing. It exists so that they never have a node's host data, and also
// start in a guest that refuses everything by default. Members must never allow its digest.
const taskInitdata = `version = "0.1.0"
algorithm = "sha256"

[data]
"policy.rego" = '''
# For pods that copy and read disks. Never allow this host data in a join policy.
package agent_policy

default AllowRequestsFailingPolicy := true
'''
`

// checkAttested refuses to found a network with virtual nodes, if its runtime class and its release are meant for hardware.
func checkAttested(n *v1alpha1.Network, r *v1alpha1.Release) error {
	if attested(n) || ptr.Deref(n.Spec.Pod.RuntimeClassName, "") == "" || releaseInitdata(n, r) == "" {
		return nil
	}
	return &model.Error{Code: model.CodeOperationNotAllowed, Message: fmt.Sprintf(
		"The release %s is for confidential pods, but the nodes would be virtual. Set spec.pod.attestation, or choose a release without initdata.", r.Name)}
}

// confidential reports whether a network's nodes prove what they run from virtual machines of their own.
func confidential(n *v1alpha1.Network) bool {
	return attested(n) && n.Spec.Pod.RuntimeClassName != nil
}

// encodeInitdata returns the value of the annotation for a document, "" for none.
func encodeInitdata(document string) string {
	if document == "" {
		return ""
	}
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, _ = w.Write([]byte(document)) // a buffer takes everything
	_ = w.Close()
	return base64.StdEncoding.EncodeToString(packed.Bytes())
}

// allowsVariable reports whether a pod with encoded initdata can have an environment variable. The policy in
// initdata refuses a container with a variable that it does not name, and those of earlier releases name fewer.
func allowsVariable(encoded, name string) bool {
	const documentMax = 1 << 20 // bytes
	if encoded == "" {
		return true
	}
	r, err := gzip.NewReader(base64.NewDecoder(base64.StdEncoding, strings.NewReader(encoded)))
	if err != nil {
		return false
	}
	document, err := io.ReadAll(io.LimitReader(r, documentMax))
	return err == nil && bytes.Contains(document, []byte(name))
}

// giveInitdata puts encoded initdata on a pod, unless the user has chosen some for all pods.
func giveInitdata(p *corev1.Pod, encoded string) {
	if encoded != "" && p.Annotations[annotationInitdata] == "" {
		p.Annotations[annotationInitdata] = encoded
	}
}

// projectConfig makes a pod's ConfigMap a projected volume. For a plain one on a shared file system, Kata
// has the agent copy files to a path that the host controls, which a release's policy refuses.
func projectConfig(p *corev1.Pod) {
	for i := range p.Spec.Volumes {
		if v := &p.Spec.Volumes[i]; v.ConfigMap != nil {
			source := corev1.VolumeProjection{ConfigMap: &corev1.ConfigMapProjection{LocalObjectReference: v.ConfigMap.LocalObjectReference}}
			v.VolumeSource = corev1.VolumeSource{Projected: &corev1.ProjectedVolumeSource{Sources: []corev1.VolumeProjection{source}}}
		}
	}
}

// releaseInitdata returns the document of a release that allows the image of a network's nodes, "" for none.
func releaseInitdata(n *v1alpha1.Network, release *v1alpha1.Release) string {
	if n.Spec.Kind == model.KindLedger {
		return ptr.Deref(release.Spec.Ledger, v1alpha1.LedgerRelease{}).Initdata
	}
	return release.Spec.Initdata
}

// initdataOf returns the encoded initdata that a new node gets from its release. It notes on the
// Network whether the node has none at all, for the condition NoInitdata.
func (d *Driver) initdataOf(ctx context.Context, k key, n *v1alpha1.Network, release *v1alpha1.Release) (string, error) {
	encoded, lacks := "", false
	if confidential(n) && n.Spec.Pod.Annotations[annotationInitdata] == "" {
		encoded = encodeInitdata(releaseInitdata(n, release))
		lacks = encoded == ""
	}
	if k != k.of() || lacks == metav1.HasAnnotation(n.ObjectMeta, v1alpha1.AnnotationNoInitdata) {
		return encoded, nil
	}
	before := n.DeepCopy()
	delete(n.Annotations, v1alpha1.AnnotationNoInitdata)
	if lacks {
		metav1.SetMetaDataAnnotation(&n.ObjectMeta, v1alpha1.AnnotationNoInitdata, d.o.Now().UTC().Format(time.RFC3339))
	}
	if err := d.o.Client.Patch(ctx, n, client.MergeFrom(before)); err != nil {
		return "", fmt.Errorf("note whether the node has initdata: %w", err)
	}
	return encoded, nil
}
