package join

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"sync"
	"time"

	"synod/internal/base/oldest"
	"synod/internal/net/transport"
	"synod/internal/node/config"
	"synod/internal/node/custody"
	"synod/internal/node/nodewire"
)

// versionTimeout is the time limit for each request of a ReleaseCheck. A node that hangs delays a join by this time.
const versionTimeout = 3 * time.Second

// ReleaseCheck keeps a node from joining a service that still has a node which is too old. The primary would admit
// the new node, but the two nodes would refuse each other, and the service could lose its quorum.
//
// No table has the releases of the nodes, so the check asks each trusted node. A node that does not respond passes,
// because the new node may be its replacement. One goroutine at a time may use a ReleaseCheck.
type ReleaseCheck struct {
	Config  *config.Config
	Service *custody.Service

	passed bool
}

// Run returns an error that wraps ErrRefused if a node is too old. Once the target has listed the nodes and all have
// passed, Run asks no more.
func (c *ReleaseCheck) Run(ctx context.Context) error {
	if c.passed {
		return nil
	}
	client := &http.Client{Transport: transport.Direct(c.tlsConfig()), CheckRedirect: transport.KeepTLS, Timeout: versionTimeout}
	defer client.CloseIdleConnections()
	target := c.Config.Command.Join.TargetRPCAddress
	var list nodewire.Nodes
	status, listErr := getJSON(ctx, client, target, "/node/network/nodes?status=Trusted", &list)
	if status == 0 {
		return nil // the request to join reports why the target cannot be reached
	}
	addresses := append(tlsAddresses(list.Nodes), target)
	slices.Sort(addresses)
	err := checkVersions(ctx, client, slices.Compact(addresses))
	if err != nil {
		return fmt.Errorf("%w: %w: %s", ErrRefused, err, oldest.Advice)
	}
	// An interface may accept only requests to join, and then never lists the nodes.
	c.passed = listErr == nil || status < http.StatusInternalServerError
	return nil
}

// tlsConfig presents no certificate, because the first check comes before the node has a key.
func (c *ReleaseCheck) tlsConfig() *tls.Config {
	anonymous := (&Client{Config: c.Config, Service: c.Service}).TLSConfig()
	anonymous.GetClientCertificate = nil
	return anonymous
}

// tlsAddresses returns the published addresses at which nodes serve clients over TLS.
func tlsAddresses(nodes []nodewire.NodeInfo) []string {
	var addresses []string
	for _, node := range nodes {
		for _, itf := range node.RPCInterfaces {
			plain := itf.Endorsement != nil && itf.Endorsement.Authority == string(config.AuthorityUnsecured)
			if itf.PublishedAddress != "" && itf.Protocol != "udp" && !plain {
				addresses = append(addresses, itf.PublishedAddress)
			}
		}
	}
	return addresses
}

// checkVersions asks all addresses at once, and returns an error for the first node that is too old.
func checkVersions(ctx context.Context, client *http.Client, addresses []string) error {
	refusals := make([]error, len(addresses))
	var requests sync.WaitGroup
	for i, address := range addresses {
		// Goroutines: one for each request, which ends within versionTimeout. This function waits.
		requests.Go(func() {
			var version nodewire.Version
			_, err := getJSON(ctx, client, address, "/node/version", &version)
			if err == nil {
				refusals[i] = oldest.Check("the node at "+address, version.CCFVersion)
			}
		})
	}
	requests.Wait()
	return cmp.Or(refusals...)
}

// getJSON decodes the response to a GET into out. The status is 0 if there was no response.
func getJSON(ctx context.Context, client *http.Client, address, path string, out any) (status int, err error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://"+address+path, nil)
	if err != nil {
		return 0, err
	}
	resp, err := client.Do(req)
	if err != nil {
		return 0, err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return resp.StatusCode, fmt.Errorf("%s responded with %s", address, resp.Status)
	}
	return resp.StatusCode, json.NewDecoder(io.LimitReader(resp.Body, joinResponseMax)).Decode(out)
}
