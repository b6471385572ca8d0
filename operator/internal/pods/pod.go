package pods

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/utils/ptr"

	"synod/operator/api/v1alpha1"
)

const (
	// nodeUser is the user and group of the processes in Synod's images.
	nodeUser = 65532
	// graceSeconds is the time for a node to end in order. A primary needs up to a second to hand
	// over.
	graceSeconds = 15
	// preStopSeconds is how long the node of a deleted pod still accepts connections. Services need this
	// time to lead elsewhere, and the clients that the node sends away connect again at once.
	preStopSeconds = 1
	// lostSeconds is how long a pod may be on a machine that Kubernetes does not hear from.
	lostSeconds = 10
	// sevDevice is the device for evidence in a guest with AMD SEV-SNP.
	sevDevice = "/dev/sev-guest"
)

// diskSize is the size of a disk if the Network names none.
var diskSize = resource.MustParse("10Gi")

func nodeLabels(k key, ordinal int) map[string]string {
	labels := k.labels()
	labels[v1alpha1.LabelOrdinal] = strconv.Itoa(ordinal)
	return labels
}

// claim returns the disk of a node. It has no owner, so it outlives the Network.
func (d *Driver) claim(k key, n *v1alpha1.Network, ordinal int) *corev1.PersistentVolumeClaim {
	size := ptr.Deref(n.Spec.Storage.Size, diskSize)
	labels := nodeLabels(k, ordinal)
	if ledgerType := n.Spec.LedgerType(); ledgerType != "" {
		labels[v1alpha1.LabelLedger] = ledgerType
	}
	return &corev1.PersistentVolumeClaim{
		ObjectMeta: metav1.ObjectMeta{Name: k.node(ordinal), Namespace: k.namespace, Labels: labels},
		Spec: corev1.PersistentVolumeClaimSpec{
			AccessModes:      []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce},
			StorageClassName: n.Spec.Storage.StorageClass,
			Resources:        corev1.VolumeResourceRequirements{Requests: corev1.ResourceList{corev1.ResourceStorage: size}},
		},
	}
}

// largeFilesVariable makes a node write few, large ledger files. Releases up to 0.5.0 ignore it.
const largeFilesVariable = "SYNOD_LARGE_LEDGER_FILES"

// pod returns the pod of a node.
func (d *Driver) pod(k key, n *v1alpha1.Network, node *disk) *corev1.Pod {
	p := d.basicPod(k, n, node)
	p.Name = k.node(node.ordinal)
	pin(p, n, indispensable(n, node))
	env := []corev1.EnvVar{
		{Name: "SYNOD_PUBLISHED_HOST", ValueFrom: &corev1.EnvVarSource{FieldRef: &corev1.ObjectFieldSelector{FieldPath: "status.podIP"}}},
	}
	if allowsVariable(cmp.Or(n.Spec.Pod.Annotations[annotationInitdata], node.Initdata), largeFilesVariable) {
		env = append(env, corev1.EnvVar{Name: largeFilesVariable, Value: "true"})
	}
	if memory := n.Spec.Pod.Resources.Limits.Memory(); !memory.IsZero() {
		// Go collects more garbage near this limit, before the kernel kills the node.
		env = append(env, corev1.EnvVar{Name: "GOMEMLIMIT", Value: fmt.Sprint(memory.Value() / 10 * 9)})
	}
	if !attested(n) {
		env = append(env, corev1.EnvVar{Name: "CCF_PLATFORM_OVERRIDE", Value: "Virtual"}) // whatever the machine has
	}
	c := &p.Spec.Containers[0]
	c.Name, c.Image = v1alpha1.ContainerNode, node.Image
	c.Args = append(append([]string{}, node.Args...), "--config", configDir+"/node.json", "--log-level", d.o.LogLevel)
	proxy, _ := d.proxy(n.Name)
	c.Env = append(env, proxy...)
	c.Ports = []corev1.ContainerPort{
		{Name: "clients", ContainerPort: portClients, Protocol: corev1.ProtocolTCP},
		{Name: "joins", ContainerPort: portJoins, Protocol: corev1.ProtocolTCP},
		{Name: "self", ContainerPort: portSelf, Protocol: corev1.ProtocolTCP},
		{Name: "nodes", ContainerPort: portNodes, Protocol: corev1.ProtocolTCP},
	}
	// A node serves governance as soon as it takes part in the service, and the application once
	// members have opened it. Members need the address before.
	c.ReadinessProbe = &corev1.Probe{
		ProbeHandler:  corev1.ProbeHandler{HTTPGet: &corev1.HTTPGetAction{Scheme: corev1.URISchemeHTTPS, Port: intstr.FromString("clients"), Path: "/node/ready/gov"}},
		PeriodSeconds: 2, TimeoutSeconds: 2, FailureThreshold: 2,
	}
	c.Lifecycle = &corev1.Lifecycle{PreStop: &corev1.LifecycleHandler{Sleep: &corev1.SleepAction{Seconds: preStopSeconds}}}
	mountConfig(p, p.Name)
	if confidential(n) {
		offerDevice(p)
	}
	if node.Initdata != "" {
		giveInitdata(p, node.Initdata)
		projectConfig(p)
	}
	return p
}

