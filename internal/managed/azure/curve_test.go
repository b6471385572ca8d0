package azure

import (
	"testing"
	"time"

	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/managed/model"
)

// serveOn gives the network bank a service whose key is on a curve.
func (s *service) serveOn(t *testing.T, curve identity.Curve) {
	t.Helper()
	n := testkit.Must(s.Store.Networks(t.Context(), model.Filter{}))[0]
	n.Status.ServiceCertificate = testkit.Must(identity.NewUser("service", curve, time.Now())).CertPEM
	testkit.NoError(t, s.Store.PutStatus(t.Context(), n.ID, n.Status))
}

func TestCurveIsChosenAtCreationAndNeverChanges(t *testing.T) {
	for name, c := range map[string]struct {
		sent, has, other string
		key              identity.Curve
	}{
		"default":          {"", model.CurveP256, model.CurveP384, identity.Secp256r1},
		"default of 0.6.0": {"", model.CurveP384, model.CurveP256, identity.Secp384r1},
		"chosen":           {`,"curve":"Secp384R1"`, model.CurveP384, model.CurveP256, identity.Secp384r1},
	} {
		t.Run(name, func(t *testing.T) {
			s := newService(t)
			s.makeGroup(t)
			s.want(t, 400, "PUT", bankPath+ownQuery, createBody(`,"curve":"P-256"`)).says(t, "Use secp384r1 or secp256r1")
			s.want(t, 201, "PUT", bankPath+ownQuery, ownBody(c.sent))
			s.finish(t)
			s.serveOn(t, c.key)
			s.want(t, 400, "PATCH", bankPath+ownQuery, `{"properties":{"curve":"`+c.other+`"}}`).says(t, "has the curve "+c.has+", and its curve cannot change")
			// 200, and not 202: no operation starts.
			s.want(t, 200, "PATCH", bankPath+ownQuery, `{"properties":{"curve":"`+c.has+`"}}`).says(t, `"curve":"`+c.has+`"`)
		})
	}
}

func TestServiceKeyTellsTheCurveAfterAnEarlierServerHasDroppedIt(t *testing.T) {
	b := newRestoreBench(t)
	b.serveOn(t, identity.Secp256r1)
	b.want(t, 200, "PATCH", bankPath+ownQuery, `{"properties":{"curve":"secp256r1"}}`).says(t, `"curve":"secp256r1"`)
	b.want(t, 400, "PATCH", bankPath+ownQuery, `{"properties":{"curve":"secp384r1"}}`).says(t, "cannot change")
}

func TestRestoredNetworkLeavesTheCurveToItsBackup(t *testing.T) {
	b := newRestoreBench(t)
	b.want(t, 202, "POST", twinPath+"/restore"+ownQuery, `{"fileShareName":"bank-1"}`)
	got := b.named("twin").Curve()
	if got != "" {
		t.Errorf("got %q before the backup is read, want no curve", got)
	}
	b.want(t, 400, "PATCH", twinPath+ownQuery, `{"properties":{"curve":"secp256r1"}}`).says(t, "curve of its backup")
}

func TestCreationAfterAFailureChoosesTheCurveAgain(t *testing.T) {
	for name, first := range map[string]struct {
		status             int
		method, path, body string
	}{
		"restore":  {202, "POST", bankPath + "/restore" + azure, `{"fileShareName":"a","uri":"store:default","restoreRegion":"southcentralus"}`},
		"creation": {201, "PUT", bankPath + ownQuery, ownBody("")},
	} {
		t.Run(name, func(t *testing.T) {
			s := newService(t)
			s.makeGroup(t)
			s.want(t, first.status, first.method, first.path, first.body)
			chosen := ownBody(`,"curve":"secp256r1"`)
			s.want(t, 409, "PUT", bankPath+ownQuery, chosen).says(t, model.CodeOperationNotAllowed)
			finish(t.Context(), t, s.Store, &model.Error{Code: "NodeFailed", Message: "The first node has ended."})
			s.want(t, 201, "PUT", bankPath+ownQuery, chosen).says(t, `"curve":"secp256r1"`)
			s.finish(t)
			s.serveOn(t, identity.Secp256r1)
			s.want(t, 400, "PUT", bankPath+ownQuery, createBody(`,"curve":"secp384r1"`)).says(t, "cannot change")
		})
	}
}
