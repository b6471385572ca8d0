package nodeapi

import (
	"synod"
	"synod/app"
	"synod/internal/crypto/identity"
	"synod/internal/node/nodewire"
	"synod/internal/store/tables"
)

// The messages of status 404 if a row is missing.
const (
	noService    = "Service state not available."
	notRecovered = "This service is not a recovery of a previous service."
)

func (n *API) serviceRoutes(a *app.App) {
	get(a, "/network", n.network, text{
		summary:     "Status, certificate and data of the service",
		description: "`service_status`, `service_certificate`, `current_view`, `primary_id`, `recovery_count`, `service_data`.",
	}).ReadOnly()
	get(a, "/service/previous_identity", n.previousIdentity, text{
		summary:     "Certificate of the service before the last recovery",
		description: "Status 404 if the service was never recovered.",
	}).ReadOnly()
	get(a, "/service/root", n.lastingRoot, text{
		summary:     "The lasting root, and its certificate for the service's key",
		description: "Status 404 unless members have voted for a root, 503 until it is ready, and 409 until members have signed a recovery.",
	}).ReadOnly()
	local(get(a, "/service/configuration", serviceConfiguration, text{summary: "Configuration of the service"}))
}

// onlyRow reads the row of a table that has at most one. Without it, the error is 404 with the message missing.
func onlyRow[Row any](c *app.Context, table, missing string) (Row, error) {
	row, ok, err := tables.GetJSON[Row](c.Tx(), table, tables.UnitKey())
	if err == nil && !ok {
		err = synod.Errorf(404, synod.CodeResourceNotFound, "%s", missing)
	}
	return row, err
}

func (n *API) network(c *app.Context) (*nodewire.Network, error) {
	info, err := onlyRow[tables.ServiceInfo](c, tables.Service, noService)
	if err != nil {
		return nil, err
	}
	return &nodewire.Network{
		ServiceStatus: info.Status, ServiceCertificate: info.Cert, ServiceData: info.ServiceData,
		RecoveryCount: info.RecoveryCount, CurrentServiceCreateTxID: info.CurrentServiceCreateTxID,
		CurrentView: n.Replica.Role().View, PrimaryID: n.primaryID(),
	}, nil
}

func (n *API) previousIdentity(c *app.Context) (nodewire.PreviousIdentity, error) {
	pem, err := onlyRow[string](c, tables.PreviousServiceIdentity, notRecovered)
	if err != nil {
		return nodewire.PreviousIdentity{}, err
	}
	out := nodewire.PreviousIdentity{PreviousServiceIdentity: pem}
	signer := n.Initial.SignedBy
	if signer != "" && !identity.SameKey(signer, pem) && !identity.SameKey(signer, n.Service.PEM()) {
		out.SnapshotIdentity = signer
	}
	return out, nil
}

func serviceConfiguration(c *app.Context) (nodewire.ServiceConfiguration, error) {
	conf, err := onlyRow[tables.ServiceConfig](c, tables.ServiceConfiguration, noService)
	return nodewire.ServiceConfiguration(conf), err
}
