package votes

import (
	"context"
	"slices"
	"time"

	"synod/client"
	"synod/internal/managed/model"
)

// service is a connection to a network, which is kept between rounds.
type service struct {
	client               *client.Client
	address, certificate string

	// The last reading of the tasks: when it was, the network's status and open proposals then, and what it has found.
	readAt    time.Time
	proposals []string
	calls     Calls // nil before the first reading that was complete
}

// primaryOf returns the connection to the primary of a network, or nil. Another node may not have a proposal
// yet, which would look like its end.
func (w *Watcher) primaryOf(ctx context.Context, n model.Network) *service {
	i := slices.IndexFunc(n.Status.Nodes, func(s model.NodeStatus) bool {
		return s.Role == model.RolePrimary && s.Health == model.HealthOk && s.Address != ""
	})
	if i < 0 || n.Status.ServiceCertificate == "" {
		return nil
	}
	key, address, certificate := n.ID.Key(), n.Status.Nodes[i].Address, n.Status.ServiceCertificate
	old := w.services[key]
	if old != nil && old.address == address && old.certificate == certificate {
		return old
	}
	options := []client.Option{client.WithServiceCertificate([]byte(certificate)), client.WithRetries(1)}
	if w.o.Polling != nil {
		options = append(options, w.o.Polling(ctx)...)
	}
	c, err := client.Dial("https://"+address, append(options, client.WithoutProxy())...)
	if err != nil {
		w.o.Log.DebugContext(ctx, "failed to make a client for a network", "network", n.ID.Name, "err", err.Error())
		return nil
	}
	if old != nil {
		old.client.Close()
	}
	w.services[key] = &service{client: c, address: address, certificate: certificate}
	return w.services[key]
}

// closeExcept closes the connections to all other networks.
func (w *Watcher) closeExcept(keep map[string]bool) {
	for key, s := range w.services {
		if !keep[key] {
			s.client.Close()
			delete(w.services, key)
		}
	}
}
