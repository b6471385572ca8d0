package azure

import (
	"strings"
	"testing"

	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/preparedkeys"
)

func TestTheOperatorGetsTheOnlyShareOnlyByChoice(t *testing.T) {
	const refusal = "the operator would hold the only recovery share"
	_, public, err := preparedkeys.Of(t).NextPEM()
	testkit.NoError(t, err)
	withKey := strings.Replace(createBody(), `"encryptionkey":null`, `"encryptionkey":`+jsonText(public), 1)
	s := newService(t)
	s.makeGroup(t)

	for _, body := range []string{createBody(), createBody(`,"allowOperatorShare":false`), ledgerBody(`"kind":"ledger",` + certUsers(testMember.CertPEM, "Administrator"))} {
		s.want(t, 400, "PUT", base+"/new"+ownQuery, body).says(t, refusal)
	}
	s.want(t, 404, "GET", base+"/new"+ownQuery, "")
	s.want(t, 201, "PUT", base+"/chosen"+ownQuery, createBody(`,"allowOperatorShare":true`))
	s.want(t, 201, "PUT", base+"/stored"+azure, createBody())

	// Until a service exists, a request can still replace its founders.
	s.want(t, 201, "PUT", base+"/keyed"+ownQuery, withKey)
	s.want(t, 400, "PUT", base+"/keyed"+ownQuery, createBody()).says(t, refusal)
	s.want(t, 400, "PATCH", base+"/keyed"+ownQuery, createBody()).says(t, refusal)
	s.want(t, 200, "PATCH", base+"/stored"+ownQuery, `{"tags":{"a":"b"}}`)

	// An existing service needs no choice.
	s.finish(t)
	s.want(t, 201, "PUT", base+"/stored"+ownQuery, createBody(`,"nodeCount":5`))
}
