package model

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"synod/internal/lab/promises"
	"synod/internal/lab/testkit"
)

// released is the directory of a release, without its version.
const released = "../../../e2e/managed/testdata/release-"

// releasedStore copies the store that a release wrote; what made it is in the
// README beside it.
func releasedStore(t *testing.T, version string) string {
	t.Helper()
	return copyStoreOf(t, filepath.Join(released+version, "data"))
}

func copyStoreOf(t *testing.T, from string) string {
	t.Helper()
	dir := t.TempDir()
	for _, name := range []string{"server.db", "server.db.key"} {
		text, err := os.ReadFile(filepath.Join(from, name))
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, name), text, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return filepath.Join(dir, "server.db")
}

// TestPromisedStoreOfEachReleaseOpens opens the store of each release, twice: its networks,
// operations, roles and audit log are there, and what was encrypted is readable.
func TestPromisedStoreOfEachReleaseOpens(t *testing.T) {
	promises.Stored(t)
	for _, version := range promises.Releases {
		t.Run(version, func(t *testing.T) { wantReleased(t, releasedStore(t, version)) })
	}
}

func wantReleased(t *testing.T, name string) {
	t.Helper()
	for range 2 {
		s, err := OpenStore(t.Context(), name, time.Now)
		if err != nil {
			t.Fatal(err)
		}
		n, err := s.NetworkNamed(t.Context(), "bank")
		if err != nil {
			t.Fatal(err)
		}
		if n.ID.Group != "default" || n.Tags["dept"] != "finance" || n.Desired.NodeCount != 1 || len(n.Desired.Members) != 1 || n.Desired.AppSourceURI != AppSample ||
			n.Status.ProvisioningState != StateSucceeded || !strings.Contains(n.Status.ServiceCertificate, "BEGIN CERTIFICATE") || n.Status.LastBackup == nil {
			t.Errorf("the network: %+v", n)
		}
		kinds := map[string]int{}
		operations, err := s.Operations(t.Context(), n.ID, 10)
		if err != nil {
			t.Fatal(err)
		}
		for _, op := range operations {
			kinds[op.Kind+" "+op.Status]++
			if len(op.Steps) == 0 {
				t.Errorf("the operation %s has no steps", op.Kind)
			}
		}
		if len(operations) != 2 || kinds["create Succeeded"] != 1 || kinds["backup Succeeded"] != 1 {
			t.Errorf("operations: %v", kinds)
		}
		roles, err := s.RoleAssignments(t.Context(), "cert:auditor")
		if err != nil || len(roles) != 1 || roles[0].Role != "reader" || roles[0].Scope != "/" {
			t.Errorf("roles: %+v, %v", roles, err)
		}
		if last, err := s.CheckAudit(t.Context(), nil); err != nil || last < 2 {
			t.Errorf("the audit log has %d entries: %v", last, err)
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

// TestPromisedPeopleAndIncidents reads the tables that came with 0.2.0, at the time of their writing.
func TestPromisedPeopleAndIncidents(t *testing.T) {
	promises.Stored(t)
	for _, version := range promises.Since("0.2.0") {
		read := func(name string) string {
			text, err := fs.ReadFile(os.DirFS(released+version), name)
			if err != nil {
				t.Fatal(err)
			}
			return strings.TrimSpace(string(text))
		}
		then, err := time.Parse(time.RFC3339, read("time.txt"))
		if err != nil {
			t.Fatal(err)
		}
		s, err := OpenStore(t.Context(), releasedStore(t, version), func() time.Time { return then })
		if err != nil {
			t.Fatal(err)
		}
		n, err := s.NetworkNamed(t.Context(), "bank")
		if err != nil {
			t.Fatal(err)
		}
		if got, err := s.Incidents(t.Context(), n.ID); err != nil || len(got) != 1 || len(got[0].Nodes) != 1 || len(got[0].Steps) == 0 || got[0].WritesResumedAt.IsZero() {
			t.Errorf("%s: got %+v, %v, want an incident with a lost node and its repair", version, got, err)
		}
		token, err := s.TokenWith(t.Context(), sha256.Sum256([]byte(read("access_token.txt"))))
		if err != nil || token.Name != "backups" || token.Role != "operator" || token.Scope != "/" || !token.ExpiresAt.After(then) {
			t.Errorf("%s: got %+v, %v, want the valid token backups of an operator", version, token, err)
		}
		_, secret, _ := strings.Cut(read("invitation.txt"), "#")
		invited, err := s.InvitationWith(t.Context(), sha256.Sum256([]byte(secret)))
		if err != nil || invited.Name != "Contoso" || invited.Role != "member" || !invited.Recovery || invited.State != InvitationOpen {
			t.Errorf("%s: got %+v, %v, want the open invitation of the recovery member Contoso", version, invited, err)
		}
		if got, err := s.Sessions(t.Context(), ""); err != nil || len(got) != 1 || got[0].Principal != "token" {
			t.Errorf("%s: got %+v, %v, want one session of the static token", version, got, err)
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

// TestPromisedOperationsRunBesideEachOther opens a store of version 7 or later, in which a network has two running
// operations. The backup ends, and the upgrade still waits for the members.
func TestPromisedOperationsRunBesideEachOther(t *testing.T) {
	promises.Stored(t)
	for _, version := range promises.Since("0.5.0") {
		t.Run(version, func(t *testing.T) {
			s := testkit.Must(OpenStore(t.Context(), copyStoreOf(t, released+version+"/beside"), time.Now))
			defer func() { testkit.NoError(t, s.Close()) }()
			bank := testkit.Must(s.NetworkNamed(t.Context(), "bank"))
			running := testkit.Must(s.RunningOperationsOf(t.Context(), bank.ID))
			if len(running) != 2 {
				t.Fatalf("got %+v, want two running operations", running)
			}
			byKind := map[string]Operation{running[0].Kind: running[0], running[1].Kind: running[1]}
			backup := byKind[KindBackup]
			if !backup.RunsBeside(byKind[KindUpgrade]) {
				t.Fatalf("got %+v, want a backup beside an upgrade that waits", running)
			}

			backup.Status = OperationSucceeded
			testkit.NoError(t, s.UpdateOperation(t.Context(), backup))
			running = testkit.Must(s.RunningOperationsOf(t.Context(), bank.ID))
			if len(running) != 1 {
				t.Fatalf("got %+v, want only the upgrade", running)
			}
			var input UpgradeInput
			testkit.NoError(t, json.Unmarshal(running[0].Input, &input))
			if input.Release != "next" {
				t.Errorf("got an upgrade to %q, want next", input.Release)
			}
		})
	}
}

// TestPromisedMigrationsStayUnchanged: a store remembers how many migrations it has seen, so that
// a released one stays as it is and in its place.
func TestPromisedMigrationsStayUnchanged(t *testing.T) {
	sums := map[string]string{ // SHA-256
		"001_initial.sql":        "b625048c289c64f3bc406fd00a1df506bbbd59569640ed8a0f1516e090e4397c",
		"002_ended_sessions.sql": "0deefbcf3f9ef9689b525044479cc88e4b6ecaf4b9e313c4296dc8ae106f3d08",
		"003_incidents.sql":      "1a164d13e3f0d44765060b4dfe7c1ad16f6c0ed91a7c8383c7e0da20c75dd97a",
		"004_people.sql":         "d7dd1d3d2eb0198e11b3a0b81aef817fb6e90b272d23cb20aaf14a0ab88094df",
		"005_access_tokens.sql":  "d77224799d54d38feda28d35db4355662593eb90c15c949ee3724ab66301b8f0",
		"006_documents.sql":      "9d46538532cca0f8f906c620db2740c90e808136a50d3e5ec81684143a7f49e9",
		"007_backup_beside.sql":  "5f7f13e5b62b0a1ce9ea66e812d0f30b75fc79b6537eb21d079c305859a9edb7",
	}
	names, err := fs.Glob(migrations, "migrations/*.sql")
	if err != nil || len(names) < len(sums) {
		t.Fatalf("got %+v, %v, want at least %d migrations", names, err, len(sums))
	}
	slices.Sort(names)
	for i, name := range names {
		base := filepath.Base(name)
		if !strings.HasPrefix(base, fmt.Sprintf("%03d_", i+1)) {
			t.Errorf("%s is migration %d: number each one once, without gaps", base, i+1)
		}
		text, err := migrations.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		want, ok := sums[base]
		if !ok && i < len(sums) {
			t.Errorf("%s stands before a released migration: give it a later number", base)
		}
		if got := fmt.Sprintf("%x", sha256.Sum256(text)); ok && got != want {
			t.Errorf("%s was released, and stores that have seen it do not run it again: undo the change and write a new migration", base)
		}
	}
}

// TestPromisedContentKeepsItsProperties keeps the properties of what the store holds as JSON: a row
// need not have all of them.
func TestPromisedContentKeepsItsProperties(t *testing.T) {
	offered := map[string]string{}
	for name, content := range map[string]any{
		"desired": Desired{}, "status": Status{}, "step": OperationStep{}, "result": MessageResult{}, "error": Error{}, "identity": NetworkID{},
		"input of backup": BackupInput{}, "input of restore": RestoreInput{}, "input of upgrade": UpgradeInput{}, "input of replace": ReplaceInput{},
		"input of update": UpdateInput{}, "incident": Incident{}, "session": Session{}, "invitation": Invitation{}, "access token": AccessToken{},
	} {
		promises.AddType(offered, name+" ", reflect.TypeOf(content))
	}
	delete(offered, "status .conditions[].severity") // is not stored
	promises.Keep(t, "testdata/promised-store.txt", offered)
}
