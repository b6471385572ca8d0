package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"net"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	fakecore "k8s.io/client-go/kubernetes/fake"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
	"sigs.k8s.io/yaml"

	"synod/internal/managed/model"
	"synod/operator/api/v1alpha1"
)

var update = flag.Bool("update", false, "rewrite testdata")

// plugin runs commands against a fake API server.
type plugin struct {
	t         *testing.T
	client    client.Client
	pods      *fakecore.Clientset
	responses interceptor.Funcs
	input     string
}

func newPlugin(t *testing.T, objects ...client.Object) *plugin {
	t.Helper()
	scheme := runtime.NewScheme()
	if err := errors.Join(v1alpha1.AddToScheme(scheme), corev1.AddToScheme(scheme)); err != nil {
		t.Fatal(err)
	}
	p := &plugin{t: t, pods: fakecore.NewClientset()}
	p.client = fake.NewClientBuilder().WithScheme(scheme).WithObjects(objects...).WithStatusSubresource(&v1alpha1.Operation{}, &v1alpha1.Backup{}).
		WithInterceptorFuncs(interceptor.Funcs{
			Get: func(ctx context.Context, c client.WithWatch, key client.ObjectKey, o client.Object, options ...client.GetOption) error {
				if p.responses.Get != nil {
					return p.responses.Get(ctx, c, key, o, options...)
				}
				return c.Get(ctx, key, o, options...)
			},
		}).Build()
	return p
}

// run returns the exit code, and what the command printed.
func (p *plugin) run(args ...string) (code int, out, errs string) {
	p.t.Helper()
	var stdout, stderr bytes.Buffer
	root := &session{in: strings.NewReader(p.input), out: &stdout, errors: &stderr}
	root.connect = func() (*cluster, error) { return &cluster{p.client, p.pods.CoreV1(), "default"}, nil }
	code = run(p.t.Context(), root, args)
	return code, stdout.String(), stderr.String()
}

// operate plays the operator: it sets the status of the first operation or backup that it finds, one
// step every two seconds.
func (p *plugin) operate(steps ...any) {
	p.t.Helper()
	for {
		time.Sleep(time.Second)
		var operations v1alpha1.OperationList
		var backups v1alpha1.BackupList
		if err := errors.Join(p.client.List(p.t.Context(), &operations), p.client.List(p.t.Context(), &backups)); err != nil {
			p.t.Error(err)
		}
		if len(operations.Items)+len(backups.Items) == 0 {
			continue
		}
		for _, step := range steps {
			var o client.Object
			switch step := step.(type) {
			case v1alpha1.OperationStatus:
				operations.Items[0].Status = step
				o = &operations.Items[0]
			case v1alpha1.BackupStatus:
				backups.Items[0].Status = step
				o = &backups.Items[0]
			}
			if err := p.client.Status().Update(p.t.Context(), o); err != nil {
				p.t.Error(err)
			}
			time.Sleep(2 * time.Second)
		}
		return
	}
}

func network(name string) *v1alpha1.Network {
	return &v1alpha1.Network{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: name}, Spec: v1alpha1.NetworkSpec{Nodes: 3}}
}

// TestStatusMatchesGoldenFiles prints the networks in testdata.
func TestStatusMatchesGoldenFiles(t *testing.T) {
	now := time.Date(2026, 12, 23, 12, 0, 0, 0, time.UTC)
	files, err := os.ReadDir("testdata")
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range files {
		name, ok := strings.CutSuffix(f.Name(), ".yaml")
		if !ok {
			continue
		}
		text, err := os.ReadFile("testdata/" + f.Name())
		if err != nil {
			t.Fatal(err)
		}
		n := &v1alpha1.Network{}
		if err := yaml.UnmarshalStrict(text, n); err != nil {
			t.Fatal(err)
		}
		var out bytes.Buffer
		if err := printStatus(&out, n, age{}, now); err != nil {
			t.Fatal(err)
		}
		for line := range strings.SplitSeq(out.String(), "\n") {
			if len(line) > 80 {
				t.Errorf("%s: too wide: %s", name, line)
			}
		}
		want := "testdata/" + name + ".txt"
		if *update {
			if err := os.WriteFile(want, out.Bytes(), 0o644); err != nil { //nolint:gosec // the test's own file
				t.Fatal(err)
			}
		}
		if wanted, err := os.ReadFile(want); err != nil || string(wanted) != out.String() {
			t.Errorf("%s: got\n%s\nwant %s, or run with -update (%v)", name, &out, want, err)
		}
	}
}

