package provision

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	"synod/internal/managed/model"
	"synod/internal/managed/provision/driver"
	"synod/internal/managed/provision/member"
	"synod/internal/managed/provision/plan"
)

// followAgainAfter is the pause after a failed replacement for a new host. Other work goes on meanwhile.
const followAgainAfter = time.Minute

// asInCertificate spells an address as it is read from certificates. With another spelling, nodes would be replaced without end.
func asInCertificate(host string) string {
	ip := net.ParseIP(strings.Trim(host, "[]"))
	if ip == nil {
		return host
	}
	return ip.String()
}

func (w *worker) observeHost(ctx context.Context) plan.Host {
	h := plan.Host{Name: w.m.host, Chosen: w.m.o.SharedPort.Hosts(w.name)}
	if naming, ok := w.m.o.Driver.(driver.Naming); ok {
		hosts, err := naming.Hosts(ctx, w.name)
		if err != nil { // repairs do not depend on the names
			w.logError(ctx, "failed to read the network's names", err)
		}
		for _, host := range hosts {
			h.Chosen = append(h.Chosen, asInCertificate(host))
		}
	}
	if w.hostFailure != nil {
		h.Failure, h.Pausing = w.hostFailure.Error(), time.Since(w.hostFailed) < followAgainAfter
		h.NeedsVotes = errors.Is(w.hostFailure, member.ErrNeedsVotes)
	}
	return h
}

// noteReplacement records whether nodes can be replaced, while the network follows a new host. err is the result of the step.
func (w *worker) noteReplacement(s plan.Step, err error) {
	leaves := s.Kind == plan.StepRetire || s.Kind == plan.StepDiscard
	if !leaves && s.Kind != plan.StepStart && s.Kind != plan.StepTrust || len(w.seen.WithoutHost()) == 0 {
		return
	}
	switch {
	case errors.Is(err, member.ErrNeedsVotes):
		w.hostFailure, w.hostFailed = fmt.Errorf("%w; members can propose that for node %s", err, s.NodeID), time.Now()
	case err != nil:
		w.hostFailure, w.hostFailed = err, time.Now()
	case leaves && (s.Reason == "Ended" || s.Reason == plan.ReasonNotJoined):
		w.hostFailure, w.hostFailed = fmt.Errorf("node %d: %s", s.Ordinal, s.Message), time.Now()
	case s.Kind == plan.StepRetire:
		w.hostFailure, w.hostFailed = nil, time.Time{}
	}
}

// logHost tells whoever has restarted the server with a new host how the network follows.
func (w *worker) logHost(ctx context.Context) {
	message := w.net.Condition(model.ConditionAddressOutdated).Message
	switch {
	case message == w.hostLogged:
	case message != "":
		w.m.o.Log.InfoContext(ctx, "network follows a new host", "network", w.name, "state", message)
		w.hostLogged = message
	case w.seen.ServesHost():
		w.m.o.Log.InfoContext(ctx, "network has followed the new host", "network", w.name)
		w.hostLogged = ""
	}
}
