package azure

import (
	"cmp"
	"net/http"
	"strings"
	"time"

	"synod/internal/managed/api"
	"synod/internal/managed/model"
)

func armTime(t time.Time) api.Time { return api.Time{Time: t} }

// output returns the JSON form of n. It depends on the path and the api-version.
func (s *Server) output(c *call, n model.Network) api.Network {
	d, status := n.Desired, n.Status
	out := api.Network{
		ID: n.ID.ResourceID(), Name: n.ID.Name, Type: model.ProviderName + "/ManagedCCFs", Location: n.Location, Tags: n.Tags,
		SystemData: api.SystemData{
			CreatedBy: n.CreatedBy, CreatedByType: kindOf(n.CreatedBy), CreatedAt: armTime(n.CreatedAt),
			LastModifiedBy: n.ModifiedBy, LastModifiedByType: kindOf(n.ModifiedBy), LastModifiedAt: armTime(n.ModifiedAt),
		},
		Properties: api.NetworkProperties{
			AppName: n.ID.Name, AppURI: status.AppURI, IdentityServiceURI: status.IdentityServiceURI,
			AzureSettings: api.AzureSettings{
				DeploymentType: &api.DeploymentType{LanguageRuntime: &d.LanguageRuntime, AppSourceURI: &d.AppSourceURI},
				Members:        []api.Member{}, NodeCount: new(n.NodeCount()), RunningState: cmp.Or(status.RunningState, model.RunningUnknown),
			},
			ProvisioningState: status.ProvisioningState,
		},
	}
	p := &out.Properties
	if p.IdentityServiceURI == "" && status.ServiceCertificate != "" {
		p.IdentityServiceURI = s.PublicURL + "/ledgerIdentity/" + n.ID.Name
	}
	for _, m := range d.Members {
		p.Members = append(p.Members, api.Member(m))
	}
	if c.isOwnVersion() {
		out.ETag = n.ETag
		p.OwnProperties = ownProperties(n)
	}
	if c.isOwnVersion() && !n.IsAttached() {
		p.FinalBackupDays = s.FinalBackupDays()
	}
	if c.typeOf(d) == model.LedgerResourceType {
		asLedger(&out, n)
	}
	return out
}

// expand adds the properties that $expand names, separated by commas.
func expand(o *api.Network, wanted string) error {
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

func ownProperties(n model.Network) api.OwnProperties {
	d, status := n.Desired, n.Status
	o := api.OwnProperties{
		Readers: &d.Readers, ReadersURI: status.ReadersURI, Zones: append([]string{}, d.Zones...),
		Constitution: d.Constitution, ConstitutionDigest: status.ConstitutionDigest,
		Release: &d.Release, RunningRelease: status.Release, Settings: api.SettingsOf(n),
		ServiceCertificate: status.ServiceCertificate, PreviousIdentities: status.PreviousIdentities,
		Nodes: append([]model.NodeStatus{}, status.Nodes...), Conditions: append([]model.Condition{}, status.Conditions...),
		Reboot: status.Reboot, Waiting: status.Waiting,
		LastBackup: status.LastBackup, Revision: &n.Revision, ObservedRevision: &status.ObservedRevision,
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
