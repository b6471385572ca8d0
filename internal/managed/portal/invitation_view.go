package portal

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"time"

	"synod/client"
	"synod/internal/base/redact"
	"synod/internal/crypto/attest"
	"synod/internal/govwire/displayname"
	"synod/internal/managed/model"
	"synod/internal/node/nodewire"
)

// describeTimeout bounds the wait for a node. An invitation can be accepted without one.
const describeTimeout = 3 * time.Second

// invitationView is what the holder of a link may know before accepting.
type invitationView struct {
	Network     string    `json:"network"`
	Name        string    `json:"name"` // of the organisation
	Role        string    `json:"role" enum:"member,reader"`
	Recovery    bool      `json:"recovery"`
	InvitedBy   string    `json:"invitedBy"`
	ExpiresAt   time.Time `json:"expiresAt"`
	Purpose     string    `json:"purpose,omitempty"`     // of the network, in the inviter's words
	Application string    `json:"application,omitempty"` // with which the network was created
	Replaces    string    `json:"replaces,omitempty"`    // ID of the member whose key the new one shall replace
	Attached    bool      `json:"attached,omitempty"`    // others run the nodes

	// The following are missing if no node responds. Nodes give them to everybody.
	Members []string `json:"members,omitempty"`                           // names
	Nodes   string   `json:"nodes,omitempty" enum:"confidential,virtual"` // virtual if any node is
}

type invitationSecret struct {
	redact.Struct

	Secret string `json:"secret"`
}

// invitation shows an invitation to the holder of its link. The secret comes in the body, so that no
// log and no history has it.
func (p *Portal) invitation(w http.ResponseWriter, r *http.Request) (*invitationView, error) {
	var in invitationSecret
	if err := decode(w, r, signInMax, &in); err != nil {
		return nil, invalidBody(err, "Invalid request body. Send a JSON object with the secret of an invitation.")
	}
	var i model.Invitation
	var n model.Network
	err := p.guarded(r, func() (err error) {
		i, n, err = p.c.ARM.InvitedBy(r.Context(), in.Secret)
		return err
	})
	if err != nil {
		return nil, err
	}
	v := &invitationView{
		Network: n.ID.Name, Name: i.Name, Role: i.Role, Recovery: i.Recovery, InvitedBy: i.CreatedBy, ExpiresAt: i.ExpiresAt,
		Purpose: i.Purpose, Application: cmp.Or(n.Desired.Kind, n.Desired.AppSourceURI), Replaces: i.Replaces, Attached: n.IsAttached(),
	}
	v.Members, v.Nodes = p.describe(r.Context(), n)
	return v, nil
}

// describe asks a node for the fields Members and Nodes of an invitationView.
func (p *Portal) describe(ctx context.Context, n model.Network) (members []string, nodes string) {
	address, err := addressOf(n, "any")
	if err != nil {
		return nil, ""
	}
	c, err := p.dial(ctx, n, address)
	if err != nil {
		return nil, ""
	}
	ctx, cancel := context.WithTimeout(ctx, describeTimeout)
	defer cancel()
	return memberNames(ctx, c), kindOfNodes(ctx, c)
}

func memberNames(ctx context.Context, c *client.Client) []string {
	members, err := c.Members(ctx)
	if err != nil {
		return nil
	}
	names := make([]string, len(members))
	for i, m := range members {
		names[i] = cmp.Or(displayname.OfJSON(m.Data, m.Certificate), string(m.ID))
	}
	slices.Sort(names)
	return names
}

// kindOfNodes covers all trusted nodes, also those that the managed service does not run.
func kindOfNodes(ctx context.Context, c *client.Client) string {
	var nodes nodewire.Quotes
	if _, err := c.Get(ctx, "/node/quotes", &nodes); err != nil || len(nodes.Quotes) == 0 {
		return ""
	}
	for _, q := range nodes.Quotes {
		if !attest.Format(q.Format).IsHardware() {
			return "virtual"
		}
	}
	return "confidential"
}
