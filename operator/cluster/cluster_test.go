//go:build e2e

package cluster_test

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"synod/internal/lab/testkit/tier"
	"synod/operator/cluster"
)

const web = `
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: web}
spec: {accessModes: [ReadWriteOnce], storageClassName: limited, resources: {requests: {storage: 64Mi}}}
---
apiVersion: v1
kind: Pod
metadata: {name: web, labels: {app: web}}
spec:
  terminationGracePeriodSeconds: 1
  nodeSelector: {kubernetes.io/hostname: m2}
  containers:
  - name: web
    image: localhost/busybox
    imagePullPolicy: IfNotPresent
    command: [sh, -c, "cd /data; hostname >>index.html; exec httpd -f -p 8000"]
    readinessProbe: {httpGet: {port: 8000}, periodSeconds: 1}
    volumeMounts: [{name: data, mountPath: /data}]
  volumes: [{name: data, persistentVolumeClaim: {claimName: web}}]
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec: {type: LoadBalancer, selector: {app: web}, ports: [{port: 80, targetPort: 8000}]}
`

// What other tests rely on: a pod has a disk of its size, is reached in all ways, and runs again
// with its disk after its machine was lost.
func TestCluster(t *testing.T) {
	tier.Search(t, "make kubernetes")
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	c, err := cluster.Start(ctx, cluster.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := c.Stop(); err != nil {
			t.Error(err)
		}
	})
	kubectl := func(args ...string) string {
		t.Helper()
		out, err := c.Kubectl(ctx, args...)
		if err != nil {
			state, _ := c.Kubectl(ctx, "get", "events,pods,pv,pvc")
			t.Fatalf("%v\n%s", err, state)
		}
		return out
	}
	// A service leads to a pod some time after the pod is ready.
	get := func(client *http.Client, address, want string) {
		t.Helper()
		for tick := time.NewTicker(100 * time.Millisecond); ; {
			text, err := read(client, "http://"+address)
			if text == want {
				return
			}
			select {
			case <-ctx.Done():
				t.Fatalf("%s responds with %q (%v), want %q", address, text, err, want)
			case <-tick.C:
			}
		}
	}

	if err := c.Apply(ctx, web); err != nil {
		t.Fatal(err)
	}
	kubectl("wait", "--for=condition=Ready", "pod/web", "--timeout=30s")
	inside, outside := &http.Client{Transport: &http.Transport{DialContext: c.Dial}}, &http.Client{}
	get(inside, "web.default.svc", "web\n")
	get(inside, kubectl("get", "service", "web", "-o", "jsonpath={.status.loadBalancer.ingress[0].ip}"), "web\n")
	forward, err := c.Forward("web.default.svc:80")
	if err != nil {
		t.Fatal(err)
	}
	get(outside, forward, "web\n")
	listener, err := c.Listen()
	if err != nil {
		t.Fatal(err)
	}
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "the test") })} //nolint:gosec // the test's own server
	defer server.Close()
	go func() { _ = server.Serve(listener) }()
	if out := kubectl("exec", "web", "--", "sh", "-c", "wget -qO- http://web.default; wget -qO- http://"+listener.Addr().String()); out != "web\nthe test" {
		t.Errorf("the pod reads %q from its service and the test", out)
	}
	if out, err := c.Command(ctx, "sh", "-c", "curl -sS http://web.default.svc && kubectl get pods -o name").CombinedOutput(); err != nil || string(out) != "web\npod/web\n" {
		t.Errorf("a command in the cluster's network prints %q (%v)", out, err)
	}
	if out, err := c.Kubectl(ctx, "exec", "web", "--", "sh", "-c", "cat /dev/zero >/data/full"); err == nil || !strings.Contains(err.Error(), "No space left on device") {
		t.Errorf("the disk is not full: %q, %v", out, err)
	}

	if err := c.StopMachine(2); err != nil {
		t.Fatal(err)
	}
	kubectl("wait", "--for=condition=Ready=Unknown", "node/m2", "--timeout=30s")
	if err := c.StartMachine(ctx, 2); err != nil {
		t.Fatal(err)
	}
	get(inside, "web.default.svc", "web\nweb\n")

	if err := c.CutMachine(2); err != nil {
		t.Fatal(err)
	}
	kubectl("wait", "--for=condition=Ready=Unknown", "node/m2", "--timeout=30s")
	if err := c.JoinMachine(2); err != nil {
		t.Fatal(err)
	}
	get(inside, "web.default.svc", "web\nweb\n") // it was not started again
	kubectl("delete", "pod/web", "pvc/web")
	kubectl("wait", "--for=delete", "pv", "--all", "--timeout=30s")
}

func read(client *http.Client, url string) (string, error) {
	response, err := client.Get(url)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	return string(text), err
}
