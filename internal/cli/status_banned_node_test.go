package cli

import (
	"fmt"
	"strings"
	"testing"
)

func TestStatusAsksToRetireANodeWithBannedCode(t *testing.T) {
	const warning = "but that node gets each new secret"
	f := newFounders(t)
	f.found(meantStart, `": 2`, `": 1`)
	f.run(0, "member activate --as alice --charter none", "")
	f.decide("transition_service_to_open", fmt.Sprintf(`{"next_service_identity": %q}`, f.text("service1/cert.pem")))
	f.await("status --as alice", "open")
	said, _ := f.try("status --as alice")
	if strings.Contains(said, warning) {
		t.Fatalf("before the ban, got:\n%s", said)
	}
	f.decide("remove_snp_measurement", fmt.Sprintf(`{"measurement": "61%s"}`, strings.Repeat("0", 94)))
	f.await("status --as alice", warning)
	f.run(0, "status --as alice", `synod proposal create --action remove_node --arg node_id=\w{64} --vote`)
}
