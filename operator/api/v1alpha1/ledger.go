package v1alpha1

import "k8s.io/apimachinery/pkg/runtime"

// LedgerSpec has the settings with which a ledger is created.
type LedgerSpec struct {
	// Type: the files and backups of a Public ledger have its entries in the clear. Empty means Private.
	// +kubebuilder:validation:Enum=Private;Public
	// +optional
	Type string `json:"type,omitempty"`
	// Users are the first users. Without any, the first members are administrators.
	// +kubebuilder:validation:MaxItems=200
	// +optional
	Users []LedgerUser `json:"users,omitempty"`
}

// LedgerType returns the type of a ledger, and "" for another network.
func (s *NetworkSpec) LedgerType() string {
	switch {
	case s.Kind == "":
		return ""
	case s.Ledger == nil || s.Ledger.Type == "":
		return "Private"
	}
	return s.Ledger.Type
}

// LedgerUser is one of the first users of a ledger.
//
// +kubebuilder:validation:XValidation:rule="has(self.certificate) != has(self.principalID) && has(self.principalID) == has(self.tenantID)",message="name a user either by certificate, or by principalID and tenantID"
type LedgerUser struct {
	// +kubebuilder:validation:Enum=Reader;Contributor;Administrator
	Role string `json:"role"`
	// Certificate is the user's certificate, PEM.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=20000
	// +kubebuilder:validation:XValidation:rule="!self.contains('PRIVATE KEY')",message="this text has a private key: use the certificate alone"
	// +optional
	Certificate string `json:"certificate,omitempty"`
	// PrincipalID is the object ID of a user with tokens of Microsoft Entra ID.
	// +kubebuilder:validation:Pattern=`^[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}$`
	// +optional
	PrincipalID string `json:"principalID,omitempty"`
	// TenantID is the ID of that user's tenant.
	// +kubebuilder:validation:Pattern=`^[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}$`
	// +optional
	TenantID string `json:"tenantID,omitempty"`
}

// LedgerRelease says what the nodes of a ledger run, and what they prove.
//
// +kubebuilder:validation:XValidation:rule="self.image == oldSelf.image && self.hostData == oldSelf.hostData && has(self.initdata) == has(oldSelf.initdata) && (!has(self.initdata) || self.initdata == oldSelf.initdata)",message="a release never changes: create another one"
// +kubebuilder:validation:XValidation:rule="!has(self.initdata) || self.image.contains('@sha256:')",message="initdata allows an image by its digest: write the image as NAME@sha256:DIGEST"
type LedgerRelease struct {
	// Image of synod-ledger. Name it by digest, so that its content cannot change.
	// +kubebuilder:validation:MinLength=1
	Image string `json:"image"`
	// HostData is the SHA-256 of the binary synod-ledger in the image, in hex.
	// +kubebuilder:validation:Pattern=`^[0-9a-f]{64}$`
	HostData string `json:"hostData"`
	// Allow is the code that members allow, if the nodes run on AMD SEV-SNP.
	// +kubebuilder:pruning:PreserveUnknownFields
	// +optional
	Allow *runtime.RawExtension `json:"allow,omitempty"`
	// Initdata is the text of the release's file synod-ledger-VERSION-initdata.toml.
	// +kubebuilder:validation:MaxLength=65536
	// +optional
	Initdata string `json:"initdata,omitempty"`
}
