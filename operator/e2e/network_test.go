//go:build e2e

package e2e

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"testing"
)

// A network comes from one manifest. While clients write, it is whole again after it has lost a pod, and
// then a machine that does not return: that of the operator that works.
func TestNetwork(t *testing.T) {
	s := newFixture(t)
	s.operator()
	v := s.found("bank", s.newMember(), s.newMember())
	n := s.network("bank")
	s.serves(n.Status.Endpoint)
	zones := map[string]bool{}
	for _, node := range n.Status.Nodes {
		zones[node.Zone] = true
	}
	if len(zones) != 3 {
		t.Errorf("the nodes are in the zones %v, want three", zones)
	}

	l := v.load()
	pod := s.podOf("bank", "Backup")
	l.event("the pod of a follower is killed", func() {
		s.kubectl("delete", "pod", pod, "--grace-period=0", "--force")
		s.whole("bank", pod)
	})

	leader, _, _ := strings.Cut(s.kubectl("get", "lease", "synod-operator", "--namespace=synod", "-o", "jsonpath={.spec.holderIdentity}"), "_")
	name := s.kubectl("get", "pod", leader, "--namespace=synod", "-o", "jsonpath={.spec.nodeName}")
	lost := strings.Fields(s.kubectl("get", "pods", "--field-selector=spec.nodeName="+name, "-o", "jsonpath={.items[*].metadata.name}"))
	machine, err := strconv.Atoi(strings.TrimPrefix(name, "m"))
	if err != nil || len(lost) == 0 {
		t.Fatalf("machine %s has the nodes %v: %v", name, lost, err)
	}
	l.event("the machine of the operator is lost", func() {
		if err := s.StopMachine(machine); err != nil {
			t.Fatal(err)
		}
		s.whole("bank", lost...)
	})
	defer func() {
		if err := s.StartMachine(t.Context(), machine); err != nil {
			t.Error(err)
		}
	}()
	l.end()
}

// serves checks that a network responds at its address, with the certificate that its ConfigMap has.
func (s fixture) serves(endpoint string) {
	s.t.Helper()
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM([]byte(s.kubectl("get", "configmap", "bank-service", "-o", `jsonpath={.data.service_cert\.pem}`))) {
		s.t.Fatal("the ConfigMap has no certificate")
	}
	client := &http.Client{Transport: &http.Transport{DialContext: s.Dial, TLSClientConfig: &tls.Config{RootCAs: pool}, DisableKeepAlives: true}}
	s.wait("it responds at "+endpoint, func() error {
		response, err := client.Get("https://" + endpoint + "/node/commit")
		if err != nil {
			return err
		}
		defer response.Body.Close()
		if response.StatusCode != http.StatusOK {
			return fmt.Errorf("status %d", response.StatusCode)
		}
		return nil
	})
}
