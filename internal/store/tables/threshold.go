package tables

import (
	"encoding/json"
	"errors"
	"strconv"
)

// ThresholdMax is the highest recovery threshold that a constitution accepts.
const ThresholdMax = 254

// FittingThreshold returns the recovery threshold that fits a number of recovery participants: their majority.
func FittingThreshold(participants int) int { return min(participants/2+1, ThresholdMax) }

// CountNewHolders takes the active members out of NewShareHolders. If there were any, it raises the recovery
// threshold to a majority of the active participants, and reports whether that has changed it.
//
// A constitution cannot do this in an admission, because a threshold must not count on a member who may never
// activate. Constitutions of CCF and of earlier releases write no such rows, so their threshold stays.
//
// A participant who is not active cannot be counted yet, so it gets a row. Otherwise a new holder who activates
// before a member that was set again would leave the threshold too low for good.
func CountNewHolders(tx Writer) (raised bool, err error) {
	var joined, awaited [][]byte
	participants := 0
	err = EachJSON(tx, Members, func(id string, m MemberInfo) bool {
		key := []byte(id)
		if !tx.Has(MemberEncryptionKeys, key) {
			return true
		}
		isParticipant := m.RecoveryRole == "" || m.RecoveryRole == RecoveryParticipant
		if m.Status != MemberActive {
			if isParticipant && !tx.Has(NewShareHolders, key) {
				awaited = append(awaited, key)
			}
			return true
		}
		if isParticipant {
			participants++
		}
		if tx.Has(NewShareHolders, key) {
			joined = append(joined, key)
		}
		return true
	})
	if len(joined) == 0 {
		return false, nil //nolint:nilerr // a member's row that cannot be read matters only to a rise
	}
	if err != nil {
		return false, err
	}
	admission, _ := tx.Get(NewShareHolders, joined[0])
	for _, key := range awaited {
		tx.Put(NewShareHolders, key, admission)
	}
	for _, key := range joined {
		tx.Delete(NewShareHolders, key)
	}
	return raiseThreshold(tx, FittingThreshold(participants))
}

// raiseThreshold keeps the fields that ServiceConfig lacks, as a service of CCF has them.
func raiseThreshold(tx Writer, least int) (bool, error) {
	config, found, err := GetJSON[ServiceConfig](tx, ServiceConfiguration, UnitKey())
	if err != nil || config.RecoveryThreshold >= uint64(least) { //nolint:gosec // at least 1
		return false, err
	}
	fields, _, err := GetJSON[map[string]json.RawMessage](tx, ServiceConfiguration, UnitKey())
	if err != nil || !found || fields == nil {
		return false, errors.Join(err, errors.New("the service has no configuration"))
	}
	fields["recovery_threshold"] = json.RawMessage(strconv.Itoa(least))
	return true, PutJSON(tx, ServiceConfiguration, UnitKey(), fields)
}
