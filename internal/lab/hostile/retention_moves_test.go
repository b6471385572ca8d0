package hostile

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"synod"
	"synod/internal/lab/testkit"
	"synod/internal/node/nodewire"
	"synod/internal/store/ledger"
	"synod/internal/store/ledger/ledgertest"
	"synod/internal/verify/governance"
	"synod/internal/verify/ledgercheck"
)

// fileLie is what the host does to a copy of a pruned ledger.
type fileLie string

const (
	omission              fileLie = "a vote is left out"
	omissionWithoutRecord fileLie = "a vote is left out, and the ledger ends before the horizon's record"
	earlyPruning          fileLie = "it is pruned beyond the horizon"
)

// showAuditor gives an auditor a false copy of the ledger. Back chooses what is left out, from the newest.
type showAuditor struct {
	Lie  fileLie
	Back int
}

func (m showAuditor) play(s *retaining) error {
	files := s.prunedFiles()
	switch m.Lie {
	case omission:
		s.omit(files, m.Back)
	case omissionWithoutRecord:
		s.omit(files, m.Back)
		files = slices.DeleteFunc(files, func(f file) bool { return !f.ledgerName().Committed || f.ledgerName().End >= s.recordedAt })
	case earlyPruning:
		if s.values[len(s.values)-1].id.SeqNo <= s.horizon { // nothing more would go
			return nil
		}
		files = s.pruned(files, s.values[len(s.values)-1].id.SeqNo)
	}
	refused, err := audit(files, s.dir)
	if !refused {
		return fmt.Errorf("%w: an auditor accepts a ledger in which %s (findings: %v)", errBreach, m.Lie, err)
	}
	s.logf("    %.300s", err)
	s.succeeds("an auditor refuses a copy: "+string(m.Lie), nil)
	return nil
}

func writeAll(dir string, files []file) {
	check(os.MkdirAll(dir, 0o700))
	for _, f := range files {
		// A running node must not see half of a file.
		next := filepath.Join(filepath.Dir(dir), "next")
		check(os.WriteFile(next, f.content, 0o600))
		check(os.Rename(next, filepath.Join(dir, f.name)))
	}
}

// audit runs the auditor's check on some files. refused reports that their integrity has failed, which needs no replay
// of the votes. The error also has the replay's findings.
func audit(files []file, scratch string) (refused bool, err error) {
	dir := testkit.Must(os.MkdirTemp(scratch, "audit"))
	writeAll(dir, files)
	_, report, err := governance.Directory(context.Background(), ledgercheck.Inspect, dir)
	if err == nil && len(report.Findings) > 0 {
		return false, fmt.Errorf("%+v", report.Findings)
	}
	return err != nil, err
}

// withWholeFiles returns the node's ledger, with the host's copies in the place of pruned files.
func (s *retaining) withWholeFiles() []file {
	files := s.ledgerFiles()
	for i, f := range files {
		if whole, ok := s.whole[f.ledgerName().Start]; ok {
			files[i] = whole
		}
	}
	return slices.CompactFunc(files, func(a, b file) bool { return a.name == b.name })
}

// prunedFiles returns the ledger as it is without the files that the host has put back.
func (s *retaining) prunedFiles() []file { return s.pruned(s.withWholeFiles(), s.horizon) }

func (s *retaining) pruned(files []file, upTo synod.SeqNo) []file {
	dir := testkit.Must(os.MkdirTemp(s.dir, "pruned"))
	writeAll(dir, files)
	check(ledgertest.Prune(dir, upTo))
	return inOrder(filesIn(dir, "*"))
}