func TestCommandsCreateOperations(t *testing.T) {
	running := v1alpha1.OperationStatus{State: model.OperationRunning, Step: "StartNode 3", Message: "pulling the image"}
	for _, tt := range []struct {
		name             string
		args             []string
		status           []any
		code             int
		out, errs, input string
	}{
		{"replace by number", []string{"replace", "bank", "1"}, []any{running, v1alpha1.OperationStatus{State: model.OperationSucceeded}}, 0, "replace bank: done\n", "StartNode 3: pulling the image\n", `{"ordinal":1}`},
		{"replace by force", []string{"replace", "bank-1", "--force"}, []any{v1alpha1.OperationStatus{State: model.OperationSucceeded}}, 0, "replace bank: done\n", "", `{"force":true,"ordinal":1}`},
		{"replace by pod", []string{"replace", "bank-1"}, []any{v1alpha1.OperationStatus{State: model.OperationSucceeded}}, 0, "replace bank: done\n", "", `{"ordinal":1}`},
		{"replace the node of the only network", []string{"replace", "2"}, []any{v1alpha1.OperationStatus{State: model.OperationSucceeded}}, 0, "replace bank: done\n", "", `{"ordinal":2}`},
		{"renew", []string{"renew"}, []any{v1alpha1.OperationStatus{State: model.OperationFailed, Message: "no majority"}}, 1, "", "kubectl synod: renew bank: failed: no majority\n", ""},
		{
			"recover",
			[]string{"recover", "bank", "--yes"},
			[]any{v1alpha1.OperationStatus{State: model.OperationSucceeded}},
			0, "recover bank: done\n",
			"bank does not serve: its state is not known\nA recovery abandons these nodes and stops the others.\n" + model.RecoveryWarning + "\nAfterwards, kubectl synod status names them.\n" + model.SealedResumeWarning + "\n", "",
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p := newPlugin(t, network("bank"))
				go p.operate(tt.status...)
				code, out, errs := p.run(tt.args...)
				if code != tt.code || out != tt.out || errs != tt.errs {
					t.Errorf("got %d, %q, %q, want %d, %q, %q", code, out, errs, tt.code, tt.out, tt.errs)
				}
				var all v1alpha1.OperationList
				if err := p.client.List(t.Context(), &all); err != nil {
					t.Fatal(err)
				}
				spec := all.Items[0].Spec
				input := ""
				if spec.Input != nil {
					input = string(spec.Input.Raw)
				}
				if spec.Network != "bank" || spec.Kind != tt.args[0] || input != tt.input {
					t.Errorf("operation %+v with input %s, want %s", spec, input, tt.input)
				}
				time.Sleep(3 * time.Second) // the operator ends too
			})
		})
	}
}

func TestBackupCommandCreatesABackup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPlugin(t, network("bank"))
		go p.operate(v1alpha1.BackupStatus{State: model.OperationSucceeded, Share: "bank-1", Bytes: 2_500_000, Seqno: 42})
		code, out, errs := p.run("backup", "--to", "s3://backups/bank", "--credentials", "keys")
		if code != 0 || out != "bank-1\n" || errs != "2.5 MB, up to transaction 42\n" {
			t.Errorf("got %d, %q, %q", code, out, errs)
		}
		var all v1alpha1.BackupList
		if err := p.client.List(t.Context(), &all); err != nil || len(all.Items) != 1 {
			t.Fatalf("got %+v, %+v, want exactly one", all.Items, err)
		}
		if target, _ := json.Marshal(all.Items[0].Spec.Target); string(target) != `{"uri":"s3://backups/bank","credentials":{"name":"keys"}}` {
			t.Errorf("target %s", target)
		}
		for range 2 { // in the same second
			if code, out, errs := p.run("backup", "--no-wait"); code != 0 || !strings.HasPrefix(out, "sbackup/bank-") {
				t.Errorf("got %d, %q, %q", code, out, errs)
			}
		}
		time.Sleep(3 * time.Second)
	})
}

// TestInterruptSaysThatWorkContinues interrupts a command while nobody does the work.
func TestInterruptSaysThatWorkContinues(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPlugin(t, network("bank"))
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		var errs bytes.Buffer
		root := &session{in: strings.NewReader(""), out: &bytes.Buffer{}, errors: &errs}
		root.connect = func() (*cluster, error) { return &cluster{p.client, p.pods.CoreV1(), "default"}, nil }
		code := run(ctx, root, []string{"renew"})
		for _, want := range []string{"The operator has not responded yet.", "interrupted", "hint: the work continues: kubectl get sop "} {
			if code != exitFailed || strings.Count(errs.String(), want) != 1 {
				t.Errorf("got %d, %q, want %q once", code, &errs, want)
			}
		}
	})
}

