//go:build e2e

package e2e

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"synod/client"
	"synod/internal/crypto/identity"
	"synod/operator/api/v1alpha1"
)

// member has the keys of a member of a network's consortium.
type member struct {
	*identity.Participant
	encryption string // the private key that decrypts its recovery share
	public     string // the key for spec.members
}

func (s fixture) newMember() member {
	s.t.Helper()
	p, err := identity.NewMember("member", "", time.Now())
	if err != nil {
		s.t.Fatal(err)
	}
	m := member{Participant: p}
	if m.encryption, m.public, err = identity.NewEncryptionKey(); err != nil {
		s.t.Fatal(err)
	}
	return m
}

// service is a network with an open service that has the sample application.
type service struct {
	fixture
	name    string
	members []member
	user    *identity.Participant
}

// open creates a network of three nodes with the sample application. Its members activate themselves
// and accept a user.
func (s fixture) open(name string, members ...member) service {
	s.t.Helper()
	return s.openAs(name, v1alpha1.NetworkSpec{Nodes: 3}, members...)
}

// openAs is open for a network with other properties.
func (s fixture) openAs(name string, spec v1alpha1.NetworkSpec, members ...member) service {
	s.t.Helper()
	return s.openWith(metav1.ObjectMeta{Name: name}, spec, members...)
}

// openWith is openAs for a network with labels or annotations.
func (s fixture) openWith(meta metav1.ObjectMeta, spec v1alpha1.NetworkSpec, members ...member) service {
	s.t.Helper()
	name := meta.Name
	meta.Namespace = s.namespace
	spec.Application = "sample"
	for _, m := range members {
		spec.Members = append(spec.Members, v1alpha1.Member{Certificate: m.CertPEM, EncryptionKey: m.public})
	}
	s.apply(&v1alpha1.Network{
		TypeMeta:   metav1.TypeMeta{APIVersion: v1alpha1.GroupVersion.String(), Kind: "Network"},
		ObjectMeta: meta, Spec: spec,
	})
	s.whole(name)
	v := service{fixture: s, name: name, members: members}
	v.routed()
	for i := range members {
		if _, err := v.as(i).ActivateUnchecked(s.t.Context()); err != nil {
			s.t.Fatal(err)
		}
	}
	return v.withUser()
}

// routed waits until the Service of a new network leads to a node. Kubernetes adds the pods to it only some
// time after the operator has labelled them, and refuses connections until then.
func (v service) routed() {
	v.t.Helper()
	v.wait("the Service "+v.name+" accepts connections", func() error {
		conn, err := v.Dial(v.t.Context(), "tcp", v.host()+":443")
		if err != nil {
			return err
		}
		return conn.Close()
	})
}

// withUser waits until the service is open, and has its members accept a user.
func (v service) withUser() service {
	v.t.Helper()
	v.condition(v.name, "Available")
	user, err := identity.NewUser("user", "", time.Now())
	if err != nil {
		v.t.Fatal(err)
	}
	v.user = user
	v.accept(client.Action{Name: "set_user", Args: map[string]string{"cert": user.CertPEM}})
	return v
}

// apply creates or changes a resource.
func (s fixture) apply(resource any) {
	s.t.Helper()
	text, err := json.Marshal(resource)
	if err == nil {
		err = s.Apply(s.t.Context(), string(text))
	}
	if err != nil {
		s.t.Fatal(err)
	}
}

// condition waits until a condition of a network is true.
func (s fixture) condition(network, condition string) {
	s.t.Helper()
	s.kubectl("wait", "--for=condition="+condition, "network.managed.synod/"+network, "--timeout="+s.waitTimeout.String())
}

// certificate is the certificate that clients of the network trust.
func (v service) certificate() []byte {
	v.t.Helper()
	return []byte(v.kubectl("get", "configmap", v.name+"-service", "-o", `jsonpath={.data.service_cert\.pem}`))
}

// host is the name of the network's Service.
func (v service) host() string { return v.name + "." + v.namespace + ".svc" }

// client returns a client for anybody.
func (v service) client() *client.Client {
	v.t.Helper()
	address, err := v.Forward(v.host() + ":443")
	if err != nil {
		v.t.Fatal(err)
	}
	c, err := client.Dial("https://"+address, client.WithServiceCertificate(v.certificate()))
	if err != nil {
		v.t.Fatal(err)
	}
	v.t.Cleanup(c.Close)
	return c
}

// as returns a client that acts for a member.
func (v service) as(i int) *client.Member {
	v.t.Helper()
	signer, err := client.NewKeySigner([]byte(v.members[i].CertPEM), []byte(v.members[i].KeyPEM))
	if err != nil {
		v.t.Fatal(err)
	}
	return client.NewMember(v.client(), signer)
}

// accept has the first member propose actions, and all members vote for them until they are accepted.
func (v service) accept(actions ...client.Action) {
	v.t.Helper()
	body, err := client.ProposalBody(actions...)
	if err != nil {
		v.t.Fatal(err)
	}
	p, err := v.as(0).Propose(v.t.Context(), body)
	if err != nil {
		v.t.Fatal(err)
	}
	v.vote(*p)
}

// voteForAll has the members vote for all open proposals, such as those of the operator. It returns
// their number.
func (v service) voteForAll() (open int) {
	v.t.Helper()
	all, err := v.client().Proposals(v.t.Context())
	if err != nil {
		v.t.Fatal(err)
	}
	for _, p := range all {
		if p.State == client.ProposalOpen {
			open++
			v.vote(p)
		}
	}
	return open
}

// vote has all members vote for a proposal until it is accepted.
func (v service) vote(p client.Proposal) {
	v.t.Helper()
	for i := 0; i < len(v.members) && p.State == client.ProposalOpen; i++ {
		next, err := v.as(i).Vote(v.t.Context(), p.ID, client.BallotFor)
		if err != nil {
			v.t.Fatal(err)
		}
		p = *next
	}
	if p.State != client.ProposalAccepted {
		v.t.Fatalf("proposal %s is %s, want Accepted", p.ID, p.State)
	}
}

// caller sends requests as the user of a service, and has connections of its own.
type caller struct {
	*http.Client
	url string
}

func (v service) caller() caller {
	v.t.Helper()
	pair, err := tls.X509KeyPair([]byte(v.user.CertPEM), []byte(v.user.KeyPEM))
	if err != nil {
		v.t.Fatal(err)
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(v.certificate()) {
		v.t.Fatal("the ConfigMap has no certificate")
	}
	return caller{
		Client: &http.Client{Timeout: 5 * time.Second, Transport: &http.Transport{
			DialContext: v.Dial, TLSClientConfig: &tls.Config{RootCAs: pool, Certificates: []tls.Certificate{pair}},
		}},
		url: "https://" + v.host(),
	}
}

// do sends a request, and returns the response and its body. A write is acknowledged when it is committed.
func (c caller) do(ctx context.Context, method, path, body string) (*http.Response, string, error) {
	request, err := http.NewRequestWithContext(ctx, method, c.url+path, strings.NewReader(body))
	if err != nil {
		return nil, "", err
	}
	request.Header.Set("content-type", "application/json")
	if method != http.MethodGet {
		request.Header.Set("x-synod-wait", "committed")
	}
	response, err := c.Do(request)
	if err != nil {
		return nil, "", err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		return nil, "", fmt.Errorf("%s %s: %w", method, path, err)
	}
	return response, string(text), nil
}
