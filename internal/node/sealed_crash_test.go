package node_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"synod/internal/lab/testkit/tier"
)

// A node that resumes in its own directories replaces its only sealed file, and renames its ledger files. It
// crashes just before and just after the renaming that makes the new ledger final, and there again in the next
// resume.
func TestSealedResumeSurvivesACrashAtTheOpening(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := startSealing(t)
	s.open()
	s.record(1, "committed")
	s.allowSealing(true) // last, so that the sealed file names the ledger's last entry
	certificate := s.ServiceCertificate()
	disks := killed(s, s)
	for range 3 {
		var next []*service
		for _, disk := range disks {
			next = append(next, disk.resumeAndCrash()...)
			disk.wantRecord(1, "committed")
			if disk.ServiceCertificate() != certificate {
				t.Error("the service has another certificate")
			}
			if err := disk.stop(); err != nil {
				t.Fatal(err)
			}
		}
		disks = next
	}
}

var renamedLedgerFile = regexp.MustCompile(`Renaming (ledger_[\w.-]+\.recovery)`)

// resumeAndCrash resumes the service. It returns the disks that a crash would have left before and after the
// first ledger file got its final name. The node logs each renaming, and its ledger stands still meanwhile.
func (s *service) resumeAndCrash() (disks []*service) {
	s.t.Helper()
	s.onLog = func(line string) {
		match := renamedLedgerFile.FindStringSubmatch(line)
		if match == nil || disks != nil {
			return
		}
		final := filepath.Join("ledger", strings.TrimSuffix(match[1], ".recovery"))
		if _, err := os.Stat(s.path(final)); err != nil {
			return // it was renamed for another reason
		}
		disks = []*service{s.copyDisk(), s.copyDisk()}
		if err := os.Rename(disks[0].path(final), disks[0].path(final+".recovery")); err != nil {
			s.t.Error(err)
		}
	}
	more := s.directories()
	more["slow_io_logging_threshold"] = "1us"
	s.launch(s.resumeCommand(), more)
	s.poll("the service to open", func() error {
		select {
		case <-s.Opened():
			return nil
		default:
			return os.ErrDeadlineExceeded
		}
	})
	if disks == nil {
		s.t.Fatal("the log shows no renaming of a ledger file")
	}
	for _, disk := range disks {
		disk.write("previous.pem", s.ServiceCertificate())
	}
	return disks
}

func (s *service) copyDisk() *service {
	next := &service{t: s.t, app: s.app, dir: s.t.TempDir(), members: s.members, shares: s.shares, user: s.user}
	err := s.copyRunning(next.dir, "ledger", "snapshots", "sealed")
	if err != nil {
		s.t.Error(err)
	}
	return next
}
