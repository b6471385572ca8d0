package chart

import (
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"
)

// fullSeat has each value of a virtual seat.
const fullSeat = `{
  secret: keys, address: "node.bob.example:443", nodeAddress: "peers.bob.example:9000", urls: ["https://[2001:db8::1]:8000"], start: true,
  config: {ledger: {chunk_size: 1MB}}, extraArgs: [--recovery-threshold=2], logLevel: debug, storage: {size: 1Gi, className: fast},
  service: {type: ClusterIP, annotations: {team: ledger}}, resources: {limits: {memory: 2Gi}}, nodeSelector: {kubernetes.io/os: linux},
  tolerations: [{key: dedicated, operator: Exists}], podAnnotations: {team: ledger}, podLabels: {team: ledger}}`

// renderSeat renders a virtual seat with some other values.
func renderSeat(t *testing.T, changes string) ([]string, error) {
	t.Helper()
	seat := map[string]any{"create": true, "as": "bob_host", "address": "node.bob.example:8000", "virtual": true, "partyFiles": []any{"bob_party.json"}}
	var changed map[string]any
	err := yaml.Unmarshal([]byte(changes), &changed)
	if err != nil {
		t.Fatal(err)
	}
	maps.Copy(seat, changed)
	return read(t).Render("bank", "bank", map[string]any{"seat": seat})
}

type seatObjects struct {
	config  corev1.ConfigMap
	service corev1.Service
	set     appsv1.StatefulSet
	texts   []string
}

// seatWith fails if a seat has any other object: a party may lack the right to make it.
func seatWith(t *testing.T, changes string) *seatObjects {
	t.Helper()
	texts, err := renderSeat(t, changes)
	if err != nil || len(texts) != 3 {
		t.Fatalf("got %v, want a ConfigMap, a Service and a StatefulSet:\n%s", err, strings.Join(texts, "---\n"))
	}
	s := &seatObjects{texts: texts}
	for i, object := range []any{&s.config, &s.service, &s.set} {
		err = yaml.UnmarshalStrict([]byte(texts[i]), object)
		if err != nil {
			t.Fatalf("%v\n%s", err, texts[i])
		}
	}
	return s
}

func TestSeatGetsItsValues(t *testing.T) {
	s := seatWith(t, fullSeat)
	pod := s.set.Spec.Template.Spec
	want := "seat run --as=bob_host --policy=trust.json --dir=/var/lib/synod/seat --config=/etc/synod/config/node.json --log-level=debug " +
		"--address=node.bob.example:443 --node-address=peers.bob.example:9000 --url=https://[2001:db8::1]:8000 --virtual --start " +
		"--recovery-threshold=2 bob_party.json"
	got := strings.Join(pod.Containers[0].Args, " ")
	if got != want {
		t.Errorf("got the arguments\n%s\nwant\n%s", got, want)
	}
	if pod.Containers[0].Image != "localhost/synod:0.2.0" || pod.Volumes[0].Secret.SecretName != "keys" || len(pod.SecurityContext.Sysctls) != 1 {
		t.Errorf("want the image synod, the Secret keys, and the right to use port 443:\n%s", s.texts[2])
	}
	if !strings.Contains(s.config.Data["node.json"], `"chunk_size": "1MB"`) {
		t.Errorf("got the configuration %q", s.config.Data)
	}
}

func TestSeatListensOnThePortsOfItsAddresses(t *testing.T) {
	for changes, want := range map[string][]int32{"{}": {8000, 8001}, `{address: "[2001:db8::1]:9000"}`: {9000, 9001}, fullSeat: {443, 9000}} {
		s := seatWith(t, changes)
		var published, bound []int32
		for i, port := range s.service.Spec.Ports {
			published = append(published, port.Port)
			bound = append(bound, s.set.Spec.Template.Spec.Containers[0].Ports[i].ContainerPort)
		}
		if !slices.Equal(published, want) || !slices.Equal(bound, want) {
			t.Errorf("%s: the Service has the ports %v, and the pod %v, want %v", changes, published, bound, want)
		}
	}
}

func TestSeatWithoutQuorumStaysAliveAndReachable(t *testing.T) {
	s := seatWith(t, "{}")
	container := s.set.Spec.Template.Spec.Containers[0]
	if container.LivenessProbe != nil || container.StartupProbe != nil {
		t.Error("a probe can restart the pod")
	}
	if !s.service.Spec.PublishNotReadyAddresses {
		t.Error("the Service does not lead to a node that joins")
	}
}

