package frontend

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"synod"
	"synod/app"
	"synod/internal/store/tables"
)

func leavesAfter(d time.Duration) func() bool {
	began := time.Now()
	return func() bool { return time.Since(began) >= d }
}

func TestAttemptsEndWithTheClient(t *testing.T) {
	const query, patience = "in=m&keys=k&takes=400ms&loses", 700 * time.Millisecond
	for _, path := range []string{"/app/add", "/gov/add"} {
		for _, to := range []synod.NodeID{"n1", "n2"} {
			contend(t, func(t *testing.T, s *contended, _ *sync.WaitGroup) {
				c := s.service.dial(t, to)
				c.hs.Left = leavesAfter(patience)
				c.do("POST " + path + "?" + query)
				if s.runs.Load() != 2 {
					t.Errorf("%s at %s: %d attempts, want 2", path, to, s.runs.Load())
				}
			})
		}
		contend(t, func(t *testing.T, s *contended, _ *sync.WaitGroup) {
			stream, cancel := context.WithTimeout(t.Context(), patience)
			defer cancel()
			s.Serve(stream, &s.service.dial(t, "n1").hs, &app.Request{Method: "POST", Path: path, Query: query})
			if s.runs.Load() != 2 {
				t.Errorf("%s with HTTP/2: %d attempts, want 2", path, s.runs.Load())
			}
		})
	}
}

func TestClientsThatLeaveGiveUpTheirTurns(t *testing.T) {
	contend(t, func(t *testing.T, s *contended, clients *sync.WaitGroup) {
		for range 32 {
			c := s.service.dial(t, "n1")
			c.hs.Left = leavesAfter(600 * time.Millisecond)
			clients.Go(func() { c.do("POST /app/add?in=m&keys=k&takes=500ms") })
		}
		clients.Wait()
		s.wantCount("k", 2)
	})
}

func TestPrivateMapOfAConflictNeedsDetails(t *testing.T) {
	for _, c := range []struct{ public, logged, returned bool }{{}, {logged: true}, {returned: true}, {public: true}} {
		contend(t, func(t *testing.T, s *contended, _ *sync.WaitGroup) {
			wantName := func(where string, text any, allowed bool) {
				if strings.Contains(fmt.Sprint(text), "salaries") != allowed {
					t.Errorf("%+v: %s is %v", c, where, text)
				}
			}
			options := fmt.Sprintf(`{"log_exception_details":%t,"return_exception_details":%t}`, c.logged, c.returned)
			s.write(tables.JSRuntime, tables.UnitKey(), options)
			url := "/app/add?keys=k&takes=0s&loses&in=salaries"
			if c.public {
				url = strings.Replace(url, "in=", "in=public:", 1)
			}
			s.post("n1", url, 503)
			resp := s.post("n1", url, 503)
			wantName("the body", string(resp.Body), c.public || c.returned)
			wantName("the header", resp.Header, c.returned)
			wantName("the log", &s.log, c.public || c.logged)
			wantName("the list", s.Recent(true)[0].Conflict, c.public || c.logged)
			wantName("the list without messages", s.Recent(false)[0].Conflict, c.public)
			if strings.Count(s.log.String(), "Conflict in POST /app/add") != 1 {
				t.Errorf("got the log %q, want one line", &s.log)
			}
		})
	}
}
