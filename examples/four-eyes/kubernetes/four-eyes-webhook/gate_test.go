package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"

	"synod/examples/four-eyes/verifiers/go/approval"
)

type object = map[string]any

// The recorded approvals are for these two containers, in the namespace shop of the system cluster.
var (
	app  = object{"name": "app", "image": "shop/app@sha256:" + strings.Repeat("a", 64)}
	tool = object{"name": "tool", "image": "shop/tool@sha256:" + strings.Repeat("b", 64), "command": []string{"sh"}, "args": []string{"-c", "a b"}}
)

func read(t *testing.T, name string) []byte {
	t.Helper()
	b, err := os.ReadFile("../../verifiers/testdata/" + name)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// newGate returns a gate whose clock shows the start of the recorded window, plus after.
func newGate(t *testing.T, after time.Duration) *gate {
	t.Helper()
	service, err := approval.Trust(read(t, "service.pem"))
	if err != nil {
		t.Fatal(err)
	}
	statement, err := service.Open(read(t, "app.json"))
	if err != nil {
		t.Fatal(err)
	}
	return &gate{
		system: "cluster", log: slog.New(slog.DiscardHandler),
		service: func() (approval.Service, error) { return service, nil },
		now:     func() time.Time { return statement.NotBefore.Add(after) },
	}
}

func post(t *testing.T, g *gate, body string) *httptest.ResponseRecorder {
	w := httptest.NewRecorder()
	g.routes().ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), "POST", "/validate", strings.NewReader(body)))
	return w
}

// refusal returns the message of the response to a review, or "" if it allows the object.
func refusal(t *testing.T, g *gate, req object) string {
	t.Helper()
	body, err := json.Marshal(object{"apiVersion": "admission.k8s.io/v1", "kind": "AdmissionReview", "request": with(object{
		"uid": "u1", "operation": "CREATE", "namespace": "shop", "kind": object{"kind": "Pod"},
	}, req)})
	if err != nil {
		t.Fatal(err)
	}
	w := post(t, g, string(body))
	var out review
	if err := json.Unmarshal(w.Body.Bytes(), &out); err != nil || out.Response.UID != "u1" || out.Response.Allowed != (out.Response.Status == nil) {
		t.Fatalf("response %d: %s", w.Code, w.Body)
	}
	if out.Response.Allowed {
		return ""
	}
	return out.Response.Status.Message
}

func with(base, changes object) object {
	all := object{}
	for _, fields := range []object{base, changes} {
		for name, value := range fields {
			all[name] = value
		}
	}
	return all
}

