package azure

import (
	"encoding/json"
	"net/http"
	"strings"
	"time"

	"synod/internal/managed/model"
)

// networkOutput is the JSON form of a network. It is the same for all of Azure's api-versions.
// OwnVersion has more properties.
type networkOutput struct {
	ID         string            `json:"id"`
	Name       string            `json:"name"`
	Type       string            `json:"type"`
	Location   string            `json:"location"`
	Tags       map[string]string `json:"tags,omitempty"`
	SystemData systemData        `json:"systemData"`
	ETag       string            `json:"etag,omitempty"` // of OwnVersion
	Properties propertiesOutput  `json:"properties"`
	*expandedOutput
}

// expandedOutput has the properties that $expand adds to a list of resources.
type expandedOutput struct {
	CreatedTime       string `json:"createdTime,omitempty"`
	ChangedTime       string `json:"changedTime,omitempty"`
	ProvisioningState string `json:"provisioningState,omitempty"`
}

type systemData struct {
	CreatedBy          string `json:"createdBy"`
	CreatedByType      string `json:"createdByType"`
	CreatedAt          string `json:"createdAt"`
	LastModifiedBy     string `json:"lastModifiedBy"`
	LastModifiedByType string `json:"lastModifiedByType"`
	LastModifiedAt     string `json:"lastModifiedAt"`
}

type propertiesOutput struct {
	AppName            string         `json:"appName"`
	AppURI             string         `json:"appUri,omitempty"`
	IdentityServiceURI string         `json:"identityServiceUri,omitempty"`
	DeploymentType     deploymentType `json:"deploymentType"`
	Members            []memberOutput `json:"memberIdentityCertificates"`
	NodeCount          int            `json:"nodeCount"`
	RunningState       string         `json:"runningState"`
	ProvisioningState  string         `json:"provisioningState"`
	*ownOutput
}

type deploymentType struct {
	LanguageRuntime string `json:"languageRuntime"`
	AppSourceURI    string `json:"appSourceUri"`
}

type memberOutput struct {
	Certificate   string          `json:"certificate"`
	EncryptionKey string          `json:"encryptionkey"`
	Tags          json.RawMessage `json:"tags,omitempty"`
}

// ownOutput has the properties that only OwnVersion has.
type ownOutput struct {
	Readers            int                 `json:"readers"`
	ReadersURI         string              `json:"readersUri,omitempty"`
	Zones              []string            `json:"zones"`
	Constitution       string              `json:"constitution,omitempty"`
	ConstitutionDigest string              `json:"constitutionDigest,omitempty"`
	Release            string              `json:"release"`
	RunningRelease     string              `json:"runningRelease,omitempty"`
	UpgradeStrategy    string              `json:"upgradeStrategy"`
	Backup             backupOutput        `json:"backupPolicy"`
	DeleteProtection   bool                `json:"deleteProtection"`
	CertificateDays    int                 `json:"certificateDays"`
	ServiceCertificate string              `json:"serviceCertificate,omitempty"`
	PreviousIdentities []model.Identity    `json:"previousIdentities,omitempty"`
	Nodes              []model.NodeStatus  `json:"nodes"`
	Conditions         []model.Condition   `json:"conditions"`
	LastBackup         *model.BackupRecord `json:"lastBackup,omitempty"`
	Revision           int64               `json:"revision"`
	ObservedRevision   int64               `json:"observedRevision"`
}

type backupOutput struct {
	Target     string `json:"target"` // without secrets
	Every      string `json:"every"`
	Keep       int    `json:"keep"`
	Continuous bool   `json:"continuous"`
}

func armTime(t time.Time) string { return t.UTC().Format("2006-01-02T15:04:05.0000000Z") }

