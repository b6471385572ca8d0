package server

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"synod/internal/crypto/identity"
	"synod/internal/managed/model"
)

func TestNoDowngradeBelowTheApplication(t *testing.T) {
	for _, c := range []struct {
		release, needs string
		refused        bool
	}{
		{"synod-0.3.0-abcdef", `["range"]`, true},
		{"0.2.0", `["feed-event"]`, true},
		{"synod-0.3.0-abcdef", `[]`, false},
		{"synod-0.6.0-abcdef", `["range"]`, false},
		{"spring", `["range"]`, false},
	} {
		node := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprintf(w, `{"endpoints":{"/x":{"GET":{"openapi":{"x-synod-needs":%s}}}}}`, c.needs)
		}))
		t.Cleanup(node.Close)
		n := model.Network{Desired: model.Desired{Release: c.release}}
		n.Status.ServiceCertificate = identity.CertPEM(node.Certificate().Raw)
		n.Status.Nodes = []model.NodeStatus{{Address: node.Listener.Addr().String(), Health: model.HealthOk}}
		err := checkApplication(t.Context(), n)
		if (err != nil) != c.refused {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}
