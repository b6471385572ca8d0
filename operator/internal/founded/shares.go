package founded

import (
	"errors"

	"synod/operator/api/v1alpha1"
)

// CheckShares returns an error if a new service's only recovery share would be the operator's, and the
// resource does not choose that. A restored service has the members of its backup.
func CheckShares(spec *v1alpha1.NetworkSpec) error {
	if spec.AllowOperatorShare || spec.RestoreFrom != nil || Desired(spec).MembersHoldShares() {
		return nil
	}
	return errors.New("no member has an encryptionKey, so the operator would hold the only recovery share, and could read all data: " +
		"add spec.members with their encryptionKey, or set spec.allowOperatorShare to true if you want that")
}
