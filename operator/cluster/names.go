package cluster

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strings"

	"golang.org/x/net/dns/dnsmessage"
)

// errNoName is for a name that the cluster does not have.
var errNoName = errors.New("no such name in the cluster")

// lookup returns the addresses of a service (NAME.NAMESPACE.svc), or of a pod with a host name
// in it (POD.NAME.NAMESPACE.svc). It asks the API server each time, so responses are never old.
func (c *Cluster) lookup(ctx context.Context, name string) ([]net.IP, error) {
	parts := strings.Split(strings.TrimSuffix(strings.TrimSuffix(strings.ToLower(name), "."), ".cluster.local"), ".")
	pod := ""
	if len(parts) == 4 {
		pod, parts = parts[0], parts[1:]
	}
	if len(parts) != 3 || parts[2] != "svc" {
		return nil, errNoName
	}
	var service struct{ Spec struct{ ClusterIP string } }
	if err := c.api(ctx, "GET", fmt.Sprintf("/api/v1/namespaces/%s/services/%s", parts[1], parts[0]), nil, &service); err != nil {
		if unless(err, http.StatusNotFound) == nil {
			return nil, errNoName
		}
		return nil, err
	}
	if ip := net.ParseIP(service.Spec.ClusterIP); ip != nil && pod == "" {
		return []net.IP{ip}, nil
	}
	var slices struct {
		Items []struct {
			Endpoints []struct {
				Addresses  []string
				Hostname   string
				Conditions struct{ Ready *bool }
			}
		}
	}
	if err := c.api(ctx, "GET", fmt.Sprintf("/apis/discovery.k8s.io/v1/namespaces/%s/endpointslices?labelSelector=kubernetes.io/service-name=%s", parts[1], parts[0]), nil, &slices); err != nil {
		return nil, err
	}
	var found []net.IP
	for _, slice := range slices.Items {
		for _, e := range slice.Endpoints {
			if (e.Conditions.Ready == nil || *e.Conditions.Ready) && (pod == "" || pod == e.Hostname) {
				for _, address := range e.Addresses {
					found = append(found, net.ParseIP(address))
				}
			}
		}
	}
	if len(found) == 0 {
		return nil, errNoName
	}
	return found, nil
}

// serveNames responds to the pods' queries for names until the cluster ends.
func (c *Cluster) serveNames() error {
	var socket net.PacketConn
	if err := c.network.enter(func() (err error) {
		socket, err = net.ListenPacket("udp", controlAddress+":53") //nolint:noctx // it has nothing to wait for
		return err
	}); err != nil {
		return err
	}
	context.AfterFunc(c.ended, func() { _ = socket.Close() })
	c.tasks.Go(func() {
		for question := make([]byte, 1500); ; {
			n, from, err := socket.ReadFrom(question)
			if err != nil {
				return
			}
			var m dnsmessage.Message
			if m.Unpack(question[:n]) != nil || len(m.Questions) != 1 {
				continue
			}
			c.tasks.Go(func() {
				if response, err := c.resolveQuery(m); err == nil {
					_, _ = socket.WriteTo(response, from) // a lost response is asked for again
				}
			})
		}
	})
	return nil
}

func (c *Cluster) resolveQuery(m dnsmessage.Message) ([]byte, error) {
	q := m.Questions[0]
	m.Header = dnsmessage.Header{ID: m.ID, Response: true, Authoritative: true, RecursionDesired: m.RecursionDesired, RecursionAvailable: true}
	m.Additionals = nil
	found, err := c.lookup(c.ended, q.Name.String())
	switch {
	case errors.Is(err, errNoName):
		m.RCode = dnsmessage.RCodeNameError
	case err != nil:
		m.RCode = dnsmessage.RCodeServerFailure
	case q.Type == dnsmessage.TypeA:
		for _, ip := range found {
			m.Answers = append(m.Answers, dnsmessage.Resource{
				Header: dnsmessage.ResourceHeader{Name: q.Name, Type: q.Type, Class: q.Class, TTL: 1},
				Body:   &dnsmessage.AResource{A: [4]byte(ip.To4())},
			})
		}
	}
	return m.Pack()
}
