package node_test

import (
	"crypto/tls"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"synod/client"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/node/join"
	"synod/internal/store/snapshot"
	"synod/internal/store/tables"
)

func clientCertificateOf(p *identity.Participant) tls.Certificate {
	return tls.Certificate{Certificate: [][]byte{p.CertDER}, PrivateKey: p.Key}
}

func (s *service) newSnapshot() string {
	s.t.Helper()
	return s.snapshotAfter(s.primary(), func() { s.pass(client.Action{Name: "trigger_snapshot"}) })
}

func TestSnapshotsNeedACredential(t *testing.T) {
	t.Parallel()
	s := startNodes(t, 1)
	primary := s.primary()
	s.put(primary, 1, "one")
	name := s.newSnapshot()
	path := "/node/snapshot/" + name
	attested := newApplicant(t)
	s.apply(primary, attested)
	joining := s.join(nil)
	s.status(s.nodeID(joining), tables.NodePending)

	for who, certificate := range map[string]tls.Certificate{
		"a stranger":           {},
		"a user":               clientCertificateOf(s.user),
		"a node with evidence": {Certificate: [][]byte{attested.cert}, PrivateKey: attested.key},
	} {
		a, err := s.requestAs(certificate, primary, "main", "GET", path, "", "range", "bytes=0-")
		if err != nil || a.status != 403 {
			t.Errorf("%s: %d %.100q %v, want 403", who, a.status, a.body, err)
		}
	}
	a, err := s.requestAs(clientCertificateOf(s.members[0]), primary, "main", "GET", path, "")
	if err != nil || a.status != 206 {
		t.Errorf("a member: %d %.100q %v, want 206", a.status, a.body, err)
	}
	early := s.files(joining, "snapshots")
	if len(early) > 0 {
		t.Errorf("a node that waits for votes has %v", early)
	}

	s.newSnapshot() // the node must stay with the one that it has chosen
	s.trust(joining)
	s.shows(joining, 1, "one")
	late := s.committed(joining)
	if len(late) != 1 || late[0] != name {
		t.Errorf("the trusted node has the snapshots %v, want %s", late, name)
	}
}

// The digest takes the place of the content; see TestNodeJoinsOnlyFromSnapshotThatItVerifiedFirst.
func TestNodeFetchesOnlyTheSnapshotThatItHasChosen(t *testing.T) {
	t.Parallel()
	s := startNodes(t, 1)
	file := filepath.Join(s.primary().dir, "snapshots", s.newSnapshot())
	later := contentOf(t, file)
	testkit.NoError(t, os.WriteFile(file, s.placeholderFor(t, later), 0o600))
	fresh := s.mayEnd(s.joining(nil))
	id := s.nodeID(fresh)
	s.status(id, tables.NodePending)
	testkit.NoError(t, os.WriteFile(file, later, 0o600))
	s.pass(trustAction(id))
	select {
	case <-fresh.ended:
		if !errors.Is(fresh.err, snapshot.ErrReplaced) {
			t.Errorf("the node ended with %v, want %v", fresh.err, snapshot.ErrReplaced)
		}
	case <-fresh.Opened():
		t.Errorf("the node serves from another snapshot than it has chosen, want %v", snapshot.ErrReplaced)
	}
}

func TestNoNodeIsToldToRelyOnADamagedSnapshot(t *testing.T) {
	t.Parallel()
	s := startNodes(t, 1)
	name := s.newSnapshot()
	file := filepath.Join(s.primary().dir, "snapshots", name)
	content := contentOf(t, file)
	content[len(content)/2]++
	testkit.NoError(t, os.WriteFile(file, content, 0o600))
	a := s.request(s.primary(), "GET", "/node/snapshot/"+name, "")
	if a.status != 403 || !strings.Contains(a.body, "member's certificate") || a.header.Get(join.DigestHeader) != "" {
		t.Errorf("got %d %.100q with %v, want 403 without a digest", a.status, a.body, a.header)
	}
}

// A vote can take days. Meanwhile others read newer snapshots, and max_snapshots spares only a few for its readers.
func TestSnapshotOfAWaitingNodeOutlastsThoseThatOthersRead(t *testing.T) {
	t.Parallel()
	s := startNodes(t, 1, func(cfg object) { set(cfg, 1, "files_cleanup", "max_snapshots") })
	primary := s.primary()
	s.put(primary, 1, "one")
	chosen := s.newSnapshot()
	joining := s.join(nil)
	s.status(s.nodeID(joining), tables.NodePending)

	var read []string
	for range 5 {
		name := s.newSnapshot()
		s.request(primary, "HEAD", "/node/snapshot/"+name, "")
		read = append(read, name)
	}
	s.poll("the cleanup to pass the first snapshot that a stranger has read", func() error {
		if slices.Contains(s.committed(primary), read[0]) {
			return errRetry
		}
		return nil
	})
	left := s.committed(primary)
	if !slices.Contains(left, chosen) {
		t.Fatalf("the primary has the snapshots %v, want %s too", left, chosen)
	}
	s.trust(joining)
	s.shows(joining, 1, "one")
}
