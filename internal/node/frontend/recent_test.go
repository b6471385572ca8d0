package frontend

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"synod/app"
)

func TestRecentRequestsAreListedAndBounded(t *testing.T) {
	s := newService(t, 2, nil)
	for _, line := range []string{"POST /app/put?k=secret", "POST /app/put/fails", "GET /app/get?k=secret", "SECRET /app/secret", "POST /app/users", "GET /app/commit", "GET /app/api"} {
		s.dial(t, "n2").do(line)
	}
	var got []string
	for _, n := range []*fakeNode{s.nodes["n1"], s.nodes["n2"]} {
		for _, r := range n.Recent(false) {
			got = append(got, fmt.Sprintf("%s %s %s %d %s", string(n.id), r.Method, r.Path, r.Status, r.Error))
		}
	}
	want := []string{"n1 POST /put/fails 418 ", "n1 POST /put 200 ", "n2 POST /users 401 InvalidAuthenticationInfo", "n2 OTHER  404 ResourceNotFound", "n2 GET /get 200 "}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}

	c := s.dial(t, "n1")
	for range 2 * recentMax {
		c.do("GET /app/get")
	}
	if all := s.nodes["n1"].Recent(false); len(all) != recentMax+1 || all[0].Number != 2*recentMax+2 || all[recentMax].Status != 418 {
		t.Errorf("after much traffic: %d requests, the oldest is %+v", len(all), all[len(all)-1])
	}
}

func BenchmarkRecent(b *testing.B) {
	s := newService(b, 1, nil).nodes["n1"].Server
	x := &execution{mount: s.mounts["/app"], trace: trace{endpoint: &app.Endpoint{}, handled: true}}
	resp, now := &app.Response{Status: 200}, time.Now()
	b.ReportAllocs()
	for b.Loop() {
		s.recent.add(x, resp, now, time.Millisecond)
	}
}
