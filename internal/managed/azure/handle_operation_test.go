package azure

import (
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"synod/internal/managed/model"
)

// TestLifecycleMatchesAzureRecording is the recording of the real service that managed a
// network of three nodes: same status codes, same headers, same bodies.
func TestLifecycleMatchesAzureRecording(t *testing.T) {
	s := newService(t)
	s.makeGroup(t)

	created := s.want(t, 201, "PUT", base+"/Bank1"+azure, createBody())
	address := regexp.MustCompile(`^https://synod\.example:8400/providers/Microsoft\.ConfidentialLedger/locations/SOUTHCENTRALUS/operationStatuses/[0-9a-f-]{36}\*[0-9A-F]{64}\?api-version=2020-12-01-preview$`)
	if got := created.header.Get("Azure-AsyncOperation"); !address.MatchString(got) {
		t.Errorf("Azure-AsyncOperation: %s", got)
	}
	for name, want := range map[string]string{
		"Retry-After": "1", "Cache-Control": "no-cache", "X-Content-Type-Options": "nosniff", "X-Ms-Async-Operation-Timeout": "PT10M", "Location": "",
	} {
		if got := created.header.Get(name); got != want {
			t.Errorf("%s: %q, want %q", name, got, want)
		}
	}
	for path, want := range map[string]any{
		"properties.provisioningState": "Accepted", "properties.appUri": nil, "properties.nodeCount": 3.0, "location": "southcentralus",
		"properties.deploymentType.appSourceUri": "customImage", "tags.dept": "finance", "properties.nodes": nil,
		"id": groupPath + "/providers/Microsoft.ConfidentialLedger/ManagedCCFs/Bank1", "type": "Microsoft.ConfidentialLedger/ManagedCCFs",
	} {
		if got := created.field(t, path); got != want {
			t.Errorf("%s: %v, want %v", path, got, want)
		}
	}

	poll := created.link(t, "Azure-AsyncOperation")
	running := s.want(t, 200, "GET", poll, "")
	if running.field(t, "status") != "Accepted" || running.field(t, "endTime") != nil || running.header.Get("Retry-After") != "1" {
		t.Errorf("poll: %s", running.body)
	}
	s.finish(t)
	done := s.want(t, 200, "GET", poll, "")
	if done.field(t, "status") != "Succeeded" || done.field(t, "endTime") == nil || done.field(t, "steps") != nil || !strings.Contains(done.body, `"properties":null`) {
		t.Errorf("poll: %s", done.body)
	}
	got := s.want(t, 200, "GET", base+"/bank1"+azure, "")
	for path, want := range map[string]any{
		"properties.provisioningState": "Succeeded", "properties.appUri": "https://127.0.0.1:9000", "properties.runningState": "Active",
		"properties.identityServiceUri": "https://synod.example:8400/ledgerIdentity/Bank1", "name": "Bank1",
	} {
		if got := got.field(t, path); got != want {
			t.Errorf("%s: %v, want %v", path, got, want)
		}
	}

	update := s.want(t, 202, "PATCH", base+"/BANK1"+azure, `{"properties":{"nodeCount":5}}`)
	s.finish(t)
	if got := s.want(t, 200, "GET", update.link(t, "Azure-AsyncOperation"), ""); got.field(t, "status") != "Succeeded" {
		t.Errorf("got %v, want status Succeeded", got.body)
	}

	backup := s.want(t, 202, "POST", base+"/Bank1/backup"+azure, `{"restoreRegion":"westeurope","uri":"https://share.example/?sig=secret"}`)
	result := backup.link(t, "Location")
	if a := s.want(t, 202, "GET", result, ""); a.body != "" {
		t.Errorf("got %q, want no body", a.body)
	}
	s.finish(t)
	if a := s.want(t, 200, "GET", result, ""); a.field(t, "message") != "backup done" {
		t.Errorf("got %v, want message %q", a.body, "backup done")
	}

	deleted := s.want(t, 202, "DELETE", base+"/Bank1"+azure, "", "Content-Length", "0")
	if deleted.body != "null" || deleted.header.Get("Location") != deleted.header.Get("Azure-AsyncOperation") || deleted.header.Get("X-Ms-Async-Operation-Timeout") != "PT5M" {
		t.Errorf("got %q %v, want the body null, one address in both headers, and a timeout of PT5M", deleted.body, deleted.header)
	}
	if again := s.want(t, 202, "DELETE", base+"/Bank1"+azure, ""); again.header.Get("Location") != deleted.header.Get("Location") {
		t.Error("a second delete is another operation")
	}
	if a := s.want(t, 202, "GET", deleted.link(t, "Azure-AsyncOperation"), ""); a.field(t, "status") != "Deleting" {
		t.Errorf("got %v, want status Deleting", a.body)
	}
	if a := s.want(t, 200, "GET", base+"/Bank1"+azure, ""); a.field(t, "properties.provisioningState") != "Deleting" {
		t.Errorf("got %v, want properties.provisioningState Deleting", a.body)
	}
	s.finish(t)
	if a := s.want(t, 200, "GET", deleted.link(t, "Azure-AsyncOperation"), ""); a.field(t, "status") != "Succeeded" {
		t.Errorf("got %v, want status Succeeded", a.body)
	}
	s.want(t, 404, "GET", base+"/Bank1"+azure, "")
	s.want(t, 204, "DELETE", base+"/Bank1"+azure, "")

	restore := s.want(t, 202, "POST", base+"/Bank1/restore"+azure, `{"fileShareName":"Bank1-20260304","restoreRegion":"westeurope","uri":"https://share.example/?sig=secret"}`)
	n := s.want(t, 200, "GET", base+"/Bank1"+azure, "")
	if n.field(t, "properties.nodeCount") != 5.0 || n.field(t, "location") != "westeurope" || n.field(t, "tags.dept") != "finance" {
		t.Errorf("restored as %s", n.body)
	}
	s.finish(t)
	if a := s.want(t, 200, "GET", restore.link(t, "Location"), ""); a.field(t, "message") != "restore done" {
		t.Errorf("got %v, want message %q", a.body, "restore done")
	}
	if a := s.want(t, 409, "POST", base+"/Bank1/restore"+azure, `{"fileShareName":"b","restoreRegion":"westeurope","uri":"store:default"}`); a.code(t) != model.CodeAlreadyExists {
		t.Errorf("got %v, want code %v", a.body, model.CodeAlreadyExists)
	}
}

