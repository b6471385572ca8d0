package server

import (
	"context"
	"errors"

	"synod/client"
	"synod/internal/managed/backup/nodefiles"
	"synod/internal/managed/decisions"
	"synod/internal/managed/departures"
	"synod/internal/managed/model"
)

func (r *running) openDepartures(ctx context.Context) (err error) {
	r.members, err = departures.New(ctx, departures.Options{
		Store: r.store, Networks: r.networks.Store.Networks, Removals: r.removals, Polling: r.networks.Polling, Log: r.log,
	})
	return err
}

// removals reads what is new in a network's ledger, and returns the removals of members.
func (r *running) removals(ctx context.Context, n model.Network, node *client.Client) ([]decisions.Removal, error) {
	files := func() (nodefiles.Source, error) { return r.networks.Ledger(ctx, n) }
	behind := r.decisions.Refresh(ctx, n.Instance(), n.Status.ServiceCertificate, node, files)
	known, err := r.decisions.Removals(context.WithoutCancel(ctx), n.Instance())
	return known, errors.Join(behind, err)
}
