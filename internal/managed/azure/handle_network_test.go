package azure

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"synod/internal/managed/model"
)

// TestCreateIsIdempotent: clients repeat a PUT whose response was lost.
func TestCreateIsIdempotent(t *testing.T) {
	s := newService(t)
	s.makeGroup(t)
	first := s.want(t, 201, "PUT", base+"/bank"+azure, createBody())
	// Some clients write maps in a random order.
	other := strings.Replace(createBody(), `"identifier":"member0","group":"contoso"`, `"group":"contoso","identifier":"member0"`, 1)
	second := s.want(t, 201, "PUT", base+"/bank"+azure, other)
	if first.header.Get("Azure-AsyncOperation") != second.header.Get("Azure-AsyncOperation") {
		t.Error("the repeated request has another operation")
	}
	if a := s.want(t, 409, "PUT", base+"/bank"+azure, createBody(`,"nodeCount":5`)); a.code(t) != model.CodeOperationNotAllowed {
		t.Errorf("got %v, want code %v", a.body, model.CodeOperationNotAllowed)
	}
	s.finish(t)
	// Nothing to do is an operation that has succeeded, and is no work.
	third := s.want(t, 201, "PUT", base+"/bank"+azure, createBody())
	if running, err := s.Store.RunningOperations(t.Context()); err != nil || len(running) != 0 {
		t.Errorf("got %+v, %v, want none", running, err)
	}
	if a := s.want(t, 200, "GET", third.link(t, "Azure-AsyncOperation"), ""); a.field(t, "status") != "Succeeded" {
		t.Errorf("got %v, want status Succeeded", a.body)
	}
	s.want(t, 201, "PUT", base+"/bank"+azure, createBody(`,"nodeCount":5`))
	s.finish(t)
	// What a PUT does not say stays, tags excepted.
	a := s.want(t, 201, "PUT", base+"/bank"+azure, `{"location":"southcentralus","properties":{}}`)
	if a.field(t, "properties.nodeCount") != 5.0 || a.field(t, "tags") != nil {
		t.Errorf("got %v, want properties.nodeCount %v and tags nil", a.body, 5.0)
	}
}

// What never came to life has no members who could govern it: its creator says
// everything again.
func TestFailedCreateAcceptsNewProperties(t *testing.T) {
	s := newService(t)
	s.makeGroup(t)
	failed := &model.Error{Code: "ConstitutionInvalid", Message: "It does not compile."}
	s.want(t, 201, "PUT", base+"/new"+ownQuery, ownBody(`,"constitution":"nonsense"`))
	finish(t.Context(), t, s.Store, failed)
	again := strings.Replace(ownBody(`,"constitution":"export function resolve() {}"`), `"encryptionkey":null`, `"encryptionkey":""`, 1)
	s.want(t, 201, "PUT", base+"/new"+ownQuery, again)
	if running, err := s.Store.RunningOperations(t.Context()); err != nil || len(running) != 1 || running[0].Kind != model.KindCreate {
		t.Errorf("running: %+v, %v", running, err)
	}
	s.finish(t)
	s.want(t, 400, "PUT", base+"/new"+ownQuery, createBody(`,"constitution":"another"`))
}

func TestWritesHonourETags(t *testing.T) {
	s := newService(t)
	s.makeGroup(t)
	if a := s.want(t, 412, "PUT", base+"/bank"+azure, createBody(), "If-Match", "*"); a.code(t) != model.CodePreconditionFailed {
		t.Errorf("got %v, want code %v", a.body, model.CodePreconditionFailed)
	}
	first := s.want(t, 201, "PUT", base+"/bank"+azure, createBody(), "If-None-Match", "*")
	etag := first.header.Get("ETag")
	s.finish(t)
	if got := s.want(t, 200, "GET", base+"/bank"+azure, ""); got.header.Get("ETag") != etag {
		t.Error("what the reconciler saw has changed the ETag")
	}
	s.want(t, 412, "PUT", base+"/bank"+azure, createBody(), "If-None-Match", "*")
	changed := s.want(t, 200, "PATCH", base+"/bank"+azure, `{"tags":{"dept":null,"b":"c"}}`, "If-Match", etag)
	if changed.header.Get("ETag") == etag || changed.field(t, "tags.dept") != nil || changed.field(t, "tags.b") != "c" {
		t.Errorf("got %s %s, want a new ETag, the tag b and no tag dept", changed.header.Get("ETag"), changed.body)
	}
	for _, method := range []string{"PUT", "PATCH", "DELETE"} {
		body := createBody()
		if method == "DELETE" {
			body = ""
		}
		if a := s.want(t, 412, method, base+"/bank"+azure, body, "If-Match", etag); a.code(t) != model.CodePreconditionFailed {
			t.Errorf("%s: got %s, want PreconditionFailed", method, a.body)
		}
		for _, wrong := range []string{"abc", `"a", "b"`, `W/"x"`} {
			if a := s.want(t, 400, method, base+"/bank"+azure, body, "If-Match", wrong); a.code(t) != CodeInvalidHeader {
				t.Errorf("%s: got %s, want InvalidHeaderValue", method, a.body)
			}
		}
	}
	s.want(t, 202, "DELETE", base+"/bank"+azure, "", "If-Match", changed.header.Get("ETag"))
	s.finish(t)
	s.want(t, 412, "DELETE", base+"/bank"+azure, "", "If-Match", "*")
}

