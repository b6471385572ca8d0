package ledgerapp

import (
	"encoding/binary"
	"slices"
	"strconv"

	"synod"
	"synod/app"
	"synod/internal/base/holders"
	"synod/internal/ledgerapp/wire"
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

// hasEnded reports whether a key has ended since the user id got its roles.
func hasEnded(tx app.Tx, id, key string) bool {
	ended := holders.EndedAt(tx, key)
	return ended > 0 && ended >= givenAt(tx, id)
}

// statedKey returns the key in a request's wire.KeyHeader, or "".
func statedKey(c *app.Context) (string, error) {
	key := c.Request.Header.Get(wire.KeyHeader)
	if key != "" && !wire.IsKeyID(key) {
		return "", synod.Errorf(400, synod.CodeInvalidHeaderValue,
			"%s is %.80q. Give the SHA-256 of the certificate's public key in DER, as 64 lower-case hex digits.", wire.KeyHeader, key)
	}
	return key, nil
}

// endKey removes the user u, and all other certificates of a key. It deletes the rows of those that the ledger
// knows to have the key. Any others stay in the list of users, and hasEnded refuses them.
func endKey(c *app.Context, u user, key string) error {
	tx := c.Tx()
	ids := usersWithKey(c, key)
	if len(u.Roles) > 0 {
		ids = union(ids, u.id)
	}
	err := keepAdministrator(c, ids, key)
	if err != nil {
		return err
	}
	for _, id := range ids {
		err = assign(tx, id, nil)
		if err != nil {
			return err
		}
	}
	tx.Put(holders.EndedByAdministrators, []byte(key), holders.NextEnding(tx, key, 0))
	c.SetHeader(wire.RemovedHeader, strconv.Itoa(len(ids)))
	return nil
}

// usersWithKey causes no conflict: the ending also covers a user that another request adds meanwhile.
func usersWithKey(c *app.Context, key string) (ids []string) {
	c.WithoutConflicts(func() {
		c.Tx().ForEach(validityMap, func(id, value []byte) bool {
			if decodeValidity(value).key == key {
				ids = append(ids, string(id))
			}
			return true
		})
	})
	return ids
}

// keepAdministrator refuses a change after which no administrator is sure to be let in. leaving has the users who
// lose that role, and key is the key that ends, or "". The caller is an administrator, so only its own change can do that.
func keepAdministrator(c *app.Context, leaving []string, key string) error {
	if !slices.Contains(leaving, c.Caller.ID) && (key == "" || key != c.Caller.KeyID) {
		return nil
	}
	tx := c.Tx()
	lastEnding := lastEndingOf(tx)
	isLetIn := func(id string) bool {
		known := validityOf(c, id).key
		switch {
		case !wire.IsFingerprint(id):
			return true
		case known == "": // it may be a certificate of any ended key
			return key == "" && givenAt(tx, id) > lastEnding
		}
		return known != key && !hasEnded(tx, id, known)
	}
	found, mayHaveEnded := false, false
	err := eachUser(tx, func(other user) bool {
		other.Roles = holders.Usable(tx, other.id, other.Roles)
		if other.administers() && other.id != c.Caller.ID && !slices.Contains(leaving, other.id) {
			found = isLetIn(other.id)
			mayHaveEnded = true
		}
		return !found
	})
	switch {
	case err != nil || found:
		return err
	case mayHaveEnded:
		return synod.Errorf(409, wire.CodeConflict, "%s may be the last administrator: the others can be certificates of a removed key. "+
			"Let another administrator make this change, or add one first.", c.Caller.ID)
	}
	return synod.Errorf(409, wire.CodeConflict, "%s is the last administrator. Add another one first.", c.Caller.ID)
}

func lastEndingOf(tx app.Tx) (last synod.SeqNo) {
	for _, table := range holders.EndedTables {
		tx.ForEach(table, func(key, _ []byte) bool {
			last = max(last, holders.EndedAt(tx, string(key)))
			return true
		})
	}
	return last
}