func TestWebhookAdmitsOnlyApprovedWorkloads(t *testing.T) {
	// pod has the container app, unless spec says otherwise.
	pod := func(spec object, approvals ...string) object {
		annotations := object{"other": "text"}
		for i, name := range approvals {
			annotations[fmt.Sprint(annotationPrefix, i)] = string(read(t, name+".json"))
		}
		return object{"metadata": object{"annotations": annotations}, "spec": with(object{"containers": []object{app}}, spec)}
	}
	only := func(list string, c object) object { return object{list: []object{c}} }
	create := func(o object) object { return object{"object": o} }
	update := func(old, o object) object { return object{"operation": "UPDATE", "oldObject": old, "object": o} }
	by := func(user string, o object) object { return object{"userInfo": object{"username": user}, "object": o} }
	kind := func(group, name string, o object) object {
		return object{"kind": object{"group": group, "kind": name}, "object": o}
	}
	workload := func(p object) object { return object{"spec": object{"template": p}} }
	const controller, late = "system:serviceaccount:kube-system:replicaset-controller", time.Hour
	good := pod(nil, "app")

	for _, c := range []struct {
		name  string
		after time.Duration
		req   object
		want  string
	}{
		{"approved", 0, create(good), ""},
		{"no approval", 0, create(pod(nil)), "\nin shop run shop/app@sha256:aaaa"},
		{"approval of another container", 0, create(pod(nil, "tool")), "refused (change)"},
		{"approval of another system", 0, create(pod(nil, "approval")), "refused (system)"},
		{"forged approval", 0, create(pod(nil, "forged-by-node")), "refused (untrusted)"},
		{"a useless approval beside a good one", 0, create(pod(nil, "cases", "app")), ""},
		{"too many approvals", 0, create(pod(nil, strings.Fields(strings.Repeat("app ", 33))...)), "more than 32"},
		{"another namespace", 0, with(create(good), object{"namespace": "bank"}), "refused (change)"},
		{"tag", 0, create(pod(only("containers", with(app, object{"image": "shop/app:2"})), "app")), "by its digest"},
		{"another command", 0, create(pod(only("containers", with(app, object{"command": []string{"sh"}})), "app")), "refused (change)"},
		{"arguments split elsewhere", 0, create(pod(only("containers", with(tool, object{"args": []string{"-c", "a", "b"}})), "tool")), "refused (change)"},
		{"second container", 0, create(pod(object{"containers": []object{app, tool}}, "app")), "container tool needs"},
		{"init container", 0, create(pod(only("initContainers", tool), "app")), "container tool needs"},
		{"approved init container", 0, create(pod(only("initContainers", tool), "app", "tool")), ""},
		{"image volume", 0, create(pod(only("volumes", object{"name": "v", "image": object{"reference": app["image"]}}), "app")), "\nin shop mount shop/app@"},
		{"ephemeral container", 0, update(good, pod(only("ephemeralContainers", tool), "app")), "container tool needs"},
		{"approved ephemeral container", 0, update(good, pod(only("ephemeralContainers", tool), "tool")), ""},
		{"early", -time.Second, create(good), "refused (early)"},
		{"late", late, create(good), "refused (expired)"},
		{"late update of something else", late, update(good, pod(object{"activeDeadlineSeconds": 5})), ""},
		{"late update of the container", late, update(good, pod(only("containers", tool), "app", "tool")), "refused (expired)"},
		{"late controller", late, by(controller, good), ""},
		{"early controller", -time.Second, by(controller, good), "refused (early)"},
		{"controller without approval", late, by(controller, pod(nil)), "container app needs"},
		{"account with a controller's name", late, by(strings.Replace(controller, "kube-system", "shop", 1), good), "refused (expired)"},
		{"deployment", 0, kind("apps", "Deployment", workload(good)), ""},
		{"deployment without approval", 0, kind("apps", "Deployment", workload(pod(nil))), "container app needs"},
		{"cron job", 0, kind("batch", "CronJob", object{"spec": object{"jobTemplate": workload(good)}}), ""},
		{"unknown kind", 0, kind("example.com", "Pod", good), "cannot judge"},
		{"unknown operation", 0, with(create(good), object{"operation": "CONNECT"}), "cannot judge"},
		{"no object", 0, nil, "not a valid Pod"},
		{"no template", 0, kind("apps", "Deployment", good), "not a valid Deployment"},
		{"no old object", 0, update(nil, good), "old object is not"},
	} {
		t.Run(c.name, func(t *testing.T) {
			got := refusal(t, newGate(t, c.after), c.req)
			if !strings.Contains(got, c.want) || c.want == "" && got != "" {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}

	g := newGate(t, 0)
	g.service = func() (approval.Service, error) { return approval.Service{}, errors.New("gone") }
	if got := refusal(t, g, create(good)); !strings.Contains(got, "gone") {
		t.Errorf("without the service's certificate: %q", got)
	}
}

func TestOtherBodiesFail(t *testing.T) {
	for _, body := range []string{
		``, `[]`, `{"apiVersion":"admission.k8s.io/v1","kind":"AdmissionReview"}`,
		`{"apiVersion":"admission.k8s.io/v1beta1","kind":"AdmissionReview","request":{}}`,
		`{"apiVersion":"admission.k8s.io/v1","kind":"AdmissionReview","request":{"name":"` + strings.Repeat("x", reviewMax) + `"}}`,
	} {
		if w := post(t, newGate(t, 0), body); w.Code != 400 {
			t.Errorf("%.80s: status %d", body, w.Code)
		}
	}
}
