package portal

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"

	"synod/internal/base/redact"
	"synod/internal/base/textfile"
	"synod/internal/managed/alerts"
	"synod/internal/managed/model"
	"synod/internal/managed/notify"
)

const actionAlerts = model.ProviderName + "/alerts/write"

// alertBodyMax bounds a request that changes alerts or channels, in bytes.
const alertBodyMax = 64 << 10

type alertOverview struct {
	alerts.View
	Channels []notify.ChannelView `json:"channels"`
	Mail     notify.MailView      `json:"mail"`
	// Refusal says why the caller may not change rules for all networks, or channels; "" if they may.
	Refusal string `json:"refusal,omitempty"`
	// Refusals say the same of single networks.
	Refusals []alertRefusal `json:"refusals"`
}

type alertRefusal struct {
	Network string `json:"network"`
	Why     string `json:"why"`
}

// alertsOf responds with the rules, the alerts of the networks that the caller may read, and the
// notification channels.
func (p *Portal) alertsOf(_ http.ResponseWriter, r *http.Request) (*alertOverview, error) {
	if p.c.Alerts == nil {
		return nil, &problem{http.StatusNotFound, "NoAlerts", "The managed service does not follow alert rules."}
	}
	if err := p.allow(r.Context(), model.Anywhere, actionRead, "/"); err != nil {
		return nil, err // without any role, "no alerts" would be misleading
	}
	readable := map[string]bool{}
	networks, err := p.c.Store.Networks(r.Context(), model.Filter{})
	if err != nil {
		return nil, err
	}
	refusals := []alertRefusal{}
	for _, n := range networks {
		name := strings.ToLower(n.ID.Name)
		readable[n.Instance()] = p.allow(r.Context(), model.Read, actionRead, n.ID.ResourceID()) == nil
		if readable[n.Instance()] && p.allow(r.Context(), model.Operate, actionAlerts, n.ID.ResourceID()) != nil {
			refusals = append(refusals, alertRefusal{Network: name, Why: "Needs the role operator or owner."})
		}
	}
	all := p.allow(r.Context(), model.Read, actionRead, "/") == nil // then also those of deleted networks
	out := alertOverview{Refusals: refusals, View: p.c.Alerts.View(p.c.Now(), func(instance string) bool { return all || readable[instance] }), Channels: []notify.ChannelView{}}
	if p.allow(r.Context(), model.Write, actionAlerts, "/") != nil {
		out.Refusal = "Needs the role operator or owner for everything."
	}
	if all {
		out.Channels, out.Mail = p.c.Notifier.Channels(), p.c.Notifier.MailServer()
	}
	return &out, nil
}

// alertCheck returns an error unless the caller may change the alerts of a network, or of all for "".
type alertCheck func(network string) (instance string, err error)

// changeAlerts returns a handler for a change of alerts or channels. do returns the response. It may change
// nothing before it has called allowed.
func changeAlerts[Out any](p *Portal, what string, do func(r *http.Request, allowed alertCheck) (*Out, error)) handler {
	return returns(func(w http.ResponseWriter, r *http.Request) (*Out, error) {
		if p.c.Alerts == nil {
			return nil, &problem{http.StatusNotFound, "NoAlerts", "The managed service does not follow alert rules."}
		}
		r.Body = http.MaxBytesReader(w, r.Body, alertBodyMax)
		scope, who := "/", sessionIn(r.Context())
		if err := p.c.ARM.CountWrite(w, who.who); err != nil { // each attempt adds to the audit log
			return nil, err
		}
		out, err := do(r, func(network string) (string, error) {
			if network == "" {
				return "", p.allow(r.Context(), model.Write, actionAlerts, scope)
			}
			n, err := p.named(r.Context(), network)
			if err != nil {
				return "", err
			}
			scope = n.ID.ResourceID()
			return n.Instance(), p.allow(r.Context(), model.Operate, actionAlerts, scope)
		})
		return out, p.recordAlertChange(r.Context(), err, model.AuditEntry{
			Principal: who.who.Name, Action: model.ProviderName + "/alerts/" + what, Target: scope, RequestID: who.request,
		})
	})
}

// recordAlertChange adds the result of a change to the audit log, and returns its error as users see it.
func (p *Portal) recordAlertChange(ctx context.Context, err error, entry model.AuditEntry) error {
	switch {
	case errors.Is(err, alerts.ErrInvalid), errors.Is(err, notify.ErrInvalid):
		err = &problem{http.StatusBadRequest, "InvalidInput", sentenceOf(err)}
	case errors.Is(err, notify.ErrTooMany):
		err = &problem{http.StatusTooManyRequests, "TooManyRequests", sentenceOf(err)}
	case errors.Is(err, notify.ErrNotDelivered):
		err = &problem{http.StatusBadGateway, "NotDelivered", sentenceOf(err)}
	case errors.Is(err, model.ErrNotFound):
		err = &problem{http.StatusNotFound, "NotFound", "It no longer exists."}
	}
	status := http.StatusOK
	entry.Result = "200"
	if err != nil {
		own := problemOf(err)
		status = own.status
		entry.Result = strconv.Itoa(own.status) + " " + own.code
	}
	p.c.ARM.RecordResult(ctx, status, entry)
	return err
}

