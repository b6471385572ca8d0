package provision

import (
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"synod/internal/managed/model"
	"synod/internal/managed/provision/driver"
	"synod/internal/managed/provision/plan"
	"synod/internal/managed/provision/provisiontest"
	"synod/internal/store/tables"
)

// The application never responds, which must hold up neither a round nor the end of its jobs.
func TestJobsAreAnonymousAndStopUnlessTheNetworkIsMeantToServe(t *testing.T) {
	called := make(chan *http.Request)
	address, certificate := provisiontest.NewNode(t, func(w http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(r.URL.Path, "/app/") {
			called <- r
			<-r.Context().Done()
			panic(http.ErrAbortHandler)
		}
		const mark = `{"openapi": {"x-synod-jobs": true}}`
		_, _ = io.WriteString(w, `{"endpoints": {"/synod/jobs": {"GET": `+mark+`}, "/synod/jobs/{name}": {"POST": `+mark+`}}}`)
	})
	operator := newOperator(t, t.TempDir())
	w := newWorker(&Manager{o: Options{Operator: operator, Key: keyByName}}, testID)
	for name, change := range map[string]func(){
		"pause":     func() { w.net.Desired.RunningState = model.RunningPaused },
		"deletion":  func() { w.net.Desired.Deleted = true },
		"restore":   func() { w.seen.Restoring = true },
		"recovery":  func() { w.seen.Recovering = time.Now() },
		"shares":    func() { w.seen.Service.Status = tables.ServiceWaitingForRecoveryShares },
		"full disk": func() { w.seen.Nodes[0].DiskFull = true },
	} {
		w.net.Desired = model.Desired{}
		w.seen = &plan.Observed{
			EndpointServes: true, Nodes: []plan.NodeView{{Node: driver.Node{NodeID: "a", Address: address, Alive: true}}},
			Service: plan.Service{Status: tables.ServiceOpen, Primary: "a", Voters: []string{"a"}, Certificate: certificate},
		}
		w.followJobs(t.Context())
		request := <-called
		if len(request.TLS.PeerCertificates) > 0 {
			t.Error("the application got a certificate, want none")
		}
		change()
		w.followJobs(t.Context())
		if w.jobs != nil {
			t.Errorf("%s: jobs still run", name)
			w.stopJobs()
		}
		<-request.Context().Done()
	}
}
