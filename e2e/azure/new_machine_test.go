//go:build e2e

package azure

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"synod/internal/lab/testkit"
	"synod/internal/managed/model"
)

// restoreAsDocumented types the manual's commands for a restore on a new machine.
func (s *shell) restoreAsDocumented(backup, member string) {
	s.t.Helper()
	page, err := os.ReadFile(testkit.Repo("docs", "operate", "backup.md"))
	testkit.NoError(s.t, err)
	_, section, _ := strings.Cut(string(page), "\n## Restore on a new machine")
	section, _, _ = strings.Cut(section, "\n## ")
	blocks := regexp.MustCompile("(?s)```sh\n(.*?)```").FindAllStringSubmatch(section, -1)
	if len(blocks) != 4 {
		s.t.Fatalf("got %d blocks of commands, want 4", len(blocks))
	}
	s.env = []string{"XDG_STATE_HOME=" + s.t.TempDir()}
	typeIn := func(block int, values ...string) {
		fill := strings.NewReplacer(append(values, "member0", member, "'", "")...)
		for line := range strings.Lines(fill.Replace(blocks[block][1])) {
			program, arguments, _ := strings.Cut(strings.TrimSpace(line), " ")
			if program == "export" {
				s.env = append(s.env, arguments)
			} else {
				s.synod(arguments, "")
			}
		}
	}
	typeIn(0, "bank-20260501-120000", backup)
	typeIn(1, "https://ADDRESS", s.network("default", "bank").AppURI)
	s.awaitCondition("default", "bank", "OperatorApproval")
	s.refused("network wait bank --healthy --timeout 200ms", "")
	health, err := s.try("network health bank")
	previous := regexp.MustCompile(`member remove (\w+)`).FindStringSubmatch(health)
	if previous == nil {
		s.t.Fatalf("got %v and\n%s\nwant the ID of the previous operator member", err, health)
	}
	typeIn(2, "PREVIOUS_ID", previous[1], "operator_cert.pem", filepath.Join(s.data, "operator", "cert.pem"))
	typeIn(3)
	s.env = append(s.env, "SYNOD_USER="+member)
}

// losesANode kills one of a network's three nodes, and waits for its replacement.
func (s *shell) losesANode(name string) {
	s.t.Helper()
	lost := s.network("default", name).Nodes[2]
	testkit.NoError(s.t, syscall.Kill(lost.PID, syscall.SIGKILL))
	await(s.t, "the node is replaced", func() bool {
		nodes := s.network("default", name).Nodes
		return len(nodes) == 3 && nodes[2].Ordinal > lost.Ordinal && nodes[2].Role == model.RoleBackup
	})
}

func TestNewMachineRestoresWhatMembersCanOpen(t *testing.T) {
	t.Parallel()
	dir, store := t.TempDir(), fmt.Sprintf(`"backup":{"stores":{"offsite":%q}}`, "file://"+t.TempDir())
	s := newShell(t, dir, "first", store)
	s.synod("network up bank", "")
	s.synod("network create keyless --node-count 1 --members {certificate:bank/member0_cert.pem} --allow-operator-share", "")
	bank, keyless := s.backUp("bank --to store:offsite"), s.backUp("keyless --to store:offsite")

	s = newShell(t, t.TempDir(), "second", store)
	s.refused("backup restore keyless --from store:offsite "+keyless, model.CodeRecoverySharesMissing)
	s.synod("backup delete --yes store:offsite "+keyless, "deleted")
	s.refused("backup verify store:offsite "+keyless, model.CodeBackupNotFound)
	s.restoreAsDocumented(bank, filepath.Join(dir, "bank", "member0"))
}
