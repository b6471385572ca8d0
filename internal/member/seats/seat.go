package seats

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"slices"

	"synod"
	"synod/client"
	"synod/internal/crypto/identity"
	"synod/internal/crypto/trusted"
	"synod/internal/store/tables"
	"synod/internal/trust/evidence"
)

// Seat lets one host keep one voting node in a service.
type Seat struct {
	Name   string         `json:"name"`
	HostID synod.MemberID `json:"hostId"`
	// HostKey is the fingerprint of the host's key. It is "" if members have removed the host.
	HostKey string `json:"hostKey,omitempty"`
	// NodeID and Address are those of the node that has last filled the seat. The host has chosen the address.
	NodeID  synod.NodeID `json:"nodeId,omitempty"`
	Address string       `json:"address,omitempty"`
	// NodeStatus is "" once that node has left consensus.
	NodeStatus tables.NodeStatus `json:"nodeStatus,omitempty"`
}

// URL returns where the seat's host was last seen, or "" if its address is not just a host and a port.
func (s Seat) URL() string { return URLOf(s.Address) }

// URLOf returns the URL of a published address, or "" if that is not just a host and a port.
func URLOf(address string) string {
	_, _, err := net.SplitHostPort(address)
	if err != nil {
		return ""
	}
	parsed, err := url.Parse("https://" + address)
	if err != nil || parsed.Host != address {
		return ""
	}
	return parsed.String()
}

// LocalURLOf returns where the node with a published address listens if it runs on this machine, or "" if that address
// is local already. Behind NAT, the published address often works only from outside. Something else may listen here,
// so the caller must know the node's key, or a host's statement about it.
func LocalURLOf(address string) string {
	host, port, _ := net.SplitHostPort(address)
	if URLOf(address) == "" || host == "localhost" || net.ParseIP(host).IsLoopback() {
		return ""
	}
	return URLOf(net.JoinHostPort("127.0.0.1", port))
}

// URLs returns the published addresses of the seats, and those of LocalURLOf, each once.
func URLs(all []Seat) (published, local []string) {
	for _, s := range all {
		published = append(published, s.URL())
		local = append(local, LocalURLOf(s.Address))
	}
	return distinct(published), distinct(local)
}

func distinct(urls []string) []string {
	var kept []string
	for _, address := range urls {
		if address != "" && !slices.Contains(kept, address) {
			kept = append(kept, address)
		}
	}
	return kept
}

// List returns the seats of a service, sorted by name. Nodes of CCF show none.
func List(ctx context.Context, cl *client.Client) ([]Seat, error) {
	all, _, err := ListAt(ctx, cl)
	return all, err
}

// ListAt is List, with the transaction at which the node has read the seats. That may not be committed.
func ListAt(ctx context.Context, cl *client.Client) (_ []Seat, at synod.TxID, _ error) {
	all, at, err := fetch(ctx, cl)
	if errors.Is(err, ErrUnsupported) {
		return nil, at, nil
	}
	if err != nil || len(all) == 0 {
		return nil, at, err
	}
	members, err := cl.Members(ctx)
	if err != nil {
		return nil, synod.TxID{}, fmt.Errorf("list the hosts: %w", err)
	}
	setHostKeys(all, members)
	return all, at, nil
}

// ErrUnsupported is the error of ListWith for a node that lacks the route.
var ErrUnsupported = errors.New("the node knows no seats: only the nodes of Synod have them")

// ListWith is List for a caller that has the members already, and needs a node that supports seats.
func ListWith(ctx context.Context, cl *client.Client, members []client.MemberInfo) ([]Seat, error) {
	all, _, err := fetch(ctx, cl)
	setHostKeys(all, members)
	return all, err
}

// fetch returns the seats as the node lists them, which is without their hosts' keys.
func fetch(ctx context.Context, cl *client.Client) (_ []Seat, at synod.TxID, _ error) {
	var list struct {
		Value []Seat `json:"value"`
	}
	resp, err := cl.Get(ctx, evidence.GovernancePath("seats"), &list)
	if synod.HasStatus(err, http.StatusNotFound) {
		return nil, at, ErrUnsupported
	}
	if err != nil {
		return nil, at, fmt.Errorf("list the seats: %w", err)
	}
	return list.Value, resp.TxID, nil
}

func setHostKeys(all []Seat, members []client.MemberInfo) {
	for i := range all {
		all[i].HostKey = keyOf(members, all[i].HostID)
	}
}

// keyOf goes by the certificates, of which IDs are digests.
func keyOf(members []client.MemberInfo, id synod.MemberID) string {
	for _, m := range members {
		cert, err := identity.ParseCertPEM([]byte(m.Certificate))
		if err == nil && identity.MemberIDOf(cert.Raw) == id {
			return trusted.Fingerprint(cert)
		}
	}
	return ""
}

// OfHost returns a host's seat. ok is false if it has none.
func OfHost(all []Seat, host synod.MemberID) (_ Seat, ok bool) {
	i := slices.IndexFunc(all, func(s Seat) bool { return s.HostID == host })
	if i < 0 {
		return Seat{}, false
	}
	return all[i], true
}
