package ledgercheck

import "synod"

// coseHistory decides whether a signature transaction without the service's COSE signature can end a ledger.
//
// Only the COSE signature covers the transaction's ID, and a forger can remove it from the last signature. But CCF
// before 6.0 wrote none, and some of CCF's ledgers alternate. So a signature may lack it only if that agrees with the
// entries that it covers.
type coseHistory struct {
	inPrevious bool       // the previous signature has one
	lackedIn   synod.View // the view of the latest signature without one
}

// mayLack is for a signature in view that follows an entry in previous.
func (h *coseHistory) mayLack(view, previous synod.View) bool {
	return view == previous && (!h.inPrevious || h.lackedIn == view)
}

func (h *coseHistory) record(view synod.View, hasCOSE bool) {
	h.inPrevious = hasCOSE
	if !hasCOSE {
		h.lackedIn = view
	}
}