func TestConfidentialSeatNeverRunsVirtualNodes(t *testing.T) {
	s := seatWith(t, "{virtual: false, runtimeClassName: confidential}")
	pod := s.set.Spec.Template.Spec
	hasDevice := slices.ContainsFunc(pod.Containers[0].VolumeMounts, func(m corev1.VolumeMount) bool { return m.MountPath == "/dev/sev-guest" })
	if slices.Contains(pod.Containers[0].Args, "--virtual") || *pod.RuntimeClassName != "confidential" || !hasDevice {
		t.Errorf("want the runtime class and the device, and not --virtual:\n%s", s.texts[2])
	}
}

func TestIncompleteSeatIsRefused(t *testing.T) {
	for changes, says := range map[string]string{
		"{virtual: false}":                "or seat.virtual if",
		`{as: ""}`:                        "set seat.as",
		`{address: ""}`:                   "set seat.address",
		"{address: node.bob.example}":     "does not match pattern",
		`{address: "https://node:8000"}`:  "does not match pattern",
		"{partyFiles: []}":                "or the address of another node",
		"{partyFiles: [], start: true}":   "seat.start needs the party files",
		"{replicas: 2}":                   "'replicas' not allowed",
		`{urls: ["node.a.example:8000"]}`: "does not match pattern",
	} {
		_, err := renderSeat(t, changes)
		if err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("%s: got %v, want %q", changes, err, says)
		}
	}
}

// helm upgrade --reuse-values keeps the values of 0.3.0, which have no seat.
func TestOperatorNeedsNoValuesOfSeats(t *testing.T) {
	want, err := read(t).Render("synod", "synod", nil)
	if err != nil {
		t.Fatal(err)
	}
	got, err := read(t).Render("synod", "synod", map[string]any{"seat": nil, "images": map[string]any{"seat": nil}})
	if err != nil || !reflect.DeepEqual(got, want) || strings.Contains(strings.Join(want, ""), "synod-seat") {
		t.Errorf("got %v and %d objects, want the same %d, and no seat", err, len(got), len(want))
	}
}

func TestAPIServerAcceptsASeat(t *testing.T) {
	c := server(t, "bank")
	for _, changes := range []string{"{}", fullSeat, `{address: "node.bob.example:30000", service: {type: NodePort}}`} {
		s := seatWith(t, changes)
		for _, text := range s.texts {
			apply(t, c, changes, text, "")
		}
		pod := &corev1.Pod{ObjectMeta: s.set.Spec.Template.ObjectMeta, Spec: s.set.Spec.Template.Spec}
		pod.Name = s.set.Name
		pod.Namespace = s.set.Namespace
		pod.Spec.Volumes = append(pod.Spec.Volumes, corev1.Volume{Name: "data"}) // the controller adds the claim
		err := c.Create(t.Context(), pod, client.DryRunAll)
		if err != nil {
			t.Errorf("%s: the pod: %v", changes, err)
		}
	}
}

func TestHelmInstallsASeatButNotOverAnOperator(t *testing.T) {
	try := tryHelm(t)
	c := server(t, "party")
	install := []string{
		"upgrade", "--install", "bank", "../../chart", "--namespace", "party",
		"--set", "seat.create=true,seat.as=bob_host,seat.address=node.bob.example:8000,seat.virtual=true,seat.partyFiles={bob_party.json}",
	}
	out, err := try(install...)
	if err != nil || !strings.Contains(out, "It needs the Secret bank-seat") || strings.Contains(out, "operator of Synod") {
		t.Fatalf("got %v, want the notes of a seat:\n%s", err, out)
	}
	s := seatWith(t, "{}")
	operator := &appsv1.Deployment{Spec: appsv1.DeploymentSpec{Selector: s.set.Spec.Selector, Template: s.set.Spec.Template}}
	operator.Name = "bank-operator"
	operator.Namespace = "party"
	operator.Spec.Template.Spec.Containers[0].VolumeMounts = nil
	err = c.Create(t.Context(), operator)
	if err != nil {
		t.Fatal(err)
	}
	out, err = try(install...)
	if err == nil || !strings.Contains(out, "install the seat under another name") {
		t.Errorf("got %v, want a refusal:\n%s", err, out)
	}
}
