package azure

import (
	"reflect"

	"synod/internal/managed/api"
	"synod/internal/managed/model"
)

// checkShares adds an error to f if a request would found a service whose only recovery share is the operator's,
// and does not choose that. before has the network's members without the request. Azure's versions have no
// property for the choice, and most of their clients send no encryption key.
func checkShares(c *call, n model.Network, before []model.Member, in api.RequestProperties, put bool, f *api.Faults) {
	founds := !n.EverServed() && (put || !reflect.DeepEqual(before, n.Desired.Members))
	isChosen := in.AllowOperatorShare || !c.isOwnVersion()
	if !founds || isChosen || n.Desired.MembersHoldShares() || len(*f) > 0 { // an invalid key has its own error
		return
	}
	f.Add("properties.memberIdentityCertificates", "No member has an encryption key, so the operator would hold the only recovery share, and could read all data. "+
		"Add each member's encryptionkey. If you want the operator to hold the share, set allowOperatorShare to true.")
}
