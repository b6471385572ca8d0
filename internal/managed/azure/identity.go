package azure

import (
	"errors"
	"net/http"

	"synod/internal/managed/api"
	"synod/internal/managed/model"
)

// The identity service returns the certificate of a network to a client that knows its name. As in
// Azure, it needs no authentication. Clients have to trust its response, or check it with the
// evidence of the nodes and with receipts.

// identity responds to GET /ledgerIdentity/{name}. Its errors have the form of Azure's data plane, with
// an inner error. The api-version is optional.
func (s *Server) identity(c *call) (*api.LedgerIdentity, error) {
	name := c.params["name"]
	n, err := s.Store.NetworkNamed(c.r.Context(), name)
	switch {
	case errors.Is(err, model.ErrNotFound) || err == nil && n.Desired.Deleted:
		return nil, s.identityMissing(c, CodeNotFound, "Network not found.")
	case err != nil:
		return nil, err
	case n.Status.ServiceCertificate == "":
		c.w.Header().Set("Retry-After", "1")
		return nil, s.identityMissing(c, CodeResourceNotReady, "The network is being created and has no identity yet. Retry later.")
	}
	out := api.LedgerIdentity{
		LedgerID: n.ID.Name, Certificate: n.Status.ServiceCertificate, Previous: n.Status.PreviousIdentities,
		Nodes: []api.NodeIdentity{}, ConstitutionDigest: n.Status.ConstitutionDigest, AppURI: n.Status.AppURI,
	}
	if out.Previous == nil {
		out.Previous = []model.Identity{}
	}
	for _, node := range n.Status.Nodes {
		if node.NodeID != "" && node.Role != model.RoleRetired {
			out.Nodes = append(out.Nodes, api.NodeIdentity{NodeID: node.NodeID, Address: node.Address, Evidence: node.Evidence})
		}
	}
	return &out, nil
}

func (s *Server) identityMissing(c *call, code, message string) error {
	c.w.Header().Set("x-ms-error-code", code)
	var body struct {
		Error struct {
			Code  string `json:"code"`
			Inner struct {
				Code string `json:"code"`
			} `json:"innererror"`
			Message string `json:"message"`
		} `json:"error"`
	}
	body.Error.Code, body.Error.Inner.Code, body.Error.Message = code, code, message
	return c.respond(http.StatusNotFound, body)
}