func sentenceOf(err error) string { return strings.ToUpper(err.Error()[:1]) + err.Error()[1:] + "." }

func read[T any](r *http.Request) (v T, err error) {
	body, err := io.ReadAll(r.Body)
	if err == nil {
		body, err = textfile.JSONBody(body)
	}
	if err == nil {
		_, err = textfile.CheckKeys(body, &v)
	}
	if err == nil {
		dec := json.NewDecoder(bytes.NewReader(body))
		dec.DisallowUnknownFields()
		err = dec.Decode(&v)
	}
	if err != nil && !errors.Is(err, io.EOF) {
		return v, &problem{http.StatusBadRequest, "InvalidInput", fmt.Sprintf("Cannot read the request: %.200s.", err)}
	}
	return v, nil
}

type savedChannel struct {
	redact.Struct

	ID     string `json:"id"`
	Secret string `json:"secret,omitempty"`
}

// alertRoutes are the changes of alerts and channels.
func (p *Portal) alertRoutes() map[string]handler {
	done := &struct{}{}
	return map[string]handler{
		"PUT /portal/v1/alerts/rules": changeAlerts(p, "rules/write", func(r *http.Request, allowed alertCheck) (*struct{}, error) {
			s, err := read[alerts.Setting](r)
			if err == nil {
				s.Instance, err = allowed(s.Network)
			}
			if err != nil {
				return nil, err
			}
			return done, p.c.Alerts.Set(s)
		}).reads(alerts.Setting{}),
		"DELETE /portal/v1/alerts/rules/{rule}": changeAlerts(p, "rules/delete", func(r *http.Request, allowed alertCheck) (*struct{}, error) {
			instance, err := allowed(r.URL.Query().Get("network"))
			if err != nil {
				return nil, err
			}
			return done, p.c.Alerts.Reset(r.PathValue("rule"), instance)
		}).withQuery("network"),
		"POST /portal/v1/alerts/silences": changeAlerts(p, "silences/write", func(r *http.Request, allowed alertCheck) (*alerts.Silence, error) {
			s, err := read[alerts.Silence](r)
			if err == nil {
				s.Instance, err = allowed(s.Network)
			}
			if err != nil {
				return nil, err
			}
			s.By = sessionIn(r.Context()).who.Name
			s, err = p.c.Alerts.Silence(s, p.c.Now())
			return &s, err
		}).reads(alerts.Silence{}),
		"DELETE /portal/v1/alerts/silences/{id}": changeAlerts(p, "silences/delete", func(r *http.Request, allowed alertCheck) (*struct{}, error) {
			network, silenced := p.c.Alerts.SilencedNetwork(r.PathValue("id"))
			instance, err := allowed(network)
			if err == nil && instance != silenced {
				err = model.ErrNotFound
			}
			if err != nil {
				return nil, err
			}
			return done, p.c.Alerts.EndSilence(r.PathValue("id"))
		}),
		"PUT /portal/v1/alerts/channels": changeAlerts(p, "channels/write", func(r *http.Request, allowed alertCheck) (*savedChannel, error) {
			if _, err := allowed(""); err != nil {
				return nil, err
			}
			c, err := read[notify.Channel](r)
			if err != nil {
				return nil, err
			}
			added := c.ID == ""
			if c, err = p.c.Notifier.PutChannel(c); err != nil {
				return nil, err
			}
			if added {
				return &savedChannel{ID: c.ID, Secret: c.Secret}, nil // shown once
			}
			return &savedChannel{ID: c.ID}, nil
		}).reads(notify.Channel{}),
		"DELETE /portal/v1/alerts/channels/{id}": changeAlerts(p, "channels/delete", func(r *http.Request, allowed alertCheck) (*struct{}, error) {
			if _, err := allowed(""); err != nil {
				return nil, err
			}
			return done, p.c.Notifier.RemoveChannel(r.PathValue("id"))
		}),
		"POST /portal/v1/alerts/channels/{id}/test": changeAlerts(p, "channels/test", func(r *http.Request, allowed alertCheck) (*struct{}, error) {
			if _, err := allowed(""); err != nil {
				return nil, err
			}
			err := p.c.Notifier.Test(r.Context(), r.PathValue("id"), p.c.URL+"alerts")
			if err != nil && !errors.Is(err, model.ErrNotFound) {
				return nil, &problem{http.StatusBadGateway, "NotDelivered", fmt.Sprintf("The test was not delivered. %s.", err)}
			}
			return done, err
		}),
		"PUT /portal/v1/alerts/mail": changeAlerts(p, "mail/write", func(r *http.Request, allowed alertCheck) (*struct{}, error) {
			if _, err := allowed(""); err != nil {
				return nil, err
			}
			m, err := read[notify.Mail](r)
			if err != nil {
				return nil, err
			}
			return done, p.c.Notifier.SetMail(m)
		}).reads(notify.Mail{}),
	}
}