func TestRecoverAsksForConfirmation(t *testing.T) {
	lost := network("bank")
	lost.Status = v1alpha1.NetworkStatus{
		Conditions: []metav1.Condition{{Type: model.ConditionAvailable, Status: "False", Reason: model.ReasonQuorumLost, Message: "1 of 3 nodes is left"}},
		Nodes:      []v1alpha1.NodeStatus{{Pod: "bank-0", Health: model.HealthOk}, {Pod: "bank-1", Health: model.HealthReplacement, Reason: "does not respond"}},
	}
	well := network("shop")
	well.Status.Conditions = []metav1.Condition{{Type: model.ConditionAvailable, Status: "True", Reason: "Serving"}}
	p := newPlugin(t, lost, well)
	for _, tt := range []struct {
		network, input string
		code           int
		says           []string
	}{
		{"bank", "", 1, []string{"1 of 3 nodes is left", "bank-1: does not respond", "Committed transactions can be lost", "no name was typed", "use --yes"}},
		{"bank", "shop\n", 1, []string{`"shop" is not "bank": nothing was changed`}},
		{"shop", "shop\n", 0, []string{"no recovery is needed"}},
	} {
		p.input = tt.input
		code, out, errs := p.run("recover", tt.network)
		for _, want := range tt.says {
			if code != tt.code || !strings.Contains(out+errs, want) {
				t.Errorf("%s, %q typed: got %d, %q, want %d, %q", tt.network, tt.input, code, out+errs, tt.code, want)
			}
		}
	}
	var all v1alpha1.OperationList
	if err := p.client.List(t.Context(), &all); err != nil || len(all.Items) > 0 {
		t.Errorf("%d operations were created (%v)", len(all.Items), err)
	}
}

func TestWrongUseIsExplained(t *testing.T) {
	p := newPlugin(t, network("bank"), network("shop"))
	for _, tt := range []struct {
		args, says string
		code       int
	}{
		{"status", "the namespace default has 2 networks: name one\nhint: the networks are bank, shop\n", exitUsage},
		{"status bank shop", "2 arguments; usage: kubectl synod status [NETWORK]\nhint: see kubectl synod --help\n", exitUsage},
		{"status pub", `networks.managed.synod "pub" not found` + "\nhint: the namespace is default.", exitRefused},
		{"staus", `unknown command "staus"`, exitUsage},
		{"status --watch", "unknown flag: --watch\nhint: see", exitUsage},
		{"replace bank one", `"one" is not a node of bank` + "\nhint: kubectl synod status shows the nodes\n", exitUsage},
		{"replace bank shop-1", `"shop-1" is not a node of bank`, exitUsage},
		{"backup bank --credentials keys", "--credentials needs --to", exitUsage},
	} {
		if code, _, errs := p.run(strings.Fields(tt.args)...); code != tt.code || !strings.HasPrefix(errs, "kubectl synod: "+tt.says) {
			t.Errorf("%s: got %d, %q, want %d, %q", tt.args, code, errs, tt.code, tt.says)
		}
	}
	for _, tt := range []struct {
		err  error
		says string
		code int
	}{
		{&meta.NoKindMatchError{GroupKind: schema.GroupKind{Group: v1alpha1.Group, Kind: "Network"}}, "install its Helm chart", exitRefused},
		{&net.OpError{Op: "dial", Err: errors.New("connection refused")}, "kubectl cluster-info", exitUnreachable},
	} {
		p.responses.Get = func(context.Context, client.WithWatch, client.ObjectKey, client.Object, ...client.GetOption) error {
			return tt.err
		}
		if code, _, errs := p.run("status", "bank"); code != tt.code || !strings.Contains(errs, tt.says) {
			t.Errorf("%v: got %d, %q, want %d, %q", tt.err, code, errs, tt.code, tt.says)
		}
	}
}

func TestLogsPrintsTheNodesLines(t *testing.T) {
	p := newPlugin(t, network("bank"))
	if code, _, errs := p.run("logs"); code != exitFailed || !strings.Contains(errs, "bank has no running nodes\nhint: kubectl synod status bank") {
		t.Errorf("got %d, %q", code, errs)
	}
	for _, name := range []string{"bank-0", "bank-1"} {
		pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: name, Labels: map[string]string{v1alpha1.LabelNetwork: "bank"}}}
		if _, err := p.pods.CoreV1().Pods("default").Create(t.Context(), pod, metav1.CreateOptions{}); err != nil {
			t.Fatal(err)
		}
	}
	if code, _, errs := p.run("logs", "bank", "--since", "1h"); code != 0 || errs != "" {
		t.Errorf("got %d, %q", code, errs)
	}
}

func TestReadLog(t *testing.T) {
	last := time.Date(2026, 12, 23, 12, 0, 0, 5, time.UTC)
	log := "2026-12-23T12:00:00.000000005Z old\n2026-12-23T13:00:00.000000006+01:00 a \x1b[31mred\n2026-12-23T12:00:01Z unfinished"
	lines, err := readLines("bank-0", strings.NewReader(log), last)
	if err != nil || len(lines) != 2 || lines[0].text != "a \ufffd[31mred" || lines[1].text != "unfinished" {
		t.Errorf("got %v (%v)", lines, err)
	}
}