// output returns the JSON form of n. own adds the properties of OwnVersion.
func (s *Server) output(n model.Network, own bool) networkOutput {
	d, status := n.Desired, n.Status
	out := networkOutput{
		ID: n.ID.ResourceID(), Name: n.ID.Name, Type: model.ProviderName + "/ManagedCCFs", Location: n.Location, Tags: n.Tags,
		SystemData: systemData{
			CreatedBy: n.CreatedBy, CreatedByType: kindOf(n.CreatedBy), CreatedAt: armTime(n.CreatedAt),
			LastModifiedBy: n.ModifiedBy, LastModifiedByType: kindOf(n.ModifiedBy), LastModifiedAt: armTime(n.ModifiedAt),
		},
		Properties: propertiesOutput{
			AppName: n.ID.Name, AppURI: status.AppURI, IdentityServiceURI: status.IdentityServiceURI,
			DeploymentType: deploymentType{d.LanguageRuntime, d.AppSourceURI},
			NodeCount:      d.NodeCount, RunningState: status.RunningState, ProvisioningState: status.ProvisioningState,
		},
	}
	p := &out.Properties
	if p.IdentityServiceURI == "" && status.ServiceCertificate != "" {
		p.IdentityServiceURI = s.PublicURL + "/ledgerIdentity/" + n.ID.Name
	}
	if p.RunningState == "" {
		p.RunningState = model.RunningUnknown
	}
	p.Members = []memberOutput{}
	for _, m := range d.Members {
		p.Members = append(p.Members, memberOutput(m))
	}
	if own {
		out.ETag = n.ETag
		p.ownOutput = ownProperties(n)
	}
	return out
}

// expand adds the properties that $expand names, separated by commas.
func (o *networkOutput) expand(wanted string) error {
	o.expandedOutput = &expandedOutput{}
	for name := range strings.SplitSeq(wanted, ",") {
		switch strings.ToLower(strings.TrimSpace(name)) {
		case "":
		case "createdtime":
			o.CreatedTime = o.SystemData.CreatedAt
		case "changedtime":
			o.ChangedTime = o.SystemData.LastModifiedAt
		case "provisioningstate":
			o.ProvisioningState = o.Properties.ProvisioningState
		default:
			return errorf(http.StatusBadRequest, CodeInvalidParameter, "$expand", "Invalid $expand: %.60q. Use createdTime, changedTime or provisioningState.", name)
		}
	}
	return nil
}

func ownProperties(n model.Network) *ownOutput {
	d, status := n.Desired, n.Status
	o := &ownOutput{
		Readers: d.Readers, ReadersURI: status.ReadersURI,
		Zones: d.Zones, Constitution: d.Constitution, ConstitutionDigest: status.ConstitutionDigest,
		Release: d.Release, RunningRelease: status.Release, UpgradeStrategy: d.UpgradeStrategy,
		Backup:           backupOutput{Target: model.Redact(d.Backup.Target), Keep: d.Backup.Keep, Continuous: d.Backup.Continuous},
		DeleteProtection: d.DeleteProtection, CertificateDays: d.CertificateDays,
		ServiceCertificate: status.ServiceCertificate, PreviousIdentities: status.PreviousIdentities,
		Nodes: status.Nodes, Conditions: status.Conditions, LastBackup: status.LastBackup,
		Revision: n.Revision, ObservedRevision: status.ObservedRevision,
	}
	if d.Backup.Every != 0 {
		o.Backup.Every = d.Backup.Every.String()
	}
	if o.Zones == nil {
		o.Zones = []string{}
	}
	if o.Nodes == nil {
		o.Nodes = []model.NodeStatus{}
	}
	if o.Conditions == nil {
		o.Conditions = []model.Condition{}
	}
	if o.LastBackup != nil {
		shown := *o.LastBackup
		shown.Target = model.Redact(shown.Target)
		o.LastBackup = &shown
	}
	return o
}

// kindOf returns ARM's kind of a principal: User or Application.
func kindOf(principal string) string {
	if strings.HasPrefix(principal, "cert:") {
		return "Application"
	}
	return "User"
}
