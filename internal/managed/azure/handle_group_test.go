package azure

import (
	"testing"

	"synod/internal/managed/model"
)

func TestResourceGroupLifecycle(t *testing.T) {
	s := newService(t)
	const v = "?api-version=2021-04-01"
	s.want(t, 404, "GET", sub+v, "")
	s.makeGroup(t)
	s.want(t, 200, "PUT", groupPath+v, `{"location":"southcentralus"}`)
	s.want(t, 200, "GET", sub+v, "")
	s.want(t, 204, "HEAD", groupPath+v, "")
	s.want(t, 404, "HEAD", sub+"/resourcegroups/none"+v, "")
	if a := s.want(t, 200, "PATCH", groupPath+v, `{"tags":{"c":"d"}}`); a.field(t, "tags.c") != "d" {
		t.Errorf("got %v, want tags.c d", a.body)
	}
	for _, path := range []string{"/subscriptions", sub + "/resourcegroups", "/tenants", sub + "/locations", sub + "/resources", groupPath + "/resources"} {
		if a := s.want(t, 200, "GET", path+v, ""); a.field(t, "value") == nil {
			t.Errorf("got %v, want a list", a.body)
		}
	}
	s.want(t, 201, "PUT", base+"/one"+azure, createBody())
	s.want(t, 201, "PUT", base+"/two"+azure, createBody())
	result := s.want(t, 202, "DELETE", groupPath+v, "").link(t, "Location")
	s.want(t, 202, "GET", result, "")
	if a := s.want(t, 409, "PUT", base+"/three"+azure, createBody()); a.code(t) != model.CodeGroupBeingDeleted {
		t.Errorf("got %v, want code %v", a.body, model.CodeGroupBeingDeleted)
	}
	finish(t.Context(), t, s.Store, &model.Error{Code: "Stuck", Message: "A node does not stop."})
	if a := s.want(t, 409, "GET", result, ""); a.code(t) != "Stuck" {
		t.Errorf("got %v, want code Stuck", a.body)
	}
	s.want(t, 202, "DELETE", groupPath+v, "")
	s.finish(t)
	s.want(t, 200, "GET", result, "")
	s.want(t, 404, "GET", groupPath+v, "")
	s.want(t, 404, "DELETE", groupPath+v, "")
	s.makeGroup(t)
	s.want(t, 202, "DELETE", groupPath+v, "")
	s.want(t, 404, "GET", groupPath+v, "")
}
