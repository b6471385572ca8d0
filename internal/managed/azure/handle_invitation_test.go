package azure

import (
	"context"
	"testing"

	"synod/internal/managed/model"
)

// namesakes is a store in which each name also belongs to an older network.
type namesakes struct{ Store }

func (namesakes) NetworkNamed(_ context.Context, name string) (model.Network, error) {
	return model.Network{ID: model.NetworkID{Group: "older", Name: name}}, nil
}

func TestInvitationToHiddenNetwork(t *testing.T) {
	s := newService(t, func(c *Config) { c.PortalURL = "https://synod.example/portal/" })
	s.makeGroup(t)
	s.want(t, 201, "PUT", base+"/bank"+azure, createBody())
	s.want(t, 201, "POST", base+"/bank/invitations"+ownQuery, `{"name":"Contoso"}`)
	s.Config.Store = namesakes{s.Config.Store}
	s.want(t, 409, "POST", base+"/bank/invitations"+ownQuery, `{"name":"Contoso"}`)
}
