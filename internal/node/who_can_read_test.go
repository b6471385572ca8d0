package node_test

import (
	"encoding/json"
	"math"
	"slices"
	"strings"
	"testing"

	"synod"
	"synod/client"
	"synod/constitutions"
	"synod/examples/logging/logapp"
	"synod/internal/consortium/readers"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/member/ask"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/secrets"
	"synod/internal/store/tables"
	"synod/internal/verify/governance"
	"synod/internal/verify/ledgercheck"
)

// wholeLedger is the reach of keys that open the newest entry.
const wholeLedger = synod.SeqNo(math.MaxUint64)

// realReach decrypts all shares that some keys can, and returns the last entry that their secrets open.
func realReach(t *testing.T, entries []*ledger.Entry, keys []shareKey) synod.SeqNo {
	t.Helper()
	var known []*secrets.Secret
	for _, e := range entries {
		for _, m := range testkit.Must(kv.DecodeDomain(e.PublicMaps, true)) {
			if m.Name != tables.Shares {
				continue
			}
			var row tables.RecoveryShares
			succeeds(t, json.Unmarshal(m.Writes[0].Value, &row))
			var shares []secrets.Share
			for _, encrypted := range row.EncryptedShares {
				for _, key := range keys {
					if plain, err := client.DecryptShare([]byte(key.private), encrypted); err == nil {
						shares = append(shares, testkit.Must(secrets.ParseShare(plain)))
					}
				}
			}
			if secret, _, err := secrets.OpenWrapped(shares, max(len(shares), 1), row.WrappedLatestLedgerSecret); err == nil {
				known = append(known, secret)
			}
		}
	}
	for i, e := range slices.Backward(entries) {
		for _, secret := range known {
			if _, err := secret.Open(secrets.IV(e.TxID, false), e.Tag, e.Cipher, e.Public); err != nil {
				continue
			}
			if i == len(entries)-1 {
				return wholeLedger
			}
			return e.TxID.SeqNo
		}
	}
	return 0
}

// claimedReach is what an answer says about the same keys.
func claimedReach(a *readers.Answer, keys []shareKey) (reach synod.SeqNo) {
	held := map[string]bool{}
	for _, key := range keys {
		held[readers.Fingerprint([]byte(key.public))] = true
	}
	for _, set := range a.Shares {
		missing := map[string]bool{}
		for _, p := range set.Parties {
			missing[p.Name] = !slices.ContainsFunc(a.Keys, func(k readers.Key) bool {
				return held[k.Fingerprint] && k.Member == p.Members[0] && k.From <= set.IssuedAt && (k.Until == 0 || k.Until >= set.IssuedAt)
			})
		}
		for _, group := range set.Groups {
			if slices.ContainsFunc(group, func(name string) bool { return missing[name] }) {
				continue
			}
			if set.When == readers.Now {
				return wholeLedger
			}
			reach = max(reach, set.OpensUpTo)
		}
	}
	return reach
}

// wantReadersText asks the node who can read, and requires some sentences.
func (s *service) wantReadersText(texts ...string) *readers.Answer {
	s.t.Helper()
	a := testkit.Must(ask.Record(s.t.Context(), s.dial(s.user))).Answer(readers.FromNode)
	for _, text := range texts {
		if !a.Complete || !strings.Contains(a.Text(), text) {
			s.t.Errorf("got\n%swant a complete answer with %q", a.Text(), text)
		}
	}
	return a
}

// wantReadersTrue compares the answers of the node and of its files with what each combination of keys opens.
func (s *service) wantReadersTrue(t *testing.T) {
	t.Helper()
	s.record(1, "private")
	live := s.wantReadersText()
	succeeds(t, s.stop())
	_, audit, err := governance.Directory(t.Context(), ledgercheck.Inspect, s.path("ledger"))
	succeeds(t, err)
	topics := []readers.Topic{readers.TopicShares, readers.TopicOperator, readers.TopicKeys}
	if got, want := audit.WhoCanRead.Text(topics...), live.Text(topics...); got != want {
		t.Errorf("the files say\n%sbut the node says\n%s", got, want)
	}
	entries := s.ledgerEntries(t)
	for chosen := 1; chosen < 1<<len(shareKeys()); chosen++ {
		var keys []shareKey
		for i, key := range shareKeys() {
			if chosen&(1<<i) != 0 {
				keys = append(keys, key)
			}
		}
		if claimed, opened := claimedReach(live, keys), realReach(t, entries, keys); claimed != opened {
			t.Errorf("the keys %03b open the ledger up to %d, but the answer says %d:\n%s", chosen, opened, claimed, live.Text())
		}
	}
}

