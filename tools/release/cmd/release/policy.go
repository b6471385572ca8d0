package main

import (
	"fmt"
	"path/filepath"
	"strings"

	"synod/internal/crypto/attest"
	"synod/internal/trust/evidence"
)

// writePolicy writes the policy file with which users check that nodes run binaries of this
// release: the SHA-256 of a binary is the host data in the evidence of a virtual node.
//
// Any host can forge virtual evidence. If this file also accepted the measured image, a user could take a
// successful check for proof of hardware. So the image's values are only in the image's own policy.json.
func writePolicy(dist string, src source, binaries []binary) error {
	p := evidence.Policy{
		Comment: fmt.Sprintf("Binaries of Synod %s, commit %s. This file accepts only virtual nodes, which prove nothing: use it for development. "+
			"For confidential machines, use policy.json from the archive of the measured image. "+
			"In a container on AMD SEV-SNP, the host data is the SHA-256 of the container's security policy, which names the layers of the image: see docs/security/attestation.md", src.version, src.commit),
		Virtual: &evidence.Code{Measurements: []evidence.Value{{Value: attest.VirtualMeasurement, Comment: "all virtual nodes have this text"}}},
	}
	for _, one := range binaries {
		if strings.Contains(one.name, "-linux-") { // synod runs nodes too, in its sandbox
			p.Virtual.HostData = append(p.Virtual.HostData, evidence.Value{Value: one.sha256, Comment: "SHA-256 of " + one.name})
		}
	}
	if len(p.Virtual.HostData) == 0 {
		return nil // a release without nodes
	}
	text, err := p.Encode()
	if err != nil {
		return err
	}
	return write(filepath.Join(dist, "synod-"+src.version+"-policy.json"), text)
}
