package seat

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"synod"
	"synod/client"
	"synod/internal/crypto/identity"
	snapshots "synod/internal/store/snapshot"
	"synod/internal/store/tables"
	"synod/internal/store/wholefile"
)

// node is the node that runs.
type node struct {
	Process
	home    home
	code    string
	started time.Time
	target  string // the URL through which it joins; "" for a node that has started or recovered a service
	backup  string // the listBackup that it recovers, until members have signed its key; otherwise ""

	strandedSince time.Time // zero while the target responds

	seated  bool // the host has asked for the seat with it, so it may vote
	voted   bool
	vouched bool // the host has published that it has started this service

	stopJobs func() // nil until the node votes

	compared bool // the service has each commit in the directories of earlier nodes
}

// nodeID returns the ID in the certificate that a node writes at its start, or "" before that.
func (d home) nodeID() synod.NodeID {
	text, err := readOwn(d.path(NodeCertificateFile))
	if err != nil {
		return ""
	}
	cert, err := identity.ParseCertPEM(text)
	if err != nil {
		return ""
	}
	return identity.NodeIDOf(cert.PublicKey)
}

// serviceKey returns the fingerprint of the node's service, or "" before the node has made its key.
func (n *node) serviceKey() string {
	_, key := n.home.certificate(ServiceCertificateFile)
	return key
}

// joinPatience is how long a node that has not joined is kept through an outage. It is longer than an election.
// The next node would fetch the service's snapshot again, if there is a newer one by then.
const joinPatience = 10 * time.Second

// isFetching reports whether the node has a part of a snapshot. It resumes that download after an outage, and
// removes the part if it gives up. The next node would begin at the first byte.
func (n *node) isFetching() bool {
	return snapshots.IsReceiving(n.home.path(SnapshotsDir))
}

// dialOwn returns a client that reaches only the service of the host's own node.
func (h *host) dialOwn() (*client.Client, error) {
	cert, _ := h.node.home.certificate(ServiceCertificateFile)
	return dial(h.OwnURL, cert)
}

// retriesMax is low, because the host's next round repeats what has failed.
const retriesMax = 1

// dial accepts expired certificates: such a service is not lost, and only its nodes can renew them.
func dial(url string, service []byte, more ...client.Option) (*client.Client, error) {
	return client.Dial(url, append(more, client.WithServiceCertificate(service), client.WithExpiredCertificates(), client.WithRetries(retriesMax))...)
}

// startNode writes a node's files, and starts it.
func (h *host) startNode(dir home, command map[string]any, files map[string][]byte) error {
	data, err := json.Marshal(map[string]string{"seat": h.state.Seat})
	if err != nil {
		return err
	}
	err = wholefile.Write(dir.path(NodeDataFile), data, 0o600)
	if err != nil {
		return err
	}
	for name, content := range files {
		err = wholefile.Write(dir.path(name), content, 0o600)
		if err != nil {
			return err
		}
	}
	code, err := h.nextCode()
	if err != nil {
		return err
	}
	command["service_certificate_file"] = ServiceCertificateFile
	days := cmp.Or(h.state.NodeDays, tables.DefaultNodeCertDays)
	curve := cmp.Or(identity.CurveOf(files[ServiceCertificateFile]), identity.CurveOf(files[previousCertificateFile]), identity.FoundingCurve)
	process, err := h.Machine.Start(Launch{Dir: dir.dir, Command: command, CertificateDays: days, Curve: curve, Code: code})
	if err != nil {
		h.countFailure(context.Background(), code)
		return fmt.Errorf("start a node: %w", err)
	}
	h.node = &node{Process: process, home: dir, code: code, started: time.Now()}
	return nil
}

// failuresMax is the number of nodes in a row that may fail before they vote, until the host prefers other code.
const failuresMax = 3

func (h *host) countFailure(ctx context.Context, code string) {
	h.failures[code]++
	if code != "" && h.failures[code] == failuresMax {
		h.say(ctx, slog.LevelWarn, fmt.Sprintf("%d nodes with the code %s have failed before they voted: until its next start, this program prefers other allowed code", failuresMax, code))
	}
}

// nextCode chooses among the code that members allow. A release that does not run here must not keep the seat empty.
func (h *host) nextCode() (string, error) {
	working := slices.DeleteFunc(slices.Clone(h.state.Allowed), func(code string) bool { return h.failures[code] >= failuresMax })
	code, err := h.Machine.Code(working)
	if err != nil || slices.Contains(working, code) {
		return code, err
	}
	return h.Machine.Code(h.state.Allowed)
}

// stopNode ends the node, if one runs.
func (h *host) stopNode(why string) {
	if h.node == nil {
		return
	}
	h.say(context.Background(), slog.LevelInfo, "stopping the node, because "+why)
	h.node.endJobs()
	h.node.Stop()
	h.node = nil
}

// backdatedMax is how long before the present a node's certificate begins. This host's clock may be ahead of the
// others, by hours if its time zone is wrong, and they refuse a certificate that is not valid yet.
const backdatedMax = 24 * time.Hour

// certifying returns the arguments that give a node a certificate, for as long as members allow.
func (h *host) certifying(id synod.NodeID) map[string]any {
	days := min(cmp.Or(h.state.NodeDays, tables.DefaultNodeCertDays), tables.DefaultNodeCertDays)
	life := time.Duration(days) * 24 * time.Hour
	from := time.Now().Add(-min(life/10, backdatedMax))
	return map[string]any{"node_id": id, "valid_from": from.UTC().Format(time.RFC3339)}
}

// fillSeat signs the ID of the host's node.
func (h *host) fillSeat(ctx context.Context, cl *client.Client, id synod.NodeID) error {
	args := h.certifying(id)
	args["seat"] = h.state.Seat
	h.node.seated = true // also if the response is lost
	return h.act(ctx, cl, "fill_seat", args)
}
