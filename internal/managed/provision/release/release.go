package release

import (
	"regexp"
	"strconv"
	"time"
)

// Code returns what the nodes of a release prove. Unless Allow says more, they are virtual.
func (r Release) Code() Code {
	if len(r.Allow) > 0 {
		return r.Allow
	}
	return Code{VirtualHostData: {r.HostData}}
}

// Release is a version of the binary that nodes run.
type Release struct {
	Name  string   `json:"name"`
	Image string   `json:"image,omitempty"` // of the container, if the driver starts containers
	Path  string   `json:"path"`            // of the binary
	Args  []string `json:"args,omitempty"`  // come before the node's arguments, such as "node"
	// Version is what the binary reports, such as "synod-0.6.0"; "" if that is not known.
	Version string `json:"version,omitempty"`
	// HostData identifies the code in virtual evidence: the SHA-256 of the binary, in hex.
	HostData string `json:"hostData,omitempty"`
	// Allow is the code that members allow for this release, if its nodes run on AMD SEV-SNP. Nil:
	// they are virtual, and HostData is enough.
	Allow Code `json:"allow,omitempty"`
	// Machine is nil unless the release is a measured image. Then Path is its initrd, beside its other files.
	Machine *Machine `json:"machine,omitempty"`
	// Ledger has the binary or image for ledgers, and its code; nil if the release has none. See OfKind.
	Ledger *Release `json:"ledger,omitempty"`
	// AddedAt is when the server got the release. Notes say what changes with it.
	AddedAt time.Time `json:"addedAt,omitzero"`
	Notes   string    `json:"notes,omitempty"`
}

// Machine is how the image of a release runs. It is part of what members allow, so it never changes.
type Machine struct {
	Confidential bool   `json:"confidential"` // on AMD SEV-SNP
	CPUs         int    `json:"cpus"`
	CPUType      string `json:"cpuType,omitempty"`
	CommandLine  string `json:"commandLine,omitempty"`
	Digest       string `json:"digest,omitempty"` // SHA-256 of all this and of the files, in hex
}

// The platforms of machines.
const (
	PlatformVirtual = "Virtual"
	PlatformSNP     = "SevSnp"
)

// Platform returns the platform of the release's machines, or "" if it is no measured image.
func (r Release) Platform() string {
	switch {
	case r.Machine == nil:
		return ""
	case r.Machine.Confidential:
		return PlatformSNP
	}
	return PlatformVirtual
}

var versionForm = regexp.MustCompile(`(\d+)\.(\d+)\.(\d+)`)

// NewerThan reports whether r is newer than another release: by the version in its name or, if that
// is equal or missing, by the time when the server got it. It returns true if neither is known.
func (r Release) NewerThan(other Release) bool {
	if r.Name == other.Name {
		return false
	}
	a, b := versionForm.FindStringSubmatch(r.Name), versionForm.FindStringSubmatch(other.Name)
	for i := 1; a != nil && b != nil && i < len(a); i++ {
		x, _ := strconv.ParseUint(a[i], 10, 64) // digits; too many count as the highest number
		y, _ := strconv.ParseUint(b[i], 10, 64)
		if x != y {
			return x > y
		}
	}
	return !r.AddedAt.Before(other.AddedAt)
}

// Source finds releases. [Store] is the source of a managed service on one machine.
type Source interface {
	// Get returns a release by its name, or the release of new networks if the name is empty.
	Get(name string) (Release, bool)
}
