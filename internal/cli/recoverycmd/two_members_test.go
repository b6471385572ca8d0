package recoverycmd

import (
	"os"
	"regexp"
	"slices"
	"testing"
	"time"

	"synod/internal/crypto/identity"
	"synod/internal/lab/recoveries"
	"synod/internal/lab/testkit"
	"synod/internal/store/tables"
)

func TestOneConsentFitsAllMembersOfACommand(t *testing.T) {
	second := testkit.Must(identity.NewMember("second", identity.Secp256r1, time.Now()))
	story := storyNamed("an unrecorded snapshot (hardware)")
	story.Recovering.Alter = func(path string, body any) any {
		if path != "/gov/service/members" {
			return body
		}
		members := body.(map[string]any)["value"].([]map[string]any)
		return map[string]any{"value": append(members, map[string]any{
			"memberId": identity.MemberIDOf(second.CertDER), "status": tables.MemberActive, "certificate": second.CertPEM,
			"keeper": map[string]any{"key": story.First.Key},
		})}
	}
	l := newLaptop(t, story)
	testkit.NoError(t, os.WriteFile(l.file("second_cert.pem"), []byte(second.CertPEM), 0o600))
	testkit.NoError(t, os.WriteFile(l.file("second_privk.pem"), []byte(second.KeyPEM), 0o600))
	var flags []string
	for range 4 {
		said, needs := l.run(t, append([]string{"approve", "--no-wait", "--as", l.file("second")}, flags...)...)
		if needs == "-" {
			return
		}
		flags = regexp.MustCompile(`(--accept-changes) (\w+)`).FindStringSubmatch(said)[1:]
		t.Log(flags)
	}
	t.Error("each hint leads to another refusal")
}

func storyNamed(name string) *recoveries.Story {
	rows := recoveries.Table()
	return rows[slices.IndexFunc(rows, func(r recoveries.Row) bool { return r.String() == name })].Story()
}
