package appdiff

import "testing"

// What the service spells differently from app.json is no difference.
func TestSpellingOfTheServiceIsNoDifference(t *testing.T) {
	local := manifestJSON{Endpoints: endpointsJSON{"/x": {"get": {"mode": []byte(`"readonly"`), "js_module": []byte(`"a.js"`), "openapi": []byte(`{"b": 1, "a": 2}`)}}}}
	stored := manifestJSON{Endpoints: endpointsJSON{"/x": {"GET": {"mode": []byte(`"readonly"`), "js_module": []byte(`"/a.js"`), "openapi": []byte(`{"a":2,"b":1}`)}}}}
	d := Compare(&App{Endpoints: stored.byMethod()}, &App{Endpoints: local.byMethod()})
	if !d.Equal {
		t.Errorf("got the differences %+v, want none", d)
	}
}
