package api

import (
	"cmp"
	"encoding/json"

	"synod/internal/base/reboot"
	"synod/internal/managed/model"
)

// certificateDaysMax is the longest validity that a service accepts by default, in days.
const certificateDaysMax = 365

// Settings are the properties that requests, responses and the portal's view have in common. Only Synod's
// own api-version has them. In a request, a missing or null value changes nothing.
//
// A new field of a network goes here, into SettingsOf and into Apply.
type Settings struct {
	UpgradeStrategy  string        `json:"upgradeStrategy,omitempty"`
	Backup           *BackupPolicy `json:"backupPolicy,omitempty"`
	DeleteProtection *bool         `json:"deleteProtection,omitempty"`
	CertificateDays  *int          `json:"certificateDays,omitempty"`
	Kind             string        `json:"kind,omitempty"` // ledger, or missing
	Curve            string        `json:"curve,omitempty" enum:"secp384r1,secp256r1"`
	AfterReboot      reboot.Choice `json:"afterReboot,omitempty" enum:"Keepers,SealedResume,People"`
	// Attached is set if others run the nodes. Only the action attach changes it.
	Attached *Attached `json:"attached,omitempty"`
	LedgerSettings
}

// Attached describes a network whose nodes others run.
type Attached struct {
	// HasFiles: the server can read the ledger files, and so make backups.
	HasFiles bool `json:"hasFiles"`
}

func attachedOf(n model.Network) *Attached {
	if !n.IsAttached() {
		return nil
	}
	return &Attached{HasFiles: n.Desired.Attached.FilesURL != ""}
}

// SettingsOf returns the settings of a network, without secrets.
func SettingsOf(n model.Network) Settings {
	d := n.Desired
	every := ""
	if d.Backup.Every != 0 {
		every = d.Backup.Every.String()
	}
	return Settings{
		UpgradeStrategy:  d.UpgradeStrategy,
		Backup:           &BackupPolicy{Target: new(model.Redact(d.Backup.Target)), Every: &every, Keep: &d.Backup.Keep, Continuous: &d.Backup.Continuous},
		DeleteProtection: &d.DeleteProtection,
		CertificateDays:  &d.CertificateDays,
		Kind:             d.Kind,
		Curve:            n.Curve(),
		AfterReboot:      d.AfterReboot,
		Attached:         attachedOf(n),
		LedgerSettings:   LedgerSettings{d.Ledger.Type, d.Ledger.CertUsers, d.Ledger.EntraUsers},
	}
}

// Apply changes d to the settings of a request, and adds invalid values to f. It leaves Backup to the
// server, which knows the backup stores.
func (s Settings) Apply(d *model.Desired, f *Faults) {
	f.SetEnum(&d.UpgradeStrategy, s.UpgradeStrategy, "properties.upgradeStrategy", model.Supervised, model.Unsupervised)
	f.SetEnum(&d.Kind, s.Kind, "properties.kind", model.KindLedger)
	f.SetEnum(&d.Curve, s.Curve, model.TargetCurve, model.CurveP384, model.CurveP256)
	choice, err := reboot.Parse(string(s.AfterReboot))
	if err != nil {
		f.Add(model.TargetAfterReboot, "Invalid value: %.60q. Use Keepers, SealedResume or People.", s.AfterReboot)
	}
	d.AfterReboot = cmp.Or(choice, d.AfterReboot)
	s.apply(d, f)
	set(&d.DeleteProtection, s.DeleteProtection)
	if set(&d.CertificateDays, s.CertificateDays) && (d.CertificateDays < 1 || d.CertificateDays > certificateDaysMax) {
		f.Add("properties.certificateDays", "Invalid validity of certificates: %d days. Use 1 to %d.", d.CertificateDays, certificateDaysMax)
	}
}

// set copies a value if it was sent, and reports whether it was.
func set[T any](to, sent *T) bool {
	if sent != nil {
		*to = *sent
	}
	return sent != nil
}

// Value returns an optional value, or zero if it is missing.
func Value[T any](optional *T) (v T) {
	set(&v, optional)
	return v
}

// AzureSettings are the properties that users set with every api-version. Azure has defined them.
type AzureSettings struct {
	DeploymentType  *DeploymentType `json:"deploymentType,omitempty"`
	Members         []Member        `json:"memberIdentityCertificates,omitzero"`
	NodeCount       *int            `json:"nodeCount,omitempty"`
	RunningState    string          `json:"runningState,omitempty"`    // in a response, the observed state
	EnclavePlatform string          `json:"enclavePlatform,omitempty"` // accepted without effect
}

// DeploymentType names the first application of a network.
type DeploymentType struct {
	LanguageRuntime *string `json:"languageRuntime,omitempty"`
	AppSourceURI    *string `json:"appSourceUri,omitempty"`
}

// Member is an initial member. It is a model.Member with Azure's spelling of encryptionkey.
type Member struct {
	Certificate   string          `json:"certificate"`
	EncryptionKey string          `json:"encryptionkey" optional:"true"`
	Tags          json.RawMessage `json:"tags,omitempty"`
}

// BackupPolicy is the schedule and the store for a network's backups.
type BackupPolicy struct {
	Target     *string `json:"target,omitempty"` // in a response, without secrets
	Every      *string `json:"every,omitempty"`  // a duration in the form of Go, such as 24h
	Keep       *int    `json:"keep,omitempty"`
	Continuous *bool   `json:"continuous,omitempty"`
}

