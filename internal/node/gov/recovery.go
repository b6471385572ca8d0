package gov

import (
	"errors"
	"fmt"
	"log/slog"

	"synod"
	"synod/app"
	"synod/internal/base/shortage"
	"synod/internal/store/secrets"
	"synod/internal/store/tables"
)

// The error codes for a share that the service does not expect (CCF:
// include/ccf/odata_error.h).
const (
	codeNotWaitingForShares = "ServiceNotWaitingForRecoveryShares"
	codeAlreadyRecovering   = "NodeAlreadyRecovering"
)

// encryptedShare returns a member's encrypted recovery share.
func (g *gov) encryptedShare(c *app.Context) error {
	id, err := pathMember(c)
	if err != nil {
		return err
	}
	share, err := shareOf(c.Tx(), id)
	if err != nil {
		return err
	}
	return c.JSON(shareJSON{share, id})
}

// shareJSON is a member's recovery share in the API's format.
type shareJSON struct {
	EncryptedShare tables.Bytes   `json:"encryptedShare"`
	MemberID       synod.MemberID `json:"memberId"`
}

func shareOf(tx app.Tx, id synod.MemberID) (tables.Bytes, error) {
	shares, ok, err := tables.GetJSON[tables.RecoveryShares](tx, tables.Shares, tables.UnitKey())
	if err != nil {
		return nil, errTable(err)
	}
	if !ok {
		return nil, internal("Failed to retrieve current recovery shares info")
	}
	share, ok := shares.EncryptedShares[id]
	if !ok {
		return nil, synod.Errorf(404, synod.CodeResourceNotFound, "Recovery share not found for member %s.", id)
	}
	return share, nil
}

// recoveryJSON is the progress of a recovery in the API's format.
type recoveryJSON struct {
	FullKeySubmitted  bool   `json:"fullKeySubmitted"`
	Message           string `json:"message"`
	RecoveryThreshold uint64 `json:"recoveryThreshold"`
	SubmittedCount    int    `json:"submittedCount"`
}

func (g *gov) recover(c *app.Context) error {
	if err := g.checkWaiting(c); err != nil {
		return err
	}
	if _, err := pathMember(c); err != nil {
		return err
	}
	if _, err := ownPath(c); err != nil {
		return err
	}
	return g.takeShare(c, func(r recoveryJSON) any { return r })
}

// checkWaiting refuses a share that the service does not expect.
func (g *gov) checkWaiting(c *app.Context) error {
	info, _, err := tables.GetJSON[tables.ServiceInfo](c.Tx(), tables.Service, tables.UnitKey())
	if err != nil {
		return errTable(err)
	}
	if info.Status != tables.ServiceWaitingForRecoveryShares {
		return synod.Errorf(403, codeNotWaitingForShares, "Service is not waiting for recovery shares.")
	}
	if g.node.ReadsPrivate() {
		return synod.Errorf(403, codeAlreadyRecovering, "Node is already recovering private ledger.")
	}
	return nil
}

// takeShare accepts the caller's recovery share. When there are enough shares, the recovery
// of private data begins (CCF: src/node/gov/handlers/recovery.h).
func (g *gov) takeShare(c *app.Context, response func(recoveryJSON) any) error {
	var signed struct {
		Share tables.Bytes `json:"share"`
		// EncryptedShare is set if the share is sent through a party that must not read it.
		EncryptedShare tables.Bytes `json:"encryptedShare"`
	}
	if err := signedJSON(c, &signed); err != nil {
		return err
	}
	config, _, err := tables.GetJSON[tables.ServiceConfig](c.Tx(), tables.ServiceConfiguration, tables.UnitKey())
	if err != nil {
		return errTable(err)
	}
	result := recoveryJSON{RecoveryThreshold: config.RecoveryThreshold}
	step, err := g.useShare(c, signed.Share, signed.EncryptedShare, &result)
	switch {
	case err == nil:
		return c.JSON(response(result))
	case isTooLate(err):
		return err
	case step == decryptShare:
		return synod.Errorf(400, synod.CodeInvalidInput,
			"Cannot decrypt the encrypted share: it was made for another service or by another member. Encrypt it again with the key from /node/recovery/share_key.")
	case step == storeShare && errors.Is(err, secrets.ErrShares):
		return synod.Errorf(400, synod.CodeInvalidInput, "Not a valid recovery share. Decrypt the value returned by /gov/recovery/encrypted-shares/%s and submit the result.", c.Caller.ID)
	case step == storeShare:
		return g.errHidden(c, "Error submitting recovery shares.", err)
	case shortage.Cause(err) != nil:
		return g.errHidden(c, fmt.Sprintf("Failed to initiate private recovery: %v. The service keeps the other shares. Submit this one again later.", shortage.Cause(err)), err)
	case errors.Is(err, secrets.ErrShares):
		// Keep the submitted shares, because one more may be enough.
		g.log.WarnContext(c.Context(), "The submitted recovery shares do not open the ledger secret", slog.String("tag", "gov"), slog.String("err", err.Error()))
		c.SetApplyWrites(true)
		return internal("Failed to initiate private recovery. The %d submitted shares do not match each other: at least one is wrong. "+
			"The service keeps them, and recovers when enough shares are valid. A member who may have submitted a wrong share can submit it again.", result.SubmittedCount)
	}
	// The members must submit their shares again. This change is kept.
	c.Tx().Clear(tables.SubmittedShares)
	c.SetApplyWrites(true)
	return g.errHidden(c, "Failed to initiate private recovery.", err)
}

type shareStep int

const (
	decryptShare shareStep = iota
	storeShare
	combineShares
)

// useShare fills in the result, and returns the last step that it has begun.
func (g *gov) useShare(c *app.Context, share, encrypted []byte, result *recoveryJSON) (_ shareStep, err error) {
	id := synod.MemberID(c.Caller.ID)
	if len(encrypted) > 0 {
		share, err = g.node.OpenShare(id, encrypted)
		if err != nil {
			return decryptShare, err
		}
	}
	submitted, full, err := g.node.SubmitShare(c.Tx(), id, share)
	clear(share)
	if err != nil {
		return storeShare, err
	}
	result.SubmittedCount = submitted
	result.FullKeySubmitted = full
	result.Message = fmt.Sprintf("%d/%d recovery shares successfully submitted", submitted, result.RecoveryThreshold)
	if full {
		result.Message = "Full recovery key successfully submitted"
	}
	if !full && uint64(submitted) < result.RecoveryThreshold { //nolint:gosec // a count
		return storeShare, nil
	}
	result.Message += "\nEnd of recovery procedure initiated"
	wrong, err := g.node.Recover(c.Tx())
	if err != nil {
		return combineShares, err
	}
	for _, id := range wrong {
		result.Message += fmt.Sprintf("\nThe share of member %s is wrong and was not used", string(id))
		g.log.WarnContext(c.Context(), "A member has submitted a wrong recovery share", slog.String("tag", "gov"), slog.String("member", string(id)))
	}
	return combineShares, nil
}

// isTooLate reports whether other shares have been enough since checkWaiting.
func isTooLate(err error) bool {
	refusal, ok := errors.AsType[*synod.Error](err)
	return ok && refusal.Code == codeAlreadyRecovering
}

// errHidden returns an error with status 500. As in CCF, its cause is only in the log.
func (g *gov) errHidden(c *app.Context, text string, cause error) error {
	g.log.InfoContext(c.Context(), text, slog.String("tag", "gov"), slog.String("err", cause.Error()))
	return internal("%s", text)
}
