package azure

import (
	"strings"
	"testing"
	"time"

	"synod/internal/managed/model"
)

func TestOwnVersionHasFurtherPropertiesAndActions(t *testing.T) {
	s := newService(t)
	s.makeGroup(t)
	// Azure's versions do not know these properties and leave them as they are.
	s.want(t, 201, "PUT", base+"/bank"+azure, createBody(`,"deleteProtection":true,"zones":["?"]`))
	s.finish(t)
	a := s.want(t, 200, "PATCH", base+"/bank"+ownQuery,
		`{"properties":{"deleteProtection":true,"backupPolicy":{"target":"s3://key:secret@bucket/p?endpoint=e&token=t","every":"24h","keep":7,"continuous":true}}}`)
	if a.field(t, "properties.deleteProtection") != true || a.field(t, "properties.backupPolicy.every") != "24h0m0s" {
		t.Errorf("got %v, want properties.deleteProtection true and properties.backupPolicy.every 24h0m0s", a.body)
	}
	target, _ := a.field(t, "properties.backupPolicy.target").(string)
	if target != "s3://redacted@bucket/p?redacted" {
		t.Errorf("the target is shown as %s", target)
	}
	// What was read can be sent back.
	s.want(t, 201, "PUT", base+"/bank"+ownQuery, ownBody(`,"backupPolicy":{"target":`+jsonText(target)+`}`))
	n, err := s.Store.NetworkNamed(t.Context(), "bank")
	if err != nil || !strings.Contains(n.Desired.Backup.Target, "key:secret@") || n.Desired.Backup.Keep != 7 {
		t.Errorf("got %+v, %v, want the secret address, and 7 backups kept", n.Desired.Backup, err)
	}
	if a := s.want(t, 409, "DELETE", base+"/bank"+azure, ""); a.code(t) != CodeScopeLocked {
		t.Errorf("got %v, want code %v", a.body, CodeScopeLocked)
	}
	if a := s.want(t, 409, "DELETE", groupPath+"?api-version=2021-04-01", ""); a.code(t) != CodeScopeLocked {
		t.Errorf("got %v, want code %v", a.body, CodeScopeLocked)
	}

	s.want(t, 200, "PATCH", base+"/bank"+ownQuery, `{"properties":{"deleteProtection":false}}`)

	for _, action := range []struct{ path, body string }{
		{"upgrade", `{"release":"1.2.3"}`},
		{"renew", ""},
		{"recover", ""},
		{"nodes/1/replace", ""},
		{"rehearse", `{"fileShareName":"bank-1"}`},
		{"backup", ""},
		{"restore", `{"fileShareName":"bank-1","inPlace":true}`},
	} {
		started := s.want(t, 202, "POST", base+"/bank/"+action.path+ownQuery, action.body)
		if a := s.want(t, 409, "POST", base+"/bank/renew"+ownQuery, ""); a.code(t) != model.CodeOperationNotAllowed {
			t.Errorf("got %v, want code %v", a.body, model.CodeOperationNotAllowed)
		}
		poll := started.link(t, "Azure-AsyncOperation")
		canceled := s.want(t, 202, "POST", strings.Replace(poll, "?", "/cancel?", 1), "")
		if canceled.field(t, "cancelRequested") != true {
			t.Errorf("got %v, want cancelRequested true", canceled.body)
		}
		s.finish(t)
		if a := s.want(t, 200, "GET", poll, ""); a.field(t, "status") != "Succeeded" || a.field(t, "steps") == nil || a.field(t, "requestedBy") != "token" {
			t.Errorf("got %v, want a succeeded operation with steps, requested by token", a.body)
		}
		if a := s.want(t, 409, "POST", strings.Replace(poll, "?", "/cancel?", 1), ""); a.code(t) != model.CodeOperationNotAllowed {
			t.Errorf("got %v, want code %v", a.body, model.CodeOperationNotAllowed)
		}
		s.clock.move(time.Second)
	}
	if a := s.want(t, 200, "GET", base+"/bank/operations"+ownQuery, ""); len(a.field(t, "value").([]any)) != 9 { // with the create and the PUT
		t.Errorf("got %v, want 9 operations", a.body)
	}
	if a := s.want(t, 200, "GET", base+"/bank/audit"+ownQuery, ""); len(a.field(t, "value").([]any)) < 9 {
		t.Errorf("got %v, want at least 9 audit entries", a.body)
	}
	if a := s.want(t, 200, "GET", base+"/bank"+azure, ""); a.field(t, "properties.nodes") != nil || a.field(t, "properties.zones") != nil {
		t.Errorf("Azure's version shows what it does not have: %s", a.body)
	}
}

func TestAFailedRestoreIsRepeated(t *testing.T) {
	s := newService(t)
	s.makeGroup(t)
	const from = `{"fileShareName":"a","uri":"store:default","restoreRegion":"local"}`
	s.want(t, 202, "POST", base+"/new/restore"+azure, from)
	if code := s.want(t, 409, "POST", base+"/new/restore"+azure, from).code(t); code != model.CodeOperationNotAllowed {
		t.Errorf("while it runs: %s", code)
	}
	finish(t.Context(), t, s.Store, &model.Error{Code: "BackupDamaged", Message: "It is damaged."})
	s.want(t, 202, "POST", base+"/new/restore"+azure, strings.Replace(from, `"a"`, `"b"`, 1))
	s.finish(t)
	if code := s.want(t, 409, "POST", base+"/new/restore"+azure, from).code(t); code != model.CodeAlreadyExists {
		t.Errorf("once it is there: %s", code)
	}
}

// A PUT that repeats what a restore makes is given the restore; once that has failed, a
// PUT makes a network of nothing.
func TestCreateWhileRestoring(t *testing.T) {
	s := newService(t)
	s.makeGroup(t)
	restore := s.want(t, 202, "POST", base+"/new/restore"+azure, `{"fileShareName":"a","uri":"store:default","restoreRegion":"local"}`)
	const same = `{"location":"local","properties":{}}`
	if a := s.want(t, 201, "PUT", base+"/new"+azure, same); a.header.Get("Azure-AsyncOperation") != restore.header.Get("Azure-AsyncOperation") {
		t.Errorf("another operation: %v", a.header)
	}
	finish(t.Context(), t, s.Store, &model.Error{Code: "BackupDamaged", Message: "It is damaged."})
	s.want(t, 201, "PUT", base+"/new"+azure, same)
	if n, err := s.Store.NetworkNamed(t.Context(), "new"); err != nil || n.Desired.RestoreFrom != nil {
		t.Errorf("got %+v, %v, want no RestoreFrom", n.Desired, err)
	}
}
