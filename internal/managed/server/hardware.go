package server

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"

	"synod/internal/base/hint"
	"synod/internal/crypto/attest/snp"
	"synod/internal/crypto/attest/tdx"
	"synod/internal/image/vm"
	"synod/internal/managed/provision/qemu"
)

// refuseUnusedHardware keeps the server of a confidential machine from starting virtual nodes that nobody has chosen.
func (s *Server) refuseUnusedHardware(isGuest bool) error {
	if !isGuest || s.isVirtualChosen() || s.Config.Nodes.Attestation != nil {
		return nil
	}
	return hint.Add(errors.New("this is a confidential machine, but its nodes would be virtual, and prove nothing"),
		"set nodes.attestation in the configuration. To run virtual nodes all the same, set CCF_PLATFORM_OVERRIDE=Virtual")
}

// isVirtualChosen reads the variable with which a single node is made virtual.
func (s *Server) isVirtualChosen() bool {
	return s.Temporary || strings.EqualFold(os.Getenv("CCF_PLATFORM_OVERRIDE"), "Virtual")
}

// refuseVirtualMachines keeps the measured image from running without SEV-SNP, unless somebody has chosen that: by the
// variable, by asking for emulation, or at the last start on this data directory.
func (s *Server) refuseVirtualMachines(settings qemu.Settings) error {
	lack := settings.NotConfidential()
	if lack == nil || s.isVirtualChosen() || s.Config.Nodes.Machine.Accelerator == vm.TCG {
		return nil
	}
	last, err := MachineTemplate(s.Data)
	if err != nil || last != nil && !last.Confidential {
		return err
	}
	return hint.Add(fmt.Errorf("the machines would be virtual, so this computer could read their memory: %s", lack.Error()),
		"synod server doctor lists what SEV-SNP needs. To run virtual machines all the same, set CCF_PLATFORM_OVERRIDE=Virtual")
}

// isConfidential reports whether this machine is a guest of SEV-SNP or TDX.
func isConfidential() bool { return snp.IsGuest() || tdx.IsGuest() }

// checkEvidence finds out whether nodes can prove what they run, as the configuration says.
func (s *Server) checkEvidence(context.Context) Finding {
	err := s.refuseUnusedHardware(isConfidential())
	if err != nil {
		return failed(hint.Of(err), "%v", err)
	}
	_, err = snp.OpenDevice()
	return evidence(s.Config.Nodes.Attestation != nil, snp.IsGuest(), err)
}

// evidence compares the configuration with the machine. device is the error of its guest device.
func evidence(wanted, guest bool, device error) Finding {
	switch {
	case wanted && device != nil:
		return failed("run the server on a machine with AMD SEV-SNP, and give it access to "+snp.DevicePath, "nodes.attestation is set, but: %v", device)
	case wanted:
		return ok("nodes prove on AMD SEV-SNP what they run")
	case guest || device == nil:
		return warning("set nodes.attestation in the configuration", "this machine has AMD SEV-SNP, but the nodes do not use it: they are virtual, and prove nothing")
	}
	return ok("nodes are virtual, and prove nothing")
}