func (s *service) ledgerEntries(t *testing.T) []*ledger.Entry {
	t.Helper()
	var entries []*ledger.Entry
	_, err := ledgercheck.Inspect(t.Context(), ledgercheck.Options{Visit: func(e ledgercheck.Entry) error {
		entries = append(entries, e.Entry)
		return nil
	}}, s.path("ledger"))
	succeeds(t, err)
	return entries
}

func TestWhoCanReadFollowsTheSharesOnHardware(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := newService(t)
	s.app = logapp.New()
	s.on(allowedGuest(t))
	s.write("member1_enc_pubk.pem", shareKeys()[0].public)
	s.write("constitution.js", rulesThatReset())
	s.launch(s.startCommand(), s.directories())
	s.governed()
	s.wantReadersText("once the service is open")
	s.open()
	s.wantReadersText("2 parties together", "the holder of one key", "never could")

	s.pass(client.Action{Name: "set_recovery_threshold", Args: object{"recovery_threshold": 2}})
	s.wantReadersText("One party alone can open the private data")
	s.pass(s.setAgain(1, shareKeys()[1].public))
	testkit.Must(s.member(1).ActivateUnchecked(t.Context()))
	s.wantReadersText("All data: any 2 of", "One party alone can open earlier data", "earlier key, from transaction 1 to")

	s.pass(client.Action{Name: "set_member", Args: object{
		"cert": s.members[2].CertPEM, "encryption_pub_key": shareKeys()[2].public,
		"recovery_role": "Owner", "member_data": object{"is_operator": true, tables.HiddenMark: true},
	}})
	s.wantReadersText("all members are active: the operator alone")
	testkit.Must(s.member(2).ActivateUnchecked(t.Context()))
	s.wantReadersText("The operator can read the private data.", "All data: the operator alone; or member")
	s.pass(client.Action{Name: "remove_member", Args: object{"member_id": s.member(2).ID()}})
	s.members = s.members[:2]
	s.wantReadersText("The operator can read the private data up to transaction", "it cannot read new data")

	s.allowSealing(true)
	s.wantReadersText("It is unknown whether it can read later data", "resume an earlier state")

	limited := testkit.Must(readers.ReadState(func(path string, out any) error {
		_, err := s.reuse(s.Node, s.user).Get(t.Context(), path, out)
		return err
	})).Record("the history is not read").Answer(readers.FromNode)
	if limited.Complete || !strings.Contains(limited.Summary(), "not read completely") || limited.Operator.Ever != readers.Unknown || limited.OneParty != readers.Unknown || len(limited.Keys) != 2 {
		t.Errorf("without the history, got\n%swant two keys, and an unknown past", limited.Text())
	}
	s.wantReadersTrue(t)
}

// Under the constitutions of CCF and of earlier releases, virtual nodes do not change the ledger secret with the threshold.
func TestWhoCanReadCountsEarlierSharesOfTheSameSecret(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := newService(t)
	s.app = logapp.New()
	s.write("constitution.js", strings.Replace(constitutions.Default(), "const rises = moved &&", "const rises = false &&", 1))
	s.launch(s.startCommand(), s.directories())
	s.open()
	threshold := func(n int) client.Action {
		return client.Action{Name: "set_recovery_threshold", Args: object{"recovery_threshold": n}}
	}
	s.pass(threshold(1))
	s.pass(threshold(3))
	s.wantReadersText("One party alone can open the private data", "trigger_ledger_rekey", "The operator can read the private data.", "Virtual nodes")
	s.record(2, "before the recovery")

	next := s.recover(false)
	next.reopen()
	next.wantReadersText("3 parties together", "One party alone can open earlier data")
	next.pass(threshold(2))
	next.pass(threshold(3))
	address := "https://" + next.Address("main")
	next.wantReadersTrue(t)
	if down := ask.Quick(t.Context(), address, next.ServiceCertificate()); down.Complete || down.Operator.Ever != readers.Unknown {
		t.Errorf("for a stopped node, got\n%swant unknown", down.Text())
	}
}
