package server

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"synod/client"
	"synod/internal/managed/model"
	"synod/internal/managed/provision"
	"synod/internal/script/bundle"
	"synod/internal/script/needs"
)

// needsTimeout bounds the wait for one node's list of endpoints.
const needsTimeout = 3 * time.Second

// checkApplication returns an error if the name of a network's desired release says that it is too old for
// the application. If no node responds, it allows the release: going back may be the way to repair the network.
func checkApplication(ctx context.Context, n model.Network) error {
	if !needs.LackingAny(n.Desired.Release) {
		return nil
	}
	list, err := needsOf(ctx, n)
	if err != nil || !list.IsLackedBy(n.Desired.Release) {
		return err
	}
	return fmt.Errorf("release %s is too old: %s. Choose a later release, or change the application first", n.Desired.Release, list)
}

// needsOf returns the needs of the application that a network runs, or will start with.
func needsOf(ctx context.Context, n model.Network) (needs.List, error) {
	if !n.EverServed() && n.Desired.HasFirstApp() {
		return needsOfExample(n.Desired.AppSourceURI)
	}
	for _, node := range n.Status.Nodes {
		if node.Health != model.HealthOk {
			continue
		}
		list, err := needsAt(ctx, node.Address, n.Status.ServiceCertificate)
		if err == nil {
			return list, nil
		}
	}
	return nil, nil
}

func needsOfExample(name string) (needs.List, error) {
	example, err := provision.FirstApplication(name)
	if err != nil {
		return nil, err
	}
	var b bundle.Bundle
	if err := json.Unmarshal(example.Bundle, &b); err != nil {
		return nil, err
	}
	return needs.Of(b.Metadata)
}

func needsAt(ctx context.Context, address, serviceCert string) (needs.List, error) {
	c, err := client.Dial("https://"+address,
		client.WithServiceCertificate([]byte(serviceCert)), client.WithoutProxy(), client.WithTimeout(needsTimeout), client.WithRetries(0))
	if err != nil {
		return nil, err
	}
	defer c.Close()
	return needs.Deployed(ctx, c.Governance)
}
