package azure

import (
	"synod/internal/managed/api"
	"synod/internal/managed/model"
)

// keepCurve adds an error to f if a request has given an existing network another curve. before is n's desired
// state without the request. A client may send back the curve that it has read, and that starts no operation.
// A PUT may choose again while there is no service, because it repeats a creation or replaces a failed restore.
func keepCurve(n *model.Network, before model.Desired, put bool, f *api.Faults) {
	sent := n.Desired.Curve
	n.Desired.Curve = before.Curve
	if sent == before.Curve || sent == n.Curve() {
		return
	}
	if put && !n.EverServed() {
		n.Desired.Curve = sent
		return
	}
	switch {
	case n.Curve() != "":
		f.Add(model.TargetCurve, "The network has the curve %s, and its curve cannot change. Omit the curve, or create another network.", n.Curve())
	case before.RestoreFrom != nil:
		f.Add(model.TargetCurve, "A restored network gets the curve of its backup. Omit the curve.")
	default:
		f.Add(model.TargetCurve, "The curve is chosen when a network is created. Omit the curve, or repeat the creation.")
	}
}
