package nodeapi

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"log/slog"
	"strconv"
	"time"

	"synod"
	"synod/app"
	"synod/internal/crypto/attest"
	"synod/internal/node/core"
	"synod/internal/node/custody"
	"synod/internal/node/nodewire"
	"synod/internal/store/founding"
	"synod/internal/store/tables"
)

// freshTimeout bounds the search for new endorsements, which a node needs after an update of
// the host's firmware.
const freshTimeout = 10 * time.Second

func (n *API) attestationRoutes(a *app.App) {
	nonce := []parameter{{"nonce", "16 to 128 hexadecimal digits: return new evidence that includes their hash"}}
	local(get(a, "/quotes/self", n.selfAttestation, text{
		summary:     "Attestation of this node",
		description: "`format`, `raw`, `endorsements`, `measurement`. With a nonce, at most one response per second; otherwise 503.",
		query:       nonce,
	}))
	local(get(a, "/attestations/self", n.selfAttestation, text{summary: "Attestation of this node", description: "Like /node/quotes/self.", query: nonce}))
	get(a, "/quotes", quotes, text{summary: "Attestations of all trusted nodes"}).ReadOnly()
	get(a, "/attestations", attestations, text{summary: "Attestations of all trusted nodes", description: "Like /node/quotes."}).ReadOnly()
	get(a, "/attestations/refused", n.refusedAttestations, text{
		summary:     "Attestations of nodes that this node has lately refused for their measurement",
		description: "Ask the primary. Anybody may have sent them, so verify them: `measurement` is empty.",
	}).NoTx()
	get(a, "/key_holders", n.keyHolders, text{
		summary: "Signed record of the code that has had the service's key",
		query:   []parameter{{"nonce", "16 to 128 hexadecimal digits; required"}},
	}).NoTx().Hide()
}

// selfAttestation returns this node's evidence: that with which it joined, or, for a
// nonce, new evidence.
func (n *API) selfAttestation(c *app.Context) (*nodewire.Attestation, error) {
	if digits, ok := c.Query("nonce"); ok {
		return n.freshAttestation(c, digits)
	}
	info, ok, err := tables.GetJSON[tables.NodeInfo](c.Tx(), tables.Nodes, []byte(n.ID.Node))
	if err != nil {
		return nil, err
	}
	if !ok {
		return nil, synod.Errorf(404, synod.CodeResourceNotFound, "Could not find node quote.")
	}
	return new(attestationOf(string(n.ID.Node), info)), nil
}

func (n *API) refusedAttestations(*app.Context) (nodewire.Attestations, error) {
	return nodewire.Attestations{Attestations: n.Admission.Refused.Recent()}, nil
}

// keyHolders returns this node's record of the nodes that have had the service's key.
func (n *API) keyHolders(c *app.Context) (*founding.SignedRecord, error) {
	digits, _ := c.Query("nonce")
	nonce, err := parseNonce(digits)
	if err != nil {
		return nil, err
	}
	signed, err := n.Custody.SignRecord(nonce)
	switch {
	case errors.Is(err, custody.ErrUnproven):
		return nil, synod.Errorf(503, synod.CodeInvalidNodeState, "This node does not have the service's key yet: ask another node.")
	case err != nil:
		return nil, err
	case signed == nil:
		return nil, synod.Errorf(404, synod.CodeResourceNotFound, "This node is virtual, and keeps no record of who has had the service's key.")
	}
	return signed, nil
}

func parseNonce(digits string) ([]byte, error) {
	nonce, err := hex.DecodeString(digits)
	if err != nil || len(nonce) < attest.NonceMin || len(nonce) > attest.NonceMax {
		return nil, synod.Errorf(400, synod.CodeInvalidQueryParameterValue,
			"The query parameter nonce has to be %d to %d bytes in hexadecimal.", attest.NonceMin, attest.NonceMax)
	}
	return nonce, nil
}

func (n *API) freshAttestation(c *app.Context, digits string) (*nodewire.Attestation, error) {
	nonce, err := parseNonce(digits)
	if err != nil {
		return nil, err
	}
	info := tables.NodeInfo{QuoteInfo: n.Platform.Evidence.Quote, CodeDigest: hex.EncodeToString(n.Platform.Evidence.Claims.Measurement)}
	if n.Platform.Guest != nil {
		if !n.Platform.Fresh.Begin() {
			c.SetHeader("retry-after", strconv.Itoa(int(core.FreshInterval/time.Second)))
			return nil, synod.Errorf(503, synod.CodeNodeBusy, "The node's firmware serves one request for fresh evidence at a time. Retry later.")
		}
		defer n.Platform.Fresh.End()
		data, err := attest.ReportDataOf(n.Platform.Evidence.Key)
		if err != nil {
			return nil, err
		}
		ctx, cancel := context.WithTimeout(c.Context(), freshTimeout)
		defer cancel()
		quote, err := n.Platform.Guest.AttestFresh(ctx, data, attest.BindNonce(nonce))
		if err != nil {
			n.Log.LogAttrs(ctx, slog.LevelWarn, "cannot get fresh evidence", slog.String("err", err.Error()))
			return nil, synod.Errorf(500, synod.CodeInternalError, "The node cannot get fresh evidence. Its log has the reason.")
		}
		info.QuoteInfo = core.QuoteInfo(quote)
	}
	return new(attestationOf(string(n.ID.Node), info)), nil
}

func attestations(c *app.Context) (nodewire.Attestations, error) {
	list := []nodewire.Attestation{}
	err := tables.EachTrustedNode(c.Tx(), func(id string, info tables.NodeInfo) { list = append(list, attestationOf(id, info)) })
	return nodewire.Attestations{Attestations: list}, err
}

func quotes(c *app.Context) (nodewire.Quotes, error) {
	all, err := attestations(c)
	return nodewire.Quotes{Quotes: all.Attestations}, err
}

func attestationOf(id string, info tables.NodeInfo) nodewire.Attestation {
	q := info.QuoteInfo
	return nodewire.Attestation{
		NodeID: id, Format: q.Format, Raw: q.Quote, Endorsements: q.Endorsements, UVMEndorsements: q.UVMEndorsements, Measurement: measurementOf(info),
	}
}

// measurementOf is the hex measurement of a node's row, or that in its virtual
// quote.
func measurementOf(info tables.NodeInfo) string {
	if info.CodeDigest != "" {
		return info.CodeDigest
	}
	var quote struct {
		Measurement string `json:"measurement"`
	}
	if json.Unmarshal(info.QuoteInfo.Quote, &quote) != nil {
		return ""
	}
	return hex.EncodeToString([]byte(quote.Measurement))
}
