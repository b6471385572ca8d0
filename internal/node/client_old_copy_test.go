package node_test

import (
	"testing"
	"time"

	"synod/client"
	"synod/constitutions"
	"synod/examples/logging/logapp"
	"synod/internal/base/sha256hex"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/preparedkeys"
	"synod/internal/lab/testkit/tier"
	"synod/internal/trust"
)

// takenFromHost returns a service whose only share was once the host's, and the host's copy from that time.
func takenFromHost(t *testing.T, rules string) (s, copied *service) {
	t.Helper()
	s = newService(t)
	hostKey, hostPublic, err := preparedkeys.Of(t).NextPEM()
	testkit.NoError(t, err)
	host, err := identity.NewMember("operator", identity.Secp256r1, time.Now())
	testkit.NoError(t, err)
	s.write("host_cert.pem", host.CertPEM)
	s.write("host_enc_pubk.pem", hostPublic)
	first := []object{{"certificate_file": s.path("host_cert.pem"), "encryption_public_key_file": s.path("host_enc_pubk.pem")}}
	members := s.members
	s.members = []*identity.Participant{host}
	handOver := []client.Action{{Name: "remove_member", Args: object{"member_id": sha256hex.Sum(host.CertDER)}}}
	if rules == "managed" { // a network whose first member has brought no encryption key
		s.write("constitution.js", constitutions.Managed())
		s.write("operator.json", `{"is_operator":true}`)
		first[0]["data_json_file"] = s.path("operator.json")
		first = append(first, object{"certificate_file": s.path("member0_cert.pem")})
		s.members = append(s.members, members[0])
		handOver = []client.Action{{Name: "set_member", Args: object{"cert": host.CertPEM, "member_data": object{"is_operator": true}}}}
	}
	command := s.startCommand()
	set(command, first, "start", "members")
	s.app = logapp.New()
	s.on(allowedGuest(t))
	s.launch(command, s.directories())
	s.open()
	s.allCommitted()
	copied = &service{t: t, app: logapp.New(), dir: t.TempDir(), members: s.members[:1], shares: []string{hostKey}, user: s.user}
	testkit.NoError(t, s.copyRunning(copied.dir, "ledger"))

	var add []client.Action
	for i, m := range members {
		add = append(add, client.Action{Name: "set_member", Args: object{"cert": m.CertPEM, "encryption_pub_key": shareKeys()[i].public}})
	}
	s.pass(add...)
	s.members = members
	for i := range members {
		_, err := s.member(i).ActivateUnchecked(t.Context())
		testkit.NoError(t, err)
	}
	s.pass(append(handOver, client.Action{Name: "set_recovery_threshold", Args: object{"recovery_threshold": 2}})...)
	return s, copied
}

// The host recovers its old copy alone, on allowed code, while the true service runs on.
func TestNewClientRefusesTheHostsOldCopy(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	for _, rules := range []string{"default", "managed"} {
		t.Run(rules, func(t *testing.T) {
			t.Parallel()
			s, copied := takenFromHost(t, rules)
			policy, _ := s.firstClient()
			file, pin := s.clientTrustFile(policy), s.ServiceCertificate()
			s.wantTrusted(file, nil)

			copied.write("previous.pem", pin)
			copied.on(allowedGuest(t))
			copied.recoverHere()
			copied.reopen()
			copied.wantTrusted(withoutServiceKeys(policy), nil) // nothing but the key is wrong

			for name, c := range map[string]struct {
				in   trust.Input
				want string
			}{
				"pin":                {trust.Input{Pinned: pin}, trust.ReasonChanged},
				"service keys":       {trust.Input{Policy: policy}, trust.ReasonChanged},
				"pin and policy":     {trust.Input{Pinned: pin, Policy: policy}, trust.ReasonChanged},
				"pin and code":       {trust.Input{Pinned: pin, Policy: withoutServiceKeys(policy)}, trust.ReasonChanged},
				"pin and trust file": {trust.Input{Pinned: pin, Policy: file}, trust.ReasonChanged},
				"trust file":         {trust.Input{Policy: file}, trust.ReasonNoSuccession},
			} {
				out := copied.clientVerdictOf(c.in, false)
				if out.Error == nil || out.Error.Reason != c.want {
					t.Errorf("%s: got %+v, want %s", name, out, c.want)
				}
			}
		})
	}
}