func TestAnOperationThatFails(t *testing.T) {
	s := newService(t)
	s.makeGroup(t)
	created := s.want(t, 201, "PUT", base+"/bank"+azure, createBody())
	finish(t.Context(), t, s.Store, &model.Error{Code: "NodeStartFailed", Message: "Node 0 has ended: port 9000 is taken."})
	a := s.want(t, 200, "GET", created.link(t, "Azure-AsyncOperation"), "")
	if a.field(t, "status") != "Failed" || a.field(t, "error.code") != "NodeStartFailed" {
		t.Errorf("got %v, want status Failed and error.code NodeStartFailed", a.body)
	}
	if a := s.want(t, 200, "GET", base+"/bank"+azure, ""); a.field(t, "properties.provisioningState") != "Failed" {
		t.Errorf("got %v, want properties.provisioningState Failed", a.body)
	}
	// The same request again tries again.
	again := s.want(t, 201, "PUT", base+"/bank"+azure, createBody())
	if again.header.Get("Azure-AsyncOperation") == created.header.Get("Azure-AsyncOperation") {
		t.Error("the operation that failed is to be followed again")
	}
	s.finish(t)
	backup := s.want(t, 202, "POST", base+"/bank/backup"+azure, `{"uri":"store:default"}`)
	finish(t.Context(), t, s.Store, &model.Error{Code: "BackupFailed", Message: "No room."})
	if a := s.want(t, 409, "GET", backup.link(t, "Location"), ""); a.code(t) != "BackupFailed" {
		t.Errorf("got %v, want code BackupFailed", a.body)
	}
}

// Who cancels an operation stands in the audit log of the network that it is on.
func TestCancelIsAudited(t *testing.T) {
	s := newService(t)
	s.makeGroup(t)
	s.want(t, 201, "PUT", base+"/bank"+azure, createBody())
	n, err := s.Store.NetworkNamed(t.Context(), "bank")
	if err != nil {
		t.Fatal(err)
	}
	ops, err := s.Store.Operations(t.Context(), n.ID, 1)
	if err != nil || len(ops) != 1 {
		t.Fatalf("got %+v, %v, want length 1", ops, err)
	}
	cancel := "/providers/Microsoft.ConfidentialLedger/locations/local/operationStatuses/" + ops[0].ID + "/cancel?api-version=" + OwnVersion
	s.want(t, 202, "POST", cancel, "")
	s.finish(t)
	s.want(t, 409, "POST", cancel, "")
	entries, err := s.Store.Audit(t.Context(), model.AuditFilter{Target: n.ID.ResourceID()})
	if err != nil || len(entries) != 3 || !strings.HasSuffix(entries[0].Action, "cancel/action") || !strings.HasSuffix(entries[1].Action, "cancel/action") {
		t.Errorf("got %+v, %v, want three entries, the newest two of cancel", entries, err)
	}
}

// A location or a host that a caller makes up is no reason to fall over.
func TestOperationStatusAcceptsAnyLocation(t *testing.T) {
	s := newService(t)
	op := model.Operation{Network: model.NetworkID{Subscription: "s", Group: "g", Name: "bank"}, Kind: model.KindBackup}
	if err := s.Store.StartOperation(t.Context(), &op); err != nil {
		t.Fatal(err)
	}
	for _, location := range []string{"%25zz", "a%2Fb", "%3Fx", "%23"} {
		a := s.want(t, 200, "GET", "/providers/Microsoft.ConfidentialLedger/locations/"+location+"/operationStatuses/"+op.ID+"?api-version=2020-12-01-preview", "")
		if id, _ := a.field(t, "id").(string); !strings.HasSuffix(id, "/operationStatuses/"+wireID(op)) || !strings.Contains(id, strings.ToUpper(location)) {
			t.Errorf("%s: got %s, want the path of the operation in this location", location, id)
		}
	}
	r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "https://synod.example:8400/providers/Microsoft.ConfidentialLedger/locations/x/operationStatuses/"+op.ID+"?api-version=2020-12-01-preview", http.NoBody)
	r.Host = "%zz"
	r.Header.Set("Authorization", "Bearer "+testToken)
	w := httptest.NewRecorder()
	s.ServeHTTP(w, r)
	if w.Code != 200 {
		t.Errorf("got %d %s, want 200", w.Code, w.Body)
	}
}

func TestRunningOperationShowsItsProgress(t *testing.T) {
	t.Parallel()
	op := model.Operation{Status: model.OperationRunning, Steps: []model.OperationStep{{Progress: &model.Progress{Done: 2, Total: 5}}}}
	c := &call{}
	if got := c.operationOf(op, "local").PercentComplete; got == nil || *got != 40 {
		t.Errorf("got %v, want 40", got)
	}
	op.Steps[0].Progress.Total = 0
	if got := c.operationOf(op, "local").PercentComplete; got != nil {
		t.Errorf("got %d for work of unknown size, want none", *got)
	}
}
