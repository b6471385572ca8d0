package driver

import (
	"fmt"

	"synod"
)

// Ends compares the ledger of a stopped node with the one that a recovery has continued. A driver keeps it with the disk.
type Ends struct {
	// Disk is the last signature that Furthest could read.
	Disk synod.TxID `json:"disk,omitzero"`
	// Recovered is the last entry that the recovery has taken over. Only a kept disk has it.
	Recovered synod.TxID `json:"recovered,omitzero"`
}

// After returns the ends after a recovery that has taken over the entries up to last. If they have changed, the disk has
// to be kept. kept says that it is kept already. A longer ledger of an earlier view has only entries that an
// election has dropped.
func (e Ends) After(last synod.TxID, kept bool) Ends {
	if e.Recovered.SeqNo == 0 && (kept || e.Disk.Compare(last) > 0) {
		e.Recovered = last
	}
	return e
}

// Describe returns a sentence about the disk with a name, followed by a space, or "" if nothing is known.
func (e Ends) Describe(name string) string {
	switch {
	case e.Recovered.SeqNo == 0:
		return ""
	case e.Disk.SeqNo == 0:
		return fmt.Sprintf("The service continues from %s, and the end of %s is unknown. ", e.Recovered, name)
	}
	return fmt.Sprintf("The service continues from %s, and %s has signed transactions up to %s. ", e.Recovered, name, e.Disk)
}

// KeepLater adds to the result of backup.FurthestTip, if an earlier recovery has continued without the chosen disk.
// Later nodes may have the commits of that recovery's service, under lower IDs. Mere copies of the disk are not kept.
func KeepLater(tips []synod.TxID, best int, keep []bool) {
	for i := best + 1; i < len(tips); i++ {
		keep[i] = keep[i] || (tips[i].SeqNo > 0 && tips[i] != tips[best])
	}
}
