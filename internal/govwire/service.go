package govwire

import (
	"encoding/json"

	"synod/internal/store/tables"
)

// Info is the response at PathInfo.
type Info struct {
	Status        tables.ServiceStatus `json:"status"`
	Certificate   string               `json:"certificate"` // PEM
	RecoveryCount *uint64              `json:"recoveryCount"`
	Data          json.RawMessage      `json:"serviceData"`
	Configuration *Configuration       `json:"configuration"`
	COSEOnly      *COSEOnly            `json:"coseOnlySignatures"`
	// FoundedSealing is set if the founding has allowed sealed resume, and no vote has set it since.
	FoundedSealing *FoundedSealing `json:"foundedWithSealedResume"`
}

// FoundedSealing says whether members have replaced the constitution since the founding.
type FoundedSealing struct {
	RulesReplaced bool `json:"rulesReplaced"`
}

// Configuration has a service's settings. A limit is nil if the node does not show it.
type Configuration struct {
	// Threshold is narrow so that no response can make it negative as an int.
	Threshold              uint32  `json:"recoveryThreshold"`
	NodeCertificateDays    *uint64 `json:"maximumNodeCertificateValidityDays"`
	ServiceCertificateDays *uint64 `json:"maximumServiceCertificateValidityDays"`
	RecentProposals        *uint64 `json:"recentCoseProposalsWindowSize"`
	OneShareChosen         bool    `json:"oneShareChosen"` // a vote has set the threshold to 1
}

// COSEOnly says whether members want only COSE signatures in the ledger.
type COSEOnly struct {
	Chosen bool `json:"chosen"`
}

// Limits has those of a Configuration, with 0 for each that the node does not show.
type Limits struct {
	NodeCertificateDays, ServiceCertificateDays, RecentProposals uint64
}

// Settings returns the configuration, which is empty if the node shows none.
func (i Info) Settings() Configuration { return orZero(i.Configuration) }

// Threshold returns how many shares open the data, or 0 if the node does not show it.
func (i Info) Threshold() int { return int(i.Settings().Threshold) }

// Limits returns the limits in force.
func (i Info) Limits() Limits {
	c := i.Settings()
	return Limits{
		NodeCertificateDays:    orZero(c.NodeCertificateDays),
		ServiceCertificateDays: orZero(c.ServiceCertificateDays),
		RecentProposals:        orZero(c.RecentProposals),
	}
}

func orZero[T any](p *T) T {
	if p == nil {
		var zero T
		return zero
	}
	return *p
}