// NetworkRequest is the body of a PUT or PATCH. A null tag is removed.
type NetworkRequest struct {
	Location   string             `json:"location,omitempty"`
	Tags       map[string]*string `json:"tags,omitempty"`
	Properties RequestProperties  `json:"properties" optional:"true"`
}

// RequestProperties are the properties that users set.
type RequestProperties struct {
	AzureSettings
	OwnRequest
	ApplicationType string `json:"applicationType,omitempty"` // of a ledger
	// AllowOperatorShare lets the request found a service in which no member has an encryption key. It is not stored.
	AllowOperatorShare bool `json:"allowOperatorShare,omitempty"`
}

// OwnRequest has the properties that only Synod's own api-version accepts. It is also the body of the
// action upgrade, which reads Release and UpgradeStrategy.
type OwnRequest struct {
	Readers      *int     `json:"readers,omitempty"` // read replicas
	Zones        []string `json:"zones,omitzero"`
	Constitution *string  `json:"constitution,omitempty"`
	Release      *string  `json:"release,omitempty"`
	Settings
}

// Network is a network in a response.
type Network struct {
	ID         string            `json:"id"`
	Name       string            `json:"name"`
	Type       string            `json:"type"`
	Location   string            `json:"location"`
	Tags       map[string]string `json:"tags,omitempty"`
	SystemData SystemData        `json:"systemData"`
	ETag       string            `json:"etag,omitempty"` // only with Synod's own api-version
	Properties NetworkProperties `json:"properties"`

	// $expand adds these to a list of resources.
	CreatedTime       Time   `json:"createdTime,omitzero"`
	ChangedTime       Time   `json:"changedTime,omitzero"`
	ProvisioningState string `json:"provisioningState,omitempty"`
}

// SystemData says who has created and changed a resource.
type SystemData struct {
	CreatedBy          string `json:"createdBy"`
	CreatedByType      string `json:"createdByType"`
	CreatedAt          Time   `json:"createdAt"`
	LastModifiedBy     string `json:"lastModifiedBy"`
	LastModifiedByType string `json:"lastModifiedByType"`
	LastModifiedAt     Time   `json:"lastModifiedAt"`
}

// NetworkProperties are the settings and the status of a network.
type NetworkProperties struct {
	AppName            string `json:"appName"`
	AppURI             string `json:"appUri,omitempty"`
	IdentityServiceURI string `json:"identityServiceUri,omitempty"`
	AzureSettings
	ProvisioningState string `json:"provisioningState"`
	OwnProperties

	// Only the resource type ledgers has these. It has LedgerSettings with every api-version.
	LedgerName      string `json:"ledgerName,omitempty"`
	LedgerURI       string `json:"ledgerUri,omitempty"`
	ApplicationType string `json:"applicationType,omitempty"`
}

// OwnProperties are zero unless the request has Synod's own api-version. They do not embed OwnRequest,
// because responses have each of its first four keys beside its status.
type OwnProperties struct {
	Readers            *int     `json:"readers,omitempty"`
	ReadersURI         string   `json:"readersUri,omitempty"`
	Zones              []string `json:"zones,omitzero"`
	Constitution       string   `json:"constitution,omitempty"`
	ConstitutionDigest string   `json:"constitutionDigest,omitempty"`
	Release            *string  `json:"release,omitempty"`
	RunningRelease     string   `json:"runningRelease,omitempty"`
	Settings
	ServiceCertificate string              `json:"serviceCertificate,omitempty"`
	PreviousIdentities []model.Identity    `json:"previousIdentities,omitempty"`
	Nodes              []model.NodeStatus  `json:"nodes,omitzero"`
	Conditions         []model.Condition   `json:"conditions,omitzero"`
	Reboot             *model.Reboot       `json:"reboot,omitempty"`
	Waiting            *model.Waiting      `json:"waiting,omitempty"`
	LastBackup         *model.BackupRecord `json:"lastBackup,omitempty"`
	FinalBackupDays    int                 `json:"finalBackupDays,omitempty"` // how long a deletion keeps a final backup; 0 if it makes none
	Revision           *int64              `json:"revision,omitempty"`
	ObservedRevision   *int64              `json:"observedRevision,omitempty"`
}

// NameRequest asks whether a name is available for a network.
type NameRequest struct {
	Name *string `json:"name"`
	Type *string `json:"type,omitempty"`
}

// NameAvailability is the response to a NameRequest.
type NameAvailability struct {
	Available bool   `json:"nameAvailable"`
	Reason    string `json:"reason,omitempty"`
	Message   string `json:"message,omitempty"`
}

// LedgerIdentity is the response of the identity service. It has Azure's properties, and further ones with
// which a client can check the identity.
type LedgerIdentity struct {
	LedgerID    string           `json:"ledgerId"`
	Certificate string           `json:"ledgerTlsCertificate"` // PEM
	Previous    []model.Identity `json:"previousIdentities"`   // before disaster recoveries, oldest first
	Nodes       []NodeIdentity   `json:"nodes"`
	// ConstitutionDigest is the SHA-256 of the constitution in force, in hex.
	ConstitutionDigest string `json:"constitutionDigest,omitempty"`
	AppURI             string `json:"appUri,omitempty"`
}

// NodeIdentity is a node with its attestation evidence.
type NodeIdentity struct {
	NodeID   string          `json:"nodeId"`
	Address  string          `json:"address,omitempty"`
	Evidence json.RawMessage `json:"evidence,omitempty"`
}
