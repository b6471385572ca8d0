package gov

import (
	"synod"
	"synod/app"
	"synod/internal/store/tables"
	"synod/internal/store/tree"
)

const contentTypeJavaScript = "text/javascript"

// constitution returns the text of the current constitution.
func (g *gov) constitution(c *app.Context) error {
	text, ok, err := tables.GetJSON[string](c.Tx(), tables.Constitution, tables.UnitKey())
	if err != nil {
		return errTable(err)
	}
	if !ok {
		return synod.Errorf(404, synod.CodeResourceNotFound, "Constitution not found")
	}
	c.Bytes(contentTypeJavaScript, []byte(text))
	return nil
}

// serviceJSON is the service in the API's format. The fields are sorted, as CCF prints them.
type serviceJSON struct {
	Certificate                          string               `json:"certificate"`
	Configuration                        *configurationJSON   `json:"configuration,omitempty"`
	COSEOnlySignatures                   *coseOnlyJSON        `json:"coseOnlySignatures,omitempty"`
	CreationTransactionID                *synod.TxID          `json:"creationTransactionId,omitempty"`
	FoundedSealing                       *foundedSealingJSON  `json:"foundedWithSealedResume,omitempty"` // not in CCF
	PreviousServiceCreationTransactionID *synod.TxID          `json:"previousServiceCreationTransactionId,omitempty"`
	RecoveryCount                        uint64               `json:"recoveryCount"`
	ServiceData                          any                  `json:"serviceData"`
	Status                               tables.ServiceStatus `json:"status"`
}

// configurationJSON has the values in force, with defaults for those that members have not set.
type configurationJSON struct {
	MaximumNodeCertificateValidityDays    uint64 `json:"maximumNodeCertificateValidityDays"`
	MaximumServiceCertificateValidityDays uint64 `json:"maximumServiceCertificateValidityDays"`
	OneShareChosen                        bool   `json:"oneShareChosen,omitempty"` // not in CCF
	RecentCOSEProposalsWindowSize         uint64 `json:"recentCoseProposalsWindowSize"`
	RecoveryThreshold                     uint64 `json:"recoveryThreshold"`
}

// coseOnlyJSON says whether the ledger gets only COSE signatures.
type coseOnlyJSON struct {
	Chosen  bool `json:"chosen"`
	InForce bool `json:"inForce"`
}

// serviceInfo returns the status and the configuration of the service (CCF:
// src/node/gov/handlers/service_state.h).
func (g *gov) serviceInfo(c *app.Context) error {
	info, ok, err := tables.GetJSON[tables.ServiceInfo](c.Tx(), tables.Service, tables.UnitKey())
	if err != nil {
		return errTable(err)
	}
	if !ok {
		return synod.Errorf(404, synod.CodeResourceNotFound, "Service info not yet available")
	}
	data, err := canonical(info.ServiceData)
	if err != nil {
		return internal("service data: %s", err)
	}
	body := serviceJSON{
		Certificate:   info.Cert,
		RecoveryCount: orDefault(info.RecoveryCount, 0),
		ServiceData:   data,
		Status:        info.Status,
	}
	if info.CurrentServiceCreateTxID != nil {
		body.CreationTransactionID = info.CurrentServiceCreateTxID
	}
	if info.PreviousServiceIdentityVersion != nil {
		id := synod.TxID{SeqNo: synod.SeqNo(*info.PreviousServiceIdentityVersion)}
		// An unknown view is 0, because a partial response is better than an error.
		if v, ok := g.node.(viewer); ok {
			id.View, _ = v.ViewOf(id.SeqNo)
		}
		body.PreviousServiceCreationTransactionID = &id
	}
	config, ok, err := tables.GetJSON[tables.ServiceConfig](c.Tx(), tables.ServiceConfiguration, tables.UnitKey())
	if err != nil {
		return errTable(err)
	}
	if ok {
		body.Configuration = &configurationJSON{
			MaximumNodeCertificateValidityDays:    orDefault(config.MaximumNodeCertificateValidityDays, tables.DefaultNodeCertDays),
			MaximumServiceCertificateValidityDays: orDefault(config.MaximumServiceCertificateValidityDays, tables.DefaultServiceCertDays),
			RecentCOSEProposalsWindowSize:         orDefault(config.RecentCOSEProposalsWindowSize, tables.DefaultRecentProposalsWindow),
			RecoveryThreshold:                     config.RecoveryThreshold,
			OneShareChosen:                        config.RecoveryThreshold == 1 && isOneShareChosen(c.Tx()),
		}
	}
	body.FoundedSealing = foundedSealing(c.Tx())
	// Nodes take a row that they cannot read as false.
	if choice, ok, err := tables.GetJSON[tables.SignatureChoice](c.Tx(), tables.LedgerSignatures, tables.UnitKey()); ok && err == nil {
		body.COSEOnlySignatures = &coseOnlyJSON{Chosen: choice.COSEOnly, InForce: tree.LastIsCOSEOnly(c.Tx())}
	}
	return c.JSON(body)
}

func orDefault(v *uint64, d uint64) uint64 {
	if v != nil {
		return *v
	}
	return d
}
