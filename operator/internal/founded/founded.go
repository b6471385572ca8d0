package founded

import (
	"slices"

	"k8s.io/utils/ptr"

	"synod/internal/base/reboot"
	"synod/internal/managed/model"
	"synod/operator/api/v1alpha1"
)

// Desired returns the part of a network's desired state that its service is founded with.
func Desired(spec *v1alpha1.NetworkSpec) model.Desired {
	d := model.Desired{LanguageRuntime: "JS", AppSourceURI: model.AppCustom, Kind: spec.Kind, Constitution: spec.Constitution}
	d.AfterReboot = reboot.Choice(spec.AfterReboot)
	d.Ledger = ledgerOf(spec)
	if slices.Contains(model.FirstApps(), spec.Application) {
		d.AppSourceURI = spec.Application
	}
	for _, m := range spec.Members {
		one := model.Member{Certificate: m.Certificate, EncryptionKey: m.EncryptionKey}
		if m.Data != nil {
			one.Tags = m.Data.Raw
		}
		d.Members = append(d.Members, one)
	}
	return d
}

// ledgerOf returns the settings of a ledger, and nothing for another network.
func ledgerOf(spec *v1alpha1.NetworkSpec) model.Ledger {
	l := model.Ledger{Type: spec.LedgerType()}
	for _, u := range ptr.Deref(spec.Ledger, v1alpha1.LedgerSpec{}).Users {
		if u.Certificate != "" {
			l.CertUsers = append(l.CertUsers, model.CertUser{Cert: u.Certificate, Role: u.Role})
		} else {
			l.EntraUsers = append(l.EntraUsers, model.EntraUser{PrincipalID: u.PrincipalID, TenantID: u.TenantID, Role: u.Role})
		}
	}
	return l
}
