package cli

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"synod/constitutions"
	"synod/internal/cli/attestcmd"
	"synod/internal/cli/command"
	"synod/internal/crypto/attest/simulated"
	"synod/internal/crypto/attest/snp"
	"synod/internal/lab/fakesnp"
	"synod/internal/lab/testkit/tier"
	"synod/internal/node/tee"
	"synod/internal/trust/evidence"
)

// TestMembersCheckTDXAndAzure follows a service from its first policy file to a checked recovery.
func TestMembersCheckTDXAndAzure(t *testing.T) {
	for name, machine := range map[string]func(c *consortium, image byte) tee.Machine{
		"Intel TDX": func(c *consortium, image byte) tee.Machine {
			g, err := fakesnp.NewTDX(c.root, simulated.TD{MRTD: [48]byte{0xf1}, RTMR: [4][48]byte{{}, {image}, {2}, {3}}, Version: 5})
			c.must(err)
			c.configure = g.Configure
			return g.Machine()
		},
		"Azure's confidential VMs": func(c *consortium, image byte) tee.Machine {
			chip, err := c.root.NewChip(simulated.Model{TCB: snp.TCB{4, 0, 0, 0, 0, 0, 0x18, 0xdb}, ID: [64]byte{1}})
			c.must(err)
			g, err := fakesnp.NewAzure(c.root, chip, simulated.Guest{Measurement: [48]byte{0xf1}}, simulated.Boot{PCR4: [32]byte{image}, Document: [32]byte{0xd0}})
			c.must(err)
			c.configure = g.Configure
			return g.Machine()
		},
	} {
		t.Run(name, func(t *testing.T) {
			tier.Check(t)
			t.Chdir(t.TempDir())
			c := &consortium{t: t, root: simulatedRoot(), env: map[string]string{"XDG_STATE_HOME": "state"}}
			c.run(0, "member keygen --name m --enc-key", "")
			c.must(os.WriteFile("constitution.js", []byte(constitutions.Default()), 0o600))
			stop := c.node("lost", `"type": "Start", "start": {"constitution_files": ["constitution.js"],
  "members": [{"certificate_file": "m_cert.pem", "encryption_public_key_file": "m_enc_pubk.pem"}]}`, machine(c, 'a'))
			c.run(0, "member activate --as m --charter none", "")
			cert, err := os.ReadFile("lost/cert.pem")
			c.must(err)
			c.must(os.WriteFile("open.json", fmt.Appendf(nil, `{"actions":[{"name":"transition_service_to_open","args":{"next_service_identity":%q}}]}`, cert), 0o600))
			c.run(0, "proposal create open.json --as m --vote", "")
			c.run(0, "proposal create --action set_bound_shares --arg bound=true --as m --vote", "")

			recorded := c.run(0, "attest policy "+c.env["SYNOD_URL"]+" --out recorded.json", "(?s).*")[0]
			if zero := strings.Contains(recorded, "host data is zero"); zero != (name == "Intel TDX") {
				t.Errorf("got %s, want a warning for the zero host data of TDX only", recorded)
			}
			const verified = "\nverified: the hardware proves code that the policy allows\n"
			c.run(0, "identity verify --policy recorded.json", "(?s)ok +fresh.*ok +key origin: made and kept on "+name+".*ok +join policy: "+name+".*"+verified)

			policy := c.withImages("recorded.json")
			c.must(os.WriteFile("policy.json", []byte(policy), 0o600))
			c.run(0, "identity verify --policy policy.json", "application: none"+verified) // so no warning is between them
			changes := map[string]string{"other firmware": `"f100`, "another image": `"6100`, "another launch document": `"d000`}
			if name == "Intel TDX" {
				changes["another launch document"] = `"0300`
			}
			for reason, value := range changes {
				c.must(os.WriteFile("other.json", []byte(strings.Replace(policy, value+"0000", `"ffff0000`, 1)), 0o600))
				c.run(command.ExitUnverified, "attest verify nodes.json --policy other.json", "refused: [a-z ]+: "+reason)
			}
			stop()

			const flags = " --as m --previous-identity lost/cert.pem"
			stop = c.recover("other", "lost/ledger", machine(c, 'b'))
			c.run(command.ExitUnverified, "recovery share submit"+flags, "on hardware, so the recovering node must prove its code")
			c.run(command.ExitUnverified, "recovery share submit --policy policy.json"+flags, "another image")
			stop()
			c.recover("whole", "lost/ledger", machine(c, 'a'))
			if out := c.run(0, "recovery open --policy policy.json"+flags, "(?s).*")[0]; strings.Contains(out, "virtual") {
				t.Errorf("got %s, want no warning of a virtual node", out)
			}
			c.run(0, "recovery share submit --policy policy.json"+flags, "End of recovery procedure initiated")
			c.await("recovery status", "the service is open")
		})
	}
}

// withImages saves the nodes' evidence as nodes.json. It returns a policy file with the first node's
// image and firmware in place of its measurement.
func (c *consortium) withImages(file string) string {
	c.t.Helper()
	answers, _, err := attestcmd.Fetch(c.t.Context(), &command.Conn{URL: c.env["SYNOD_URL"]}, nil)
	c.must(err)
	c.must(os.WriteFile("nodes.json", answers.Nodes, 0o600))
	nodes, err := evidence.Read(answers.Nodes)
	c.must(err)
	own := evidence.RegistersOf(&evidence.Check(&nodes[0], evidence.Options{Roots: c.root}).Claims)
	p, err := command.ReadPolicy(&command.Env{}, file)
	c.must(err)
	if p.TDX != nil {
		p.TDX.Measurements, p.TDX.Images, p.TDX.Firmware = nil, own.TDX.Images, own.TDX.Firmware
	} else {
		p.AzureCVM.Measurements, p.AzureCVM.Images, p.AzureCVM.Firmware = nil, own.AzureCVM.Images, own.AzureCVM.Firmware
	}
	text, err := p.Encode()
	c.must(err)
	return string(text)
}
