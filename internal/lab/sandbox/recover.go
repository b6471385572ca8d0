package sandbox

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"synod/internal/base/textfile"
	"synod/internal/crypto/identity"
	"synod/internal/lab/launcher"
	"synod/internal/store/wholefile"
)

// Recovery names the directories of an earlier sandbox, which may be CCF's.
type Recovery struct {
	Ledger    string // stays as it is
	Snapshots string // stays as it is; "" for none
	Common    string // has the members' keys and service_cert.pem; becomes the sandbox's directory
}

const predecessorFile = "predecessor_service_cert.pem"

// takeOver puts the files to recover into the first node's directory, and finds members and users.
func (s *sandbox) takeOver(ctx context.Context, nodeDir string) (err error) {
	if s.dir, err = filepath.Abs(s.Recover.Common); err != nil {
		return err
	}
	count := func(name func(int) string) (n int) {
		for ; ; n++ {
			if _, err := os.Stat(s.path(name(n) + "_privk.pem")); err != nil {
				return n
			}
		}
	}
	if s.Members, s.Users = count(memberName), count(userName); s.Members == 0 {
		return fmt.Errorf("%s has no member0_privk.pem: name the directory with the keys of the earlier sandbox", s.Recover.Common)
	}
	if err := checkStopped(s.Recover.Ledger); err != nil {
		return err
	}
	if err := s.takeFiles(ctx, nodeDir); err != nil {
		return err
	}
	if err := s.restoreCertificate(); err != nil {
		return err
	}
	for _, stale := range []string{launcher.PIDFile, launcher.AddressesFile, "sandbox.json"} {
		err = errors.Join(err, os.RemoveAll(s.path(stale)))
	}
	return err
}

// runRecovered is run for a recovery. If the service does not open, the earlier certificate gets
// its name back, so that the same command can be tried again.
func (s *sandbox) runRecovered(ctx context.Context, opened func(*Info) error) error {
	if err := s.moveCertificate(s.path("service_cert.pem"), s.path(predecessorFile)); err != nil {
		return fmt.Errorf("keep the certificate of the earlier service: %w", err)
	}
	previous, _ := textfile.ReadPEM(s.path(predecessorFile)) // the node reports a bad file
	s.keptCurve = identity.CurveOf(previous)
	open := false
	err := s.run(ctx, func(info *Info) error {
		open = true
		return opened(info)
	})
	if !open {
		err = errors.Join(err, wholefile.Rename(s.path(predecessorFile), s.path("service_cert.pem")))
	}
	return err
}

// recover has the members accept the recovered service, and submit their shares.
func (r *service) recover(ctx context.Context) error {
	if err := r.first.Ready(ctx, launcher.ReadyForMembers); err != nil {
		return err
	}
	if err := r.join(ctx); err != nil {
		return err
	}
	previous, err := textfile.ReadPEM(r.s.path(predecessorFile))
	if err != nil {
		return err
	}
	if _, err := r.members.Commit(ctx, launcher.OpenAction(r.certificate, previous)); err != nil {
		return err
	}
	return r.members.SubmitShares(ctx, nil)
}
