package main

import (
	"os"
	"strings"
	"testing"

	"synod/internal/trust/evidence"
)

func TestPolicyListsNodeBinaries(t *testing.T) {
	dist, src := t.TempDir(), source{version: "0.2.0", commit: strings.Repeat("a1", 20)}
	if err := writePolicy(dist, src, []binary{{name: "synod-0.2.0-darwin-arm64/bin/synod"}}); err != nil {
		t.Fatal(err)
	}
	if made, err := os.ReadDir(dist); len(made) > 0 || err != nil {
		t.Errorf("a policy without binaries for nodes: %v, %v", made, err)
	}
	amd, arm := strings.Repeat("0a", 32), strings.Repeat("0b", 32)
	if err := writePolicy(dist, src, []binary{
		{name: "synod-0.2.0-windows-amd64/bin/synod.exe", sha256: strings.Repeat("0c", 32)},
		{name: "synod-0.2.0-linux-amd64/bin/synod", sha256: amd},
		{name: "synod-0.2.0-linux-arm64/bin/synod-node", sha256: arm},
	}); err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(dist + "/synod-0.2.0-policy.json")
	if err != nil {
		t.Fatal(err)
	}
	p, err := evidence.ParsePolicy(text)
	if err != nil || p.Virtual == nil || len(p.Virtual.HostData) != 2 || p.Virtual.HostData[0].Value != amd || p.Virtual.HostData[1].Value != arm ||
		p.Virtual.HostData[1].Comment != "SHA-256 of synod-0.2.0-linux-arm64/bin/synod-node" || p.SNP != nil || p.TDX != nil || p.AzureCVM != nil {
		t.Errorf("got %v\n%s\nwant host data of both node binaries, and no section for hardware", err, text)
	}
}
