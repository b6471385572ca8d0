package charter

import (
	"errors"
	"strings"

	"synod/internal/base/reboot"
	"synod/internal/consortium/readers"
	"synod/internal/crypto/attest"
	"synod/internal/store/tables"
	"synod/internal/trust/evidence"
)

var errCannotSeal = errors.New("sealed resume is not possible on Intel TDX or Azure's confidential virtual machines, whose nodes cannot seal: choose keepers or people")

// wantsSealing reports whether the founders have chosen sealed resume.
func (c *Charter) wantsSealing() bool { return c.Reboot() == reboot.SealedResume }

// allowsCodeThatSeals reports whether a node that a policy allows might have a sealing key.
func allowsCodeThatSeals(p evidence.Policy) bool {
	if p.Virtual != nil {
		return true
	}
	// A policy for Azure's machines has the part snp only for the version of the firmware.
	return p.SNP != nil && (p.AzureCVM == nil || len(p.SNP.HostData) > 0)
}

// compareSealing compares the permission to seal. A managed network gets it from its constitution, at the
// latest when it opens. Other services get it by a proposal.
func (c *check) compareSealing() {
	has := c.state.sealing.Allowed
	want := c.charter.wantsSealing()
	switch {
	case want && strings.Contains(c.state.sealing.Key, attest.ErrNoSealingKey.Error()):
		c.differs(StagePresent, FieldSealing, "%s", errCannotSeal)
	case has == want:
	case has:
		c.differs(StagePresent, FieldSealing, "nodes may seal the service's keys and resume without members, but the charter wants members to recover it")
	case c.charter.Operator == nil:
		c.warn("the charter wants sealed resume, but a reboot needs members until they pass set_sealed_resume with allowed=true")
	case c.state.info.Status != tables.ServiceOpening:
		c.differs(StagePresent, FieldSealing, "nodes may not seal the service's keys, so a reboot needs members, but the charter wants sealed resume")
	}
}

// expectedSealing says what the founders have decided. Only a service that matches the whole charter rules sealing out.
func (c *check) expectedSealing() readers.Verdict {
	switch {
	case c.charter == nil:
		return readers.Unknown
	case c.charter.wantsSealing() && c.charter.Operator != nil:
		return readers.Yes
	case c.charter.wantsSealing(), len(c.result.Differences) > 0, c.first == nil, c.excused:
		return readers.Unknown
	}
	return readers.No
}

// SealedDisks says what a node's disk opens in the service of a charter. It is empty without sealed resume.
func (c *Charter) SealedDisks() string {
	if !c.wantsSealing() {
		return ""
	}
	policy, err := evidence.ParsePolicy(c.Code)
	if err != nil || policy.Virtual != nil || c.AllowVirtualNodes { // a charter without code allows any node
		return readers.SealedDisks(readers.Unknown)
	}
	return readers.SealedDisks(readers.No)
}
