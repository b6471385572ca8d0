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
	"synod/internal/lab/testkit/tier"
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

// The manual's chapter on seats gives a node such an interface, with a name that no other node has.
func TestNodeJoinsFromASnapshotBesideAnInterfaceForLedgerFiles(t *testing.T) {
	t.Parallel()
	watchedBy := func(party string) change {
		return func(cfg object) {
			set(cfg, object{"bind_address": "127.0.0.1:0", "enabled_operator_features": []string{"LedgerChunkRead"}}, "network", "rpc_interfaces", "watch_"+party)
		}
	}
	s := startNodes(t, 1, watchedBy("alice"))
	primary := s.primary()
	s.put(primary, 1, "one")
	name := s.newSnapshot()
	for itf, want := range map[string]int{"main": 403, "watch_alice": 206} {
		a, err := s.requestAs(tls.Certificate{}, primary, itf, "GET", "/node/snapshot/"+name, "", "range", "bytes=0-")
		if err != nil || a.status != want {
			t.Errorf("a stranger at %s: %d %.100q %v, want %d", itf, a.status, a.body, err, want)
		}
	}

	joining := s.join(func(cfg object) {
		watchedBy("bob")(cfg)
		delete(cfg["network"].(object)["rpc_interfaces"].(object), "watch_alice")
	})
	s.trust(joining)
	s.shows(joining, 1, "one")
	fetched := s.committed(joining)
	if len(fetched) != 1 || fetched[0] != name {
		t.Errorf("the new node has the snapshots %v, want %s", fetched, name)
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

func TestNodeJoinsAlthoughThePrimaryHasDiedDuringTheVote(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := startNodes(t, 3)
	old := s.primary()
	s.put(old, 1, "one")
	s.newSnapshot()
	target := s.followers()[0].Address("main")
	joining := s.join(func(cfg object) { set(cfg, target, "command", "join", "target_rpc_address") })
	id := s.nodeID(joining)
	s.status(id, tables.NodePending)

	_ = old.stop()
	s.nodes = slices.DeleteFunc(s.nodes, func(r *running) bool { return r == old })
	s.Node = s.primary().Node
	s.pass(trustAction(id))
	s.shows(joining, 1, "one")
	s.whole(joining)
}

// On hardware, a node cannot catch up later, so it must not begin below the horizon.
func TestNodeJoinsAlthoughRetentionHasDeletedItsSnapshot(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := newService(t)
	s.on(allowedGuest(t))
	s.startNodes(1)
	primary := s.primary()
	s.put(primary, 1, "one")
	chosen := s.newSnapshot()
	s.on(allowedGuest(t))
	joining := s.join(nil)
	s.status(s.nodeID(joining), tables.NodePending)

	cut := s.put(primary, 2, "two").SeqNo
	s.voteForCut(cut)
	s.awaitErased(primary, cut)
	if slices.Contains(s.committed(primary), chosen) {
		t.Fatalf("%s has outlasted the erasure", chosen)
	}
	s.trust(joining)
	s.shows(joining, 2, "two")
	s.whole(joining)
	s.auditPasses(joining)
}

// The next primary has joined later than the waiting node has chosen, and refuses that choice.
func TestNodeJoinsAlthoughALaterNodeHasBecomePrimary(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := startNodes(t, 1)
	old := s.primary()
	s.put(old, 1, "one")
	s.newSnapshot()
	joining := s.join(nil)
	id := s.nodeID(joining)
	s.status(id, tables.NodePending)
	newer := s.newSnapshot()
	later := s.join(nil)
	s.trust(later)
	s.whole(later)

	s.pass(removeAction(s.nodeID(old)))
	s.poll("the waiting node to choose again", func() error {
		if !strings.Contains(joining.said.String(), newer) {
			return errRetry
		}
		return nil
	})
	s.nodes = []*running{later, joining}
	s.Node = s.primary().Node
	s.pass(trustAction(id))
	s.shows(joining, 1, "one")
}

// A giver that is cut off commits nothing, and its record of key holders may end before the new snapshot.
func TestChangedSnapshotIsCommittedBeforeTheKeysLeave(t *testing.T) {
	t.Parallel()
	s := startNodes(t, 1)
	primary := s.primary()
	a := newApplicant(t)
	s.apply(primary, a)
	s.commit(trustAction(identity.NodeIDOf(&a.key.PublicKey)))
	awaitKeys := func() error {
		if !strings.Contains(s.apply(primary, a).body, "network_info") {
			return errRetry
		}
		return nil
	}
	s.poll("the keys", awaitKeys)

	a.body["startup_seqno"] = seqnoOf(s.newSnapshot())
	a.body["synod_snapshot_changed"] = true
	got := s.apply(primary, a)
	if got.status != 200 || strings.Contains(got.body, "network_info") {
		t.Errorf("the first request with the new snapshot gets %d and %d bytes, want 200 without keys", got.status, len(got.body))
	}
	s.poll("the keys after the commit", awaitKeys)
}
