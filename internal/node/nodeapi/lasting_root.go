package nodeapi

import (
	"synod"
	"synod/app"
	"synod/internal/crypto/identity"
	"synod/internal/node/nodewire"
	"synod/internal/store/successors"
	"synod/internal/store/tables"
)

func (n *API) lastingRoot(c *app.Context) (*nodewire.LastingRoot, error) {
	choice, err := onlyRow[tables.RootChoice](c, tables.LastingRoot, "This service has no lasting root: members first pass set_lasting_root.")
	if err != nil {
		return nil, err
	}
	root := n.Custody.Root()
	if root == nil || root.Proposal != choice.Proposal {
		return nil, rootNotReady(c)
	}
	if root.Service == nil {
		return nil, n.whyNotCertified(c, root.Certified)
	}
	return &nodewire.LastingRoot{RootCertificate: identity.CertPEM(root.Certificate), ServiceCertificate: identity.CertPEM(root.Service)}, nil
}

func rootNotReady(c *app.Context) error {
	c.SetHeader("retry-after", "1")
	return synod.Errorf(503, synod.CodeInvalidNodeState, "The lasting root is not ready. It waits until the service is open, and until retired nodes have left.")
}

// whyNotCertified is for a root that has last certified an earlier key.
func (n *API) whyNotCertified(c *app.Context, earlier string) error {
	signed, err := successors.ByMembers(c.Tx())
	if err != nil {
		return err
	}
	if signed.Lead(earlier, n.Service.KID()) {
		return rootNotReady(c)
	}
	return synod.Errorf(409, synod.CodeInvalidNodeState,
		"The lasting root does not certify this service. A majority of the members must first sign the recovery, with synod recovery approve. They sign no copy.")
}