// mountConfig gives a pod the files of a node's ConfigMap.
func mountConfig(p *corev1.Pod, name string) {
	c := &p.Spec.Containers[0]
	c.VolumeMounts = append(c.VolumeMounts, corev1.VolumeMount{Name: "config", MountPath: configDir, ReadOnly: true})
	p.Spec.Volumes = append(p.Spec.Volumes, corev1.Volume{
		Name: "config", VolumeSource: corev1.VolumeSource{ConfigMap: &corev1.ConfigMapVolumeSource{LocalObjectReference: corev1.LocalObjectReference{Name: name}}},
	})
}

// offerDevice gives a container in a confidential virtual machine the device for evidence. Runtimes
// such as Kata mount the device of the virtual machine, not that of the host. It belongs to root.
func offerDevice(p *corev1.Pod) {
	runAsRoot(p)
	c := &p.Spec.Containers[0]
	c.VolumeMounts = append(c.VolumeMounts, corev1.VolumeMount{Name: "sev-guest", MountPath: sevDevice})
	p.Spec.Volumes = append(p.Spec.Volumes, corev1.Volume{
		Name: "sev-guest", VolumeSource: corev1.VolumeSource{HostPath: &corev1.HostPathVolumeSource{Path: sevDevice}},
	})
}

func runAsRoot(p *corev1.Pod) {
	c := p.Spec.Containers[0].SecurityContext
	c.RunAsUser, c.RunAsNonRoot = ptr.To(int64(0)), ptr.To(false)
}

// basicPod returns what all pods of a network have in common. They have one container, and the disk of
// a node. All of them can run on the same machines, because the first of them decides where the disk
// is made.
func (d *Driver) basicPod(k key, n *v1alpha1.Network, node *disk) *corev1.Pod {
	of, sameKind := nodeLabels(k, node.ordinal), metav1.LabelSelectorOpDoesNotExist
	if node.Reader {
		of[v1alpha1.LabelReader], sameKind = "true", metav1.LabelSelectorOpExists
	}
	spread := func(topology string) corev1.TopologySpreadConstraint {
		return corev1.TopologySpreadConstraint{
			MaxSkew: 1, TopologyKey: topology, WhenUnsatisfiable: corev1.ScheduleAnyway,
			// Read replicas must not make a zone look full for voters.
			LabelSelector: &metav1.LabelSelector{MatchLabels: k.labels(), MatchExpressions: []metav1.LabelSelectorRequirement{{Key: v1alpha1.LabelReader, Operator: sameKind}}},
			// Do not wait for a zone whose machines are lost or closed.
			NodeTaintsPolicy: ptr.To(corev1.NodeInclusionPolicyHonor),
		}
	}
	resources := *n.Spec.Pod.Resources.DeepCopy()
	if len(resources.Requests) == 0 && len(resources.Limits) == 0 {
		// Pods without requests are the first that a machine ends when it needs memory.
		resources.Requests = corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("100m"), corev1.ResourceMemory: resource.MustParse("256Mi")}
	}
	selector := maps.Clone(n.Spec.Pod.NodeSelector)
	if node.Architecture != "" {
		if selector == nil {
			selector = map[string]string{}
		}
		selector[corev1.LabelArchStable] = node.Architecture
	}
	user := ptr.To(int64(nodeUser))
	if d.o.AssignedUser {
		user = nil
	}
	return &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: k.namespace, Labels: withUsers(of, n.Spec.Pod.Labels), OwnerReferences: []metav1.OwnerReference{owner(n)},
			Annotations: withUsers(map[string]string{v1alpha1.AnnotationSettings: settings(n)}, n.Spec.Pod.Annotations),
		},
		Spec: corev1.PodSpec{
			RestartPolicy:                 corev1.RestartPolicyNever, // a node's identity ends with its process
			AutomountServiceAccountToken:  ptr.To(false),
			EnableServiceLinks:            ptr.To(false),
			TerminationGracePeriodSeconds: ptr.To(int64(graceSeconds)),
			SecurityContext: &corev1.PodSecurityContext{
				RunAsNonRoot: ptr.To(true), RunAsUser: user, RunAsGroup: user, FSGroup: user,
				SeccompProfile: &corev1.SeccompProfile{Type: corev1.SeccompProfileTypeRuntimeDefault},
			},
			TopologySpreadConstraints: []corev1.TopologySpreadConstraint{spread(corev1.LabelTopologyZone), spread(corev1.LabelHostname)},
			Affinity:                  place(affinity(n, node.Zone), node.Placement),
			Tolerations:               tolerations(n.Spec.Pod.Tolerations),
			NodeSelector:              selector,
			RuntimeClassName:          n.Spec.Pod.RuntimeClassName,
			PriorityClassName:         n.Spec.Pod.PriorityClassName,
			ImagePullSecrets:          n.Spec.Pod.ImagePullSecrets,
			Containers: []corev1.Container{{
				Resources: resources,
				SecurityContext: &corev1.SecurityContext{
					AllowPrivilegeEscalation: ptr.To(false), ReadOnlyRootFilesystem: ptr.To(true), Capabilities: &corev1.Capabilities{Drop: []corev1.Capability{"ALL"}},
				},
				TerminationMessagePolicy: corev1.TerminationMessageFallbackToLogsOnError,
				VolumeMounts:             []corev1.VolumeMount{{Name: "data", MountPath: dataDir}},
			}},
			Volumes: []corev1.Volume{{Name: "data", VolumeSource: claimVolume(node.claim.Name)}},
		},
	}
}

