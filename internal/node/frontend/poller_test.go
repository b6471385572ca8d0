package frontend

import (
	"bytes"
	"encoding/json"
	"log/slog"
	"testing"
	"time"

	"synod"
	"synod/app"
	"synod/internal/consensus/apply"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/node/httpd"
	"synod/internal/store/tables"
)

// TestOnlyOperatorPollsAreLeftOutOfLogAndCounts: only the reads of an operator's poller stay out of the log and the counts.
func TestOnlyOperatorPollsAreLeftOutOfLogAndCounts(t *testing.T) {
	n := newService(t, 1, nil).nodes["n1"]
	var log bytes.Buffer
	n.cfg.Logger = slog.New(slog.NewTextHandler(&log, nil))
	der := func(pem string) []byte {
		cert, err := identity.ParseCertPEM([]byte(pem))
		testkit.NoError(t, err)
		return cert.Raw
	}
	setMember := func(m *identity.Participant, data string) synod.MemberID {
		id, tx := identity.MemberIDOf(der(m.CertPEM)), n.store.Begin()
		defer tx.Release()
		tx.Put(tables.MemberCerts, []byte(id), []byte(m.CertPEM))
		testkit.NoError(t, tables.PutJSON(tx, tables.Members, []byte(id), tables.MemberInfo{Status: tables.MemberActive, MemberData: json.RawMessage(data)}))
		_, err := n.Submit(apply.Prepare(tx, [32]byte{}))
		testkit.NoError(t, err)
		return id
	}
	poller := func(named synod.MemberID, signer *identity.Participant) []byte {
		key, err := identity.ParseKeyPEM([]byte(signer.KeyPEM))
		testkit.NoError(t, err)
		cert, _, err := identity.NewPoller(named, key, time.Now())
		testkit.NoError(t, err)
		return der(cert)
	}
	shows := func(cert []byte, method, path string) bool {
		log.Reset()
		before := n.Counts()
		n.Serve(t.Context(), &httpd.Session{Interface: "main", ClientCert: cert}, &app.Request{Method: method, Path: path})
		return log.Len() > 0 || n.Counts() != before
	}
	operator, err := identity.NewMember("operator", identity.Secp384r1, time.Now())
	testkit.NoError(t, err)
	voter, err := identity.NewMember("voter", identity.Secp384r1, time.Now())
	testkit.NoError(t, err)
	operatorID, voterID := setMember(operator, `{"is_operator":true}`), setMember(voter, `{}`)
	own := poller(operatorID, operator)
	for _, path := range []string{"/gov/get", "/gov/none", "/app/commit", "/app/tx"} {
		if shows(own, "GET", path) {
			t.Errorf("the poll of %s shows", path)
		}
		for name, cert := range map[string][]byte{
			"nobody": nil, "the operator itself": der(operator.CertPEM), "a voter's poller": poller(voterID, voter),
			"a forged poller": poller(operatorID, voter), "an outsider's poller": poller("none", voter), "a part of a certificate": own[:len(own)-1],
		} {
			if !shows(cert, "GET", path) {
				t.Errorf("%s has hidden a request for %s", name, path)
			}
		}
	}
	if !shows(own, "POST", "/gov/get") || !shows(own, "GET", "/app/get") {
		t.Error("a poller has hidden a write, or a call of the application")
	}
	if setMember(operator, `{}`); !shows(own, "GET", "/gov/get") {
		t.Error("the poller of a former operator is hidden")
	}
}
