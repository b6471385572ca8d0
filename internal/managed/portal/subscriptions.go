package portal

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"net/http"
	"slices"
	"strings"

	"synod/client"
	"synod/internal/base/redact"
	"synod/internal/managed/azure"
	"synod/internal/managed/model"
	"synod/internal/managed/notify"
)

// ProofPrefix begins a bearer token that is an azure.KeyProof, as JSON in base64. It is valid for one request
// about subscriptions, and lets a member who has no role make it.
const ProofPrefix = "member."

var (
	errNoMemberKey = &problem{http.StatusForbidden, "NoMemberKey", "Subscriptions belong to a member's key. Sign in with that key, or send its proof."}
	errNotAMember  = &problem{http.StatusForbidden, "NotAMember", "This key is not a member of a network with that name."}
)

// SubscriptionList has the subscriptions of one member.
type SubscriptionList struct {
	Subscriptions []notify.SubscriptionView `json:"subscriptions"`
	// Email says whether the managed service can send e-mail.
	Email bool `json:"email"`
}

type confirmation struct {
	redact.Struct

	Code string `json:"code"`
}

// subscriptionRoutes need no session, because each identifies the member itself.
func (p *Portal) subscriptionRoutes() map[string]handler {
	const at = "/portal/v1/networks/{name}/subscriptions"
	done := &struct{}{}
	return map[string]handler{
		"GET " + at: returns(func(_ http.ResponseWriter, r *http.Request) (*SubscriptionList, error) {
			who, _, err := p.subscriber(r)
			if err != nil {
				return nil, err
			}
			return &SubscriptionList{p.c.Notifier.Subscriptions(who), p.c.Notifier.MailServer().Server != ""}, nil
		}),
		"POST " + at: changeSubscriptions(p, "write", func(r *http.Request, who notify.Subscriber) (*notify.SubscriptionView, error) {
			in, err := read[notify.SubscriptionRequest](r)
			if err != nil {
				return nil, err
			}
			made, err := p.c.Notifier.Subscribe(r.Context(), who, in)
			return &made, err
		}).reads(notify.SubscriptionRequest{}),
		"POST " + at + "/{id}/confirm": changeSubscriptions(p, "confirm", func(r *http.Request, who notify.Subscriber) (*struct{}, error) {
			in, err := read[confirmation](r)
			if err != nil {
				return nil, err
			}
			return done, p.c.Notifier.Confirm(who, r.PathValue("id"), in.Code)
		}).reads(confirmation{}),
		"POST " + at + "/{id}/test": changeSubscriptions(p, "test", func(r *http.Request, who notify.Subscriber) (*struct{}, error) {
			return done, p.c.Notifier.TestSubscription(r.Context(), who, r.PathValue("id"))
		}),
		"DELETE " + at + "/{id}": changeSubscriptions(p, "delete", func(r *http.Request, who notify.Subscriber) (*struct{}, error) {
			return done, p.c.Notifier.Unsubscribe(who, r.PathValue("id"))
		}),
	}
}

// changeSubscriptions returns a handler that runs do for a member, and records that in the audit log.
func changeSubscriptions[Out any](p *Portal, what string, do func(*http.Request, notify.Subscriber) (*Out, error)) handler {
	return returns(func(w http.ResponseWriter, r *http.Request) (*Out, error) {
		who, n, err := p.subscriber(r)
		if err != nil {
			return nil, err
		}
		principal := azure.Key{MemberID: who.Member}.Principal()
		if err := p.c.ARM.CountWrite(w, principal); err != nil {
			return nil, err
		}
		r.Body = http.MaxBytesReader(w, r.Body, alertBodyMax)
		out, err := do(r, who)
		return out, p.recordAlertChange(r.Context(), err, model.AuditEntry{
			Principal: principal.Name, Action: model.ProviderName + "/alerts/subscriptions/" + what, Target: n.ID.ResourceID(), RequestID: requestID(),
		})
	})
}

// subscriber identifies the member who makes a request, and its network.
func (p *Portal) subscriber(r *http.Request) (who notify.Subscriber, n model.Network, err error) {
	if p.c.Notifier == nil {
		return who, n, &problem{http.StatusNotFound, "NoAlerts", "The managed service sends no notifications."}
	}
	err = p.guarded(r, func() error {
		member, err := p.keyOfRequest(r)
		if err != nil {
			return err
		}
		n, err = p.c.Store.NetworkNamed(r.Context(), r.PathValue("name"))
		if missing(err) {
			return errNotAMember
		}
		if err != nil {
			return err
		}
		who = notify.Subscriber{Instance: n.Instance(), Network: n.ID.Name, Member: member}
		if r.Method != http.MethodPost && p.c.Notifier.Subscribers()[who] {
			return nil // a member must be able to stop the alerts of a network that is down
		}
		return p.checkMembership(r.Context(), n, member)
	})
	return who, n, err
}

// keyOfRequest returns the ID of the key that has signed the request's proof, or else has opened its session.
func (p *Portal) keyOfRequest(r *http.Request) (string, error) {
	token, hasProof := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer "+ProofPrefix)
	if !hasProof {
		s, err := p.sessionOf(r)
		if err != nil {
			return "", err
		}
		id, isKey := strings.CutPrefix(s.who.Name, model.KeyPrincipal(""))
		if !isKey || s.Token != "" { // an access token may have fewer rights than its owner
			return "", errNoMemberKey
		}
		return id, nil
	}
	var proof azure.KeyProof
	text, err := base64.StdEncoding.DecodeString(token)
	if err != nil || len(text) > signInMax || json.Unmarshal(text, &proof) != nil {
		return "", errNoMemberKey
	}
	key, err := p.provenKey(r, &proof)
	return key.MemberID, err
}

// checkMembership asks the network, because a role says nothing about that: invited keys have one before the vote.
func (p *Portal) checkMembership(ctx context.Context, n model.Network, id string) error {
	address, err := addressOf(n, "primary")
	if err != nil {
		return err
	}
	c, err := p.dial(ctx, n, address)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, previewTimeout)
	defer cancel()
	members, err := c.Members(ctx)
	if err != nil {
		return &problem{http.StatusBadGateway, "NodeUnreachable", "Cannot ask the network for its members. Try again when it responds."}
	}
	if !slices.ContainsFunc(members, func(m client.MemberInfo) bool { return string(m.ID) == id }) {
		return errNotAMember
	}
	return nil
}
