package note

import (
	"bytes"
	"encoding/json"
	"testing"
	"time"

	"synod/internal/crypto/cose"
	"synod/internal/crypto/cose/cosetest"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
)

// FuzzAlteredNote alters a statement that a member's CI key has signed, or the message that names this key.
func FuzzAlteredNote(f *testing.F) {
	member := testkit.Must(identity.NewMember("member", identity.Secp256r1, time.Now()))
	ci := testkit.Must(identity.NewMember("ci", identity.Secp256r1, time.Now()))
	sign := func(by *identity.Participant, msgType, proposal string, payload []byte) []byte {
		header := cose.GovHeader{MsgType: msgType, CreatedAt: 1, Service: "service", ProposalID: proposal}
		return testkit.Must(cosetest.SignGov(by.Key, string(identity.MemberIDOf(by.CertDER)), header, payload))
	}
	honest := [2][]byte{
		sign(ci, TypeStatement, "proposal", []byte(`{"version":1}`)),
		sign(member, TypeCIKey, "", testkit.Must(json.Marshal(CIKey{Version: Version, Certificate: ci.CertDER}))),
	}
	for which := range uint8(2) {
		f.Add(which, uint16(0), uint8(0), []byte{})
		f.Add(which, uint16(200), uint8(1), []byte("2"))
	}
	f.Fuzz(func(t *testing.T, which uint8, at uint16, cut uint8, insert []byte) {
		i, messages := which%2, honest
		messages[i] = testkit.Splice(honest[i], at, cut, insert)
		m, err := Parse(messages[0])
		if err == nil {
			err = m.Verify("service", "proposal", Member{ID: identity.MemberIDOf(member.CertDER), Certificate: member.CertPEM, CIKey: messages[1]})
		}
		if err != nil {
			if bytes.Equal(messages[i], honest[i]) {
				t.Fatal(err)
			}
			return
		}
		got, want := testkit.Must(Parse(messages[i])), testkit.Must(Parse(honest[i]))
		if got.GovHeader != want.GovHeader || !bytes.Equal(got.Payload, want.Payload) {
			t.Errorf("a message verifies that nobody has signed: %q", messages[i])
		}
	})
}
