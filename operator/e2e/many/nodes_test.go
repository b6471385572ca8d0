//go:build e2e

package many

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/operator/api/v1alpha1"
)

type object = map[string]any

// node is a simulated node. It is trusted from its start, and the first of a network is the primary.
type node struct {
	id, network string
	certificate *tls.Certificate
}

// nodes are all simulated nodes. Their services share one certificate.
type nodes struct {
	service  *tls.Certificate
	operator string // its ID as a member

	mu        sync.RWMutex
	byAddress map[string]*node
	byNetwork map[string][]*node
}

// certify makes a key and its certificate. Without an issuer, that is a service's.
func certify(issuer *tls.Certificate, addresses ...net.IP) (*tls.Certificate, error) {
	key, err := ecdsa.GenerateKey(elliptic.P384(), rand.Reader)
	if err != nil {
		return nil, err
	}
	c := &x509.Certificate{
		Subject: pkix.Name{CommonName: fmt.Sprint("simulated ", addresses)}, NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().AddDate(1, 0, 0),
		IsCA: issuer == nil, BasicConstraintsValid: true, IPAddresses: addresses, DNSNames: []string{"*." + namespace + ".svc"},
	}
	if issuer == nil {
		issuer = &tls.Certificate{Leaf: c, PrivateKey: key}
	}
	der, err := x509.CreateCertificate(rand.Reader, c, issuer.Leaf, key.Public(), issuer.PrivateKey)
	if err != nil {
		return nil, err
	}
	leaf, err := x509.ParseCertificate(der)
	return &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key, Leaf: leaf}, err
}

// simulate responds on the ports of nodes and of Services until the test ends.
func simulate(t *testing.T, operator string) *nodes {
	t.Helper()
	service, err := certify(nil)
	testkit.NoError(t, err)
	s := &nodes{service: service, operator: operator, byAddress: map[string]*node{}, byNetwork: map[string][]*node{}}
	config := &tls.Config{GetCertificate: func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
		if n, _ := s.at(hello.Conn.LocalAddr()); n != nil {
			return n.certificate, nil
		}
		return service, nil
	}}
	server := &http.Server{Handler: s, ReadHeaderTimeout: time.Minute}
	t.Cleanup(func() { testkit.NoError(t, server.Close()) })
	for _, port := range []string{":443", ":8000", ":8002"} {
		l, err := tls.Listen("tcp4", port, config)
		testkit.NoError(t, err)
		go func() { _ = server.Serve(l) }() // until Close
	}
	return s
}

// at returns the node with an address, and all nodes of its network.
func (s *nodes) at(address any) (*node, []*node) {
	host, _, _ := strings.Cut(fmt.Sprint(address), ":")
	s.mu.RLock()
	defer s.mu.RUnlock()
	if n := s.byAddress[host]; n != nil {
		return n, s.byNetwork[n.network]
	}
	return nil, nil
}

// start does what a machine does for a new pod.
func (s *nodes) start(ctx context.Context, c client.Client, pod *corev1.Pod) error {
	count := len(s.byAddress) // only this goroutine writes
	address := fmt.Sprintf("127.1.%d.%d", count/250, count%250+1)
	certificate, err := certify(s.service, net.ParseIP(address))
	if err != nil {
		return err
	}
	n := &node{id: string(identity.NodeIDOf(certificate.Leaf.PublicKey)), network: pod.Labels[v1alpha1.LabelNetwork], certificate: certificate}
	started := pod.DeepCopy()
	started.Status.Phase, started.Status.PodIP = corev1.PodRunning, address
	started.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}}
	started.Status.ContainerStatuses = []corev1.ContainerStatus{{
		Name: pod.Spec.Containers[0].Name, Ready: true, State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{StartedAt: metav1.Now()}},
	}}
	s.mu.Lock()
	s.byAddress[address] = n
	s.mu.Unlock()
	return c.Status().Patch(ctx, started, client.MergeFrom(pod))
}

// join makes a node part of its network.
func (s *nodes) join(n *node) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !slices.Contains(s.byNetwork[n.network], n) {
		s.byNetwork[n.network] = append(s.byNetwork[n.network], n)
	}
}

func (s *nodes) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	n, all := s.at(r.Context().Value(http.LocalAddrContextKey))
	seqno := time.Now().Unix() // the network is never idle
	response := object{}
	switch r.URL.Path {
	case "/node/state":
		response = object{"state": "PartOfNetwork", "ledger_first_seqno": 1}
	case "/node/network":
		response = object{"service_status": "Open", "service_certificate": string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.service.Leaf.Raw}))}
	case "/node/consensus":
		s.join(n) // the operator knows its ID now
		response = consensusOf(n, all, seqno)
	case "/node/network/nodes":
		var rows []object
		for _, other := range all {
			rows = append(rows, object{"node_id": other.id, "status": "Trusted"})
		}
		response["nodes"] = rows
	case "/node/commit":
		response["transaction_id"] = fmt.Sprint("2.", seqno)
	case "/node/metrics":
		response["synod"] = object{"certificates": object{"node_not_after": n.certificate.Leaf.NotAfter}}
	case "/node/quotes/self":
		response["endorsements"] = strings.Repeat("A", 1000)
	case "/gov/service/members":
		response["value"] = []object{{"memberId": s.operator, "status": "Active"}}
	case "/node/network/removable_nodes", "/node/version", "/gov/service/info":
	default:
		http.Error(w, r.URL.Path+" is not simulated", http.StatusNotFound)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	if err := json.NewEncoder(w).Encode(response); err != nil {
		panic(http.ErrAbortHandler)
	}
}

func consensusOf(n *node, all []*node, seqno int64) object {
	acks, role := object{}, "Follower"
	for i, other := range all {
		acks[other.id] = object{"seqno": seqno, "last_received_ms": 1}
		if i == 0 && other == n {
			role = "Leader"
		}
	}
	if !slices.Contains(all, n) {
		role = "None"
	}
	return object{"details": object{"acks": acks, "configs": []object{{"nodes": acks}}, "current_view": 2, "leadership_state": role}}
}
