package ledgerapp

import (
	"crypto/x509"
	"encoding/binary"

	"synod"
	"synod/app"
	"synod/internal/base/holders"
	"synod/internal/base/sha256hex"
)

// givenMap has when a user got its roles, if the deletion of a custom role has written the user's row since.
// A user whose key has ended is let in again by a later row, and such a deletion must not count as one.
const givenMap = "private:synod.roles_given"

// givenAt returns the transaction in which a user has got its roles.
func givenAt(tx app.Tx, id string) synod.SeqNo {
	_, written := holders.LaterRow(tx, []byte(id))
	noted, _ := tx.VersionOfPreviousWrite(givenMap, []byte(id))
	row, _ := tx.Get(givenMap, []byte(id))
	if noted < written || len(row) != 8 {
		return written
	}
	return synod.SeqNo(binary.BigEndian.Uint64(row))
}

// keepGivenAt comes before a write of a user's row that gives it nothing.
func keepGivenAt(tx app.Tx, id string) {
	tx.Put(givenMap, []byte(id), binary.BigEndian.AppendUint64(nil, uint64(givenAt(tx, id))))
}

// hasEnded reports whether members have removed a certificate's key since the user id got its roles.
func hasEnded(tx app.Tx, id string, der []byte) bool {
	if !holders.AnyEnded(tx) {
		return false
	}
	cert, err := x509.ParseCertificate(der)
	return err != nil || holders.EndedSince(tx, sha256hex.Sum(cert.RawSubjectPublicKeyInfo), givenAt(tx, id))
}
