package jobs

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"path"
	"slices"
	"sync"
	"testing"
	"time"

	"synod"
	"synod/client"
)

const markedEndpoints = `{"endpoints": {
	"/synod/jobs": {"GET": {"openapi": {"x-synod-jobs": true}}},
	"/synod/jobs/{name}": {"POST": {"openapi": {"x-synod-jobs": true}}}}}`

// mock is a service in memory, so that tests can use the clock of testing/synctest.
type mock struct {
	mu        sync.Mutex
	endpoints string
	checksum  int
	left      map[string]int       // the steps that each job needs
	dueAt     map[string]time.Time // of jobs that are not due yet
	status    map[string]int       // of jobs that fail; with 200, a job declines
	progress  func(name string) Progress
	downUntil time.Time
	undo      int // number of steps that an election will undo
	overtaken int // number of steps that another caller will take first

	calls            []string // the last segment of each request to the application
	dials, discovery int
	failures         []error
}

func newMock(left map[string]int) *mock {
	return &mock{endpoints: markedEndpoints, left: left, dueAt: map[string]time.Time{}, status: map[string]int{}}
}

// locked calls f while no request runs.
func (m *mock) locked(f func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	f()
}

func (m *mock) dial(context.Context) (Node, error) {
	m.locked(func() { m.dials++ })
	return m, nil
}

func (m *mock) watch(t *testing.T) {
	go Watch(t.Context(), Options{Dial: m.dial, OnHealth: func(failures []error) {
		m.locked(func() { m.failures = failures })
	}})
}

func (m *mock) count(name string) int {
	return len(slices.DeleteFunc(slices.Clone(m.calls), func(call string) bool { return call != name }))
}

func (m *mock) Close() {}

func (m *mock) WaitCommitted(context.Context, synod.TxID) error { return client.ErrInvalid }

func (m *mock) Governance(_ context.Context, _ string, out any) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.discovery++
	return json.Unmarshal([]byte(m.endpoints), out)
}

func (m *mock) Do(ctx context.Context, r client.Request) (*client.Response, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if ctx.Err() != nil || time.Now().Before(m.downUntil) {
		return nil, io.ErrUnexpectedEOF
	}
	resp := &client.Response{Status: http.StatusOK, TxID: synod.TxID{View: 2, SeqNo: 9}, TxStatus: synod.TxCommitted}
	if r.Path == "/node/metrics" {
		resp.Body = fmt.Appendf(nil, `{"synod": {"app_checksum": %d}}`, m.checksum)
		return resp, nil
	}
	name := path.Base(r.Path)
	m.calls = append(m.calls, name)
	var err error
	switch {
	case r.Method == http.MethodGet:
		resp.Body, err = json.Marshal(map[string]any{"jobs": m.list()})
	case m.status[name] == http.StatusOK:
		resp.Body = []byte(`{"ran": false}`)
	case m.status[name] != 0:
		resp.Status = m.status[name]
		err = synod.Errorf(resp.Status, "JobFailed", "a private row")
	case m.overtaken > 0:
		m.overtaken--
		resp.Body = []byte(`{"ran": false}`)
	case m.undo > 0:
		m.undo--
		resp.TxStatus = synod.TxPending
		resp.Body = []byte(`{"ran": true, "more": false}`)
	default:
		m.left[name]--
		resp.Body = fmt.Appendf(nil, `{"ran": true, "more": %t}`, m.left[name] > 0)
	}
	return resp, err
}

// list has a job with a negative number of steps as always due.
func (m *mock) list() []Job {
	all := []Job{}
	for _, name := range slices.Sorted(maps.Keys(m.left)) {
		job := Job{Name: name}
		if m.left[name] != 0 {
			job.NextMS = new(float64(max(time.Until(m.dueAt[name]), 0).Milliseconds()))
			job.Due = *job.NextMS == 0
		}
		if job.Due && m.progress != nil {
			job.Progress = m.progress(name)
		}
		all = append(all, job)
	}
	return all
}
