package ledgerapp

import (
	"errors"
	"strconv"

	"synod"
	"synod/app"
	"synod/internal/ledgerapp/wire"
)

// fileFault is the error of a read that needs a ledger file which is missing or damaged. Its text names the file.
type fileFault interface {
	error
	NeedsOperator() bool
}

// unlessLoading returns nil for an error that can end. The response must then have the state Loading.
func unlessLoading(c *app.Context, err error) error {
	if !errors.Is(err, app.ErrNotYet) {
		return err
	}
	c.Provisional()
	c.SetHeader(wire.LoadingHeader, strconv.QuoteToASCII(err.Error()))
	fault, isOfFile := errors.AsType[fileFault](err)
	if isOfFile && fault.NeedsOperator() {
		c.SetHeader(wire.MissingHeader, strconv.QuoteToASCII(fault.Error()))
	}
	c.Response().Header.Delete("retry-after") // SDKs would take the response for a failure
	return nil
}

// nameFile returns the error of a handler. If a ledger file is missing or damaged, a follower lets the primary try. If that
// does not help, clients get a status after which they do not wait.
func nameFile(c *app.Context, err error) error {
	fault, isOfFile := errors.AsType[fileFault](err)
	if !isOfFile || !fault.NeedsOperator() {
		return err
	}
	c.Provisional()
	c.Response().Header.Delete("retry-after")
	return synod.Errorf(500, synod.CodeInternalError, "Cannot read the ledger: %s.", fault.Error())
}
