package auth_test

import (
	"testing"

	"synod/app"
	"synod/internal/crypto/cose"
	"synod/internal/store/tables"
)

func TestALaterCertificateHasTheFirstID(t *testing.T) {
	first, later := valid(t), valid(t)
	tx := newTx(t, map[string]map[string]string{
		tables.UserCerts: {first.ID(): later.pem()},
		tables.Users:     {first.ID(): `{"user_data":7}`},
		tables.UserIDs:   {first.ID(): first.ID(), later.ID(): first.ID()},
	})
	for who, isUser := range map[*person]bool{first: false, later: true} {
		for _, request := range []*app.Request{{ClientCert: who.der}, signed(t, who, who.ID(), cose.GovHeader{}, "hello")} {
			caller, err, _ := try(t, tx, request, app.UserCert, app.UserCOSE)
			if (err == nil) != isUser || (isUser && (caller.ID != first.ID() || string(caller.Data) != "7")) {
				t.Errorf("the present certificate: %t; got the caller %+v and %v", isUser, caller, err)
			}
		}
	}
}