// TestConcurrentWritesWithoutETagNeverFailOnOne: who asks for no ETag is never told of one.
func TestConcurrentWritesWithoutETagNeverFailOnOne(t *testing.T) {
	s := newService(t)
	s.makeGroup(t)
	var group sync.WaitGroup
	for range 4 {
		group.Go(func() {
			if a := s.do(t, "PUT", base+"/bank"+azure, createBody()); a.status != 201 {
				t.Errorf("got %v, %v, want 201", a.status, a.body)
			}
		})
	}
	group.Wait()
	if all, err := s.Store.Operations(t.Context(), model.NetworkID{Subscription: sub[len("/subscriptions/"):], Group: "contoso", Name: "bank"}, 10); err != nil || len(all) != 1 {
		t.Errorf("got %v, %v, want 1", len(all), err)
	}
	s.finish(t)
	for i := range 4 {
		group.Go(func() {
			if a := s.do(t, "PATCH", base+"/bank"+azure, fmt.Sprintf(`{"tags":{"t%d":"x"}}`, i)); a.status != 200 {
				t.Errorf("got %v, %v, want 200", a.status, a.body)
			}
		})
	}
	group.Wait()
	if n, err := s.Store.NetworkNamed(t.Context(), "bank"); err != nil || len(n.Tags) != 5 {
		t.Errorf("got %+v, %v, want length 5", n.Tags, err)
	}
}

func TestListsArePaged(t *testing.T) {
	s := newService(t, func(c *Config) { c.PageSize = 2 })
	s.makeGroup(t)
	var names []string
	for i := range 5 {
		names = append(names, fmt.Sprintf("net-%d", i))
		s.want(t, 201, "PUT", base+"/"+names[i]+azure, createBody())
	}
	for _, first := range []string{base + azure, sub + "/providers/Microsoft.ConfidentialLedger/managedCCFs/" + azure + "&$filter=name%20ne%20'x'"} {
		var got []string
		pages := 0
		for next := first; next != ""; pages++ {
			a := s.want(t, 200, "GET", next, "")
			for _, n := range a.field(t, "value").([]any) {
				got = append(got, n.(map[string]any)["name"].(string))
			}
			next, _ = a.field(t, "nextLink").(string)
			next = strings.TrimPrefix(next, "https://synod.example:8400")
		}
		if pages != 3 || !slices.Equal(got, names) {
			t.Errorf("%s: %d pages: %v", first, pages, got)
		}
	}
	if a := s.want(t, 200, "GET", base+azure+"&$top=5", ""); a.field(t, "nextLink") != nil {
		t.Errorf("got %v, want nextLink nil", a.body)
	}
}

func TestNameCheckReportsAvailability(t *testing.T) {
	s := newService(t)
	s.makeGroup(t)
	s.want(t, 201, "PUT", base+"/Bank"+azure, createBody())
	for name, want := range map[string]string{
		"bank": `{"nameAvailable":false,"reason":"AlreadyExists"`, "free": `{"nameAvailable":true}`, "-x": `{"nameAvailable":false,"reason":"Invalid"`, "": `{"nameAvailable":false,"reason":"Invalid"`,
	} {
		a := s.want(t, 200, "POST", sub+"/providers/Microsoft.ConfidentialLedger/checkNameAvailability"+azure, `{"name":"`+name+`","type":"Microsoft.ConfidentialLedger/managedCCFs"}`)
		if !strings.HasPrefix(a.body, want) {
			t.Errorf("%q: got %s, want the availability of the table", name, a.body)
		}
	}
}

func TestNetworkQuotaIsEnforced(t *testing.T) {
	s := newService(t, func(c *Config) { c.NetworksMax = 1 })
	s.makeGroup(t)
	s.want(t, 201, "PUT", base+"/one"+azure, createBody())
	if a := s.want(t, 409, "PUT", base+"/two"+azure, createBody()); a.code(t) != model.CodeQuotaExceeded {
		t.Errorf("got %v, want code %v", a.body, model.CodeQuotaExceeded)
	}
	s.want(t, 201, "PUT", base+"/one"+azure, createBody())
}