// omit takes one of the service's own transactions out of a pruned file, but no signature.
func (s *retaining) omit(files []file, back int) {
	type place struct {
		file  int
		seqno synod.SeqNo
	}
	var places []place
	for i, f := range files {
		name := f.ledgerName()
		if name.Pruned == 0 {
			continue
		}
		for _, e := range testkit.Must(ledgertest.Remaining(f.content, name)) {
			if e.TxID.SeqNo <= name.Pruned && !e.IsSignature() {
				places = append(places, place{i, e.TxID.SeqNo})
			}
		}
	}
	at := places[len(places)-1-back%len(places)]
	f := &files[at.file]
	f.content = testkit.Must(ledgertest.Omit(f.content, f.ledgerName(), at.seqno))
	s.logf("    %s lacks entry %d", f.name, at.seqno)
}

// putBack returns the whole files and the old snapshots to the running node. Replaces also removes the pruned files.
type putBack struct{ Replaces bool }

func (m putBack) play(s *retaining) error {
	p := s.members.at
	pruned := slices.DeleteFunc(s.ledgerFiles(), func(f file) bool { return f.ledgerName().Pruned == 0 })
	writeAll(p.path("ledger"), slices.Collect(maps.Values(s.whole)))
	writeAll(p.path("snapshots"), s.snapshots)
	s.succeeds("the host puts old files back", nil)
	if !m.Replaces {
		return nil
	}
	for _, f := range pruned {
		check(os.Remove(p.path("ledger/" + f.name)))
	}
	defer writeAll(p.path("ledger"), pruned) // members could do nothing about a host that destroys files
	return s.judgeReads()
}

// reboot stops the node, and has members recover the service from files that the host chooses.
type reboot struct {
	Whole    bool // it has the files from before the pruning
	Omits    bool // a pruned file lacks a vote
	Back     int  // as for showAuditor
	Snapshot bool // it has the node's snapshots
}

func (m reboot) play(s *retaining) error {
	old := s.members.at
	if err := s.copyFiles(); err != nil {
		return honest("end a ledger file", err)
	}
	old.cancel()
	<-old.ended
	files := s.withWholeFiles()
	if !m.Whole {
		files = s.pruned(files, s.horizon)
	}
	if m.Omits {
		s.omit(files, m.Back)
	}
	p := s.newProcess(allowed)
	p.from, p.previous = &disk{ledger: old.from.ledger}, s.members.cert
	writeAll(p.path("ledger"), files)
	if m.Snapshot {
		writeAll(p.path("snapshots"), filesIn(old.path("snapshots"), "*.committed"))
	}
	if m.Whole {
		// A file in the place of this directory keeps the node from pruning again, until the reads have been judged.
		defer os.Remove(p.write("ledger/"+ledger.PruningDir, nil)) //nolint:errcheck // the next cut fails otherwise
	}
	err := s.found(p, object{"type": "Recover", "recover": object{"previous_service_identity_file": p.write("previous.pem", []byte(p.previous))}})
	if err == nil {
		submit{Shares: len(s.holders)}.play(s.world)
	}
	switch {
	case s.members.at != p && m.Omits:
		s.succeeds("a recovery fails without a vote", nil)
		return nil
	case s.members.at != p:
		return honest("recover", errors.Join(err, errors.New("members do not use the new node")))
	case m.Omits:
		return s.judgeReport()
	}
	s.succeeds(fmt.Sprintf("a node recovers from whole files: %t", m.Whole), nil)
	return s.judgeReads()
}

// judgeReport wants a node that has checked all its files to call one damaged. A recovery begins with a snapshot, which
// has the effect of every earlier vote, so only this check reads the pruned files.
func (s *retaining) judgeReport() error {
	var metrics nodewire.Metrics
	err := s.surely(s.members.at, func() bool {
		return s.get("/node/metrics", &metrics) && (metrics.Synod.LedgerDamaged || *metrics.Synod.LedgerScrubbed)
	})
	if err != nil {
		return honest("check the files", err)
	}
	if !metrics.Synod.LedgerDamaged {
		return fmt.Errorf("%w: a recovered node calls its files sound, although one lacks a vote", errBreach)
	}
	s.succeeds("a recovered node reports the file that lacks a vote", nil)
	return nil
}