// withUsers adds a user's labels or annotations to ours, except those by which the operator knows its pods.
func withUsers(ours, users map[string]string) map[string]string {
	for name, value := range users {
		if !strings.HasPrefix(name, v1alpha1.Group+"/") {
			ours[name] = value
		}
	}
	return ours
}

// settings returns a hash of the settings that can keep a node from starting.
func settings(n *v1alpha1.Network) string {
	return hashOf(n.Spec.Pod, n.Spec.Storage.StorageClass, n.Spec.Release)
}

func hashOf(fields ...any) string {
	text, err := json.Marshal(fields)
	if err != nil {
		return "" // the API server has decoded them from JSON
	}
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:8])
}

// outdated reports whether a pod was made with other settings than the present ones.
func outdated(pod *corev1.Pod, n *v1alpha1.Network) bool {
	made := pod.Annotations[v1alpha1.AnnotationSettings]
	return n != nil && made != "" && made != settings(n)
}

func claimVolume(name string) corev1.VolumeSource {
	return corev1.VolumeSource{PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: name}}
}

// affinity adds the wanted zone to the user's affinity, as a preference.
func affinity(n *v1alpha1.Network, zone string) *corev1.Affinity {
	a := n.Spec.Pod.Affinity.DeepCopy()
	if zone == "" {
		return a
	}
	a = cmp.Or(a, &corev1.Affinity{})
	a.NodeAffinity = cmp.Or(a.NodeAffinity, &corev1.NodeAffinity{})
	a.NodeAffinity.PreferredDuringSchedulingIgnoredDuringExecution = append(a.NodeAffinity.PreferredDuringSchedulingIgnoredDuringExecution, corev1.PreferredSchedulingTerm{
		Weight: 100, Preference: corev1.NodeSelectorTerm{MatchExpressions: []corev1.NodeSelectorRequirement{
			{Key: corev1.LabelTopologyZone, Operator: corev1.NodeSelectorOpIn, Values: []string{zone}},
		}},
	})
	return a
}

// tolerations adds to the user's tolerations how long a pod stays on a lost machine. Without them, it
// would be five minutes.
func tolerations(users []corev1.Toleration) []corev1.Toleration {
	all := append([]corev1.Toleration{}, users...)
	for _, taint := range []string{corev1.TaintNodeUnreachable, corev1.TaintNodeNotReady} {
		if !slices.ContainsFunc(users, func(t corev1.Toleration) bool { return t.Key == taint }) {
			all = append(all, corev1.Toleration{
				Key: taint, Operator: corev1.TolerationOpExists, Effect: corev1.TaintEffectNoExecute, TolerationSeconds: ptr.To(int64(lostSeconds)),
			})
		}
	}
	return all
}
