package nodeapi

import (
	"context"
	"encoding/hex"
	"errors"
	"log/slog"
	"strconv"
	"time"

	"synod"
	"synod/app"
	"synod/internal/crypto/attest"
	"synod/internal/node/core"
	"synod/internal/node/custody"
	"synod/internal/store/tables"
)

// freshTimeout bounds the search for new endorsements, which a node needs after an update of
// the host's firmware.
const freshTimeout = 10 * time.Second

// apiQuoteSelf answers with this node's evidence: that with which it joined, or, for a
// nonce, new evidence.
func (n *API) apiQuoteSelf(c *app.Context) error {
	if text, ok := c.Query("nonce"); ok {
		return n.answerFresh(c, text)
	}
	info, ok, err := tables.GetJSON[tables.NodeInfo](c.Tx(), tables.Nodes, []byte(n.ID.Node))
	if err != nil {
		return err
	}
	if !ok {
		return synod.Errorf(404, synod.CodeResourceNotFound, "Could not find node quote.")
	}
	return c.JSON(quoteJSON(string(n.ID.Node), info))
}

// apiKeyHolders answers with this node's record of the nodes that have had the service's key.
func (n *API) apiKeyHolders(c *app.Context) error {
	text, _ := c.Query("nonce")
	nonce, err := parseNonce(text)
	if err != nil {
		return err
	}
	signed, err := n.Gate.SignRecord(nonce)
	switch {
	case errors.Is(err, custody.ErrUnproven):
		return synod.Errorf(503, synod.CodeInvalidNodeState, "This node does not have the service's key yet: ask another node.")
	case err != nil:
		return err
	case signed == nil:
		return synod.Errorf(404, synod.CodeResourceNotFound, "This node is virtual, and keeps no record of who has had the service's key.")
	}
	return c.JSON(signed)
}

func parseNonce(text string) ([]byte, error) {
	nonce, err := hex.DecodeString(text)
	if err != nil || len(nonce) < attest.NonceMin || len(nonce) > attest.NonceMax {
		return nil, synod.Errorf(400, synod.CodeInvalidQueryParameterValue,
			"The query parameter nonce has to be %d to %d bytes in hexadecimal.", attest.NonceMin, attest.NonceMax)
	}
	return nonce, nil
}

func (n *API) answerFresh(c *app.Context, text string) error {
	nonce, err := parseNonce(text)
	if err != nil {
		return err
	}
	info := tables.NodeInfo{QuoteInfo: n.Platform.Evidence.Quote, CodeDigest: hex.EncodeToString(n.Platform.Evidence.Claims.Measurement)}
	if n.Platform.Guest != nil {
		if !n.Platform.Fresh.Begin() {
			c.SetHeader("retry-after", strconv.Itoa(int(core.FreshInterval/time.Second)))
			return synod.Errorf(503, synod.CodeNodeBusy, "The node's firmware answers one request for fresh evidence at a time. Retry later.")
		}
		defer n.Platform.Fresh.End()
		data, err := attest.ReportDataOf(n.Gate.PublicKey())
		if err != nil {
			return err
		}
		ctx, cancel := context.WithTimeout(c.Context(), freshTimeout)
		defer cancel()
		quote, err := n.Platform.Guest.AttestFresh(ctx, data, attest.BindNonce(nonce))
		if err != nil {
			n.Log.LogAttrs(ctx, slog.LevelWarn, "cannot get fresh evidence", slog.String("err", err.Error()))
			return synod.Errorf(500, synod.CodeInternalError, "The node cannot get fresh evidence. Its log has the reason.")
		}
		info.QuoteInfo = core.QuoteInfo(quote)
	}
	return c.JSON(quoteJSON(string(n.ID.Node), info))
}
