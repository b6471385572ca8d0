package v1alpha1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
)

// Release is a version of the binary that nodes run, for all namespaces.
//
// +kubebuilder:object:root=true
// +kubebuilder:resource:scope=Cluster,categories=synod
// +kubebuilder:printcolumn:name=Image,type=string,JSONPath=.spec.image
// +kubebuilder:printcolumn:name=Current,type=boolean,JSONPath=.spec.current
type Release struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	Spec ReleaseSpec `json:"spec"`
}

// ReleaseSpec says what to run, and what its nodes prove.
//
// +kubebuilder:validation:XValidation:rule="self.image == oldSelf.image && self.hostData == oldSelf.hostData && self.architecture == oldSelf.architecture",message="a release never changes: create another one"
// +kubebuilder:validation:XValidation:rule="has(self.initdata) == has(oldSelf.initdata) && (!has(self.initdata) || self.initdata == oldSelf.initdata)",message="the initdata of a release never changes: create another release"
// +kubebuilder:validation:XValidation:rule="!has(self.initdata) || self.image.contains('@sha256:')",message="initdata allows an image by its digest: write the image as NAME@sha256:DIGEST"
// +kubebuilder:validation:XValidation:rule="has(self.ledger) == has(oldSelf.ledger)",message="a release never changes: create another one"
type ReleaseSpec struct {
	// Image of synod-node. Name it by digest, so that its content cannot change.
	Image string `json:"image"`
	// HostData is the SHA-256 of the binary synod-node in the image, in hex: members allow nodes
	// with it to join. The release's policy file names it.
	// +kubebuilder:validation:Pattern=`^[0-9a-f]{64}$`
	HostData string `json:"hostData"`
	// Architecture is the CPU architecture that HostData is for. Nodes run only on machines with
	// this value of the label kubernetes.io/arch.
	// +kubebuilder:validation:Enum=amd64;arm64
	// +kubebuilder:default=amd64
	// +optional
	Architecture string `json:"architecture,omitempty"`
	// Allow is the code that members allow, if the nodes run on AMD SEV-SNP: the release's policy
	// file has it.
	// +kubebuilder:pruning:PreserveUnknownFields
	// +optional
	Allow *runtime.RawExtension `json:"allow,omitempty"`
	// Initdata is the text of the release's file synod-VERSION-initdata.toml, for nodes in Kata
	// Containers on AMD SEV-SNP. Its SHA-256 is their host data, which Allow must name.
	// +kubebuilder:validation:MaxLength=65536
	// +optional
	Initdata string `json:"initdata,omitempty"`
	// Ledger is what networks of the kind ledger run instead. Without it, they cannot use this release.
	// +optional
	Ledger *LedgerRelease `json:"ledger,omitempty"`
	// Current: new networks run this release. If several are current, the newest counts.
	// +optional
	Current bool `json:"current,omitempty"`
}

// ReleaseList is a list of releases.
//
// +kubebuilder:object:root=true
type ReleaseList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []Release `json:"items"`
}
