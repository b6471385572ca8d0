package proxycmd

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"strconv"

	"synod"
	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/net/forward"
)

// failure is the response for a stage.
type failure struct {
	status int
	code   string
	check  bool // a check has failed, which whoever runs the proxy must learn
}

var failures = map[client.Stage]failure{
	client.StageConnection: {http.StatusServiceUnavailable, "ServiceUnreachable", false},
	client.StageCommit:     {http.StatusGatewayTimeout, "OutcomeUnknown", false},
	client.StageIdentity:   {http.StatusBadGateway, "IdentityRefused", true},
	client.StageEvidence:   {http.StatusBadGateway, "EvidenceRefused", true},
	client.StageReceipt:    {http.StatusBadGateway, "ReceiptRefused", true},
	client.StageHistory:    {http.StatusBadGateway, "HistoryRefused", true},
	client.StageRequest:    {http.StatusBadGateway, "CheckRefused", false}, // a node has refused one of the proxy's own requests
	"":                     {http.StatusBadRequest, synod.CodeInvalidInput, false},
}

// errNoToken means that the file of --token-file has no token at the moment, for example while it is replaced.
var errNoToken = errors.New("--token-file")

// fail responds to a request for which the proxy has no verified response.
func (h *handler) fail(w http.ResponseWriter, err error) {
	stage := client.StageOf(err)
	f := failures[stage]
	if stage == "" && errors.Is(err, errNoToken) { // the request is not at fault, and after a 400 a log shipper would drop it
		f = failure{http.StatusServiceUnavailable, "TokenUnavailable", true}
	}
	if stage != "" {
		w.Header().Set(headerStage, string(stage))
	}
	// Also a graver stage can leave the outcome unknown.
	if unknown, ok := errors.AsType[*client.CommitError](err); ok && unknown.IdempotencyKey != "" {
		w.Header().Set("Idempotency-Key", unknown.IdempotencyKey)
		w.Header().Set("X-Synod-Retry", strconv.FormatUint(uint64(unknown.Since), 10))
	}
	if unproven, ok := errors.AsType[*client.ReceiptError](err); ok && !unproven.TxID.IsZero() {
		w.Header().Set(headerTxID, unproven.TxID.String())
	}
	if f.check {
		err = h.explainRollback(h.keepFork(err))
		h.warn(err.Error())
	}
	forward.Refuse(w, f.status, f.code, err.Error())
}

// notStarted gives an error of the first connection its exit code.
func (h *handler) notStarted(err error) error {
	if !failures[client.StageOf(err)].check {
		return err
	}
	err = command.Unverified(h.explainRollback(h.keepFork(err)))
	if _, unread := os.Stat(h.state); unread != nil {
		return err
	}
	return hint.Add(err, "the proxy remembers the service in "+h.state+". Remove that file only if members have explained the change")
}

// explainRollback adds the way out to the report of a rollback. Each restore of a backup causes one, and the proxy
// refuses all requests until its owner acts.
func (h *handler) explainRollback(err error) error {
	history, ok := errors.AsType[*client.HistoryError](err)
	if !ok || history.Kind != client.Rollback {
		return err
	}
	return fmt.Errorf("%w. If they have restored a backup and you accept the loss, stop the proxy, and run this command. It tells you the number "+
		"of lost transactions, which you confirm at the terminal or with --accept-loss: %s", err, h.accept)
}

// acceptCommand returns the command that moves the proxy's state on to a restored service.
func (f *flags) acceptCommand() string {
	line := "synod monitor accept --state " + hint.Quote(f.state) + " --url " + hint.Quote(f.urls[0])
	if f.files.Policy != "" {
		line += " --policy " + hint.Quote(f.files.Policy)
	}
	if f.files.ServiceCert != "" {
		line += " --service-cert " + hint.Quote(f.files.ServiceCert)
	}
	return line
}

// keepFork saves the proof of a fork, and adds its place to the error.
func (h *handler) keepFork(err error) error {
	history, ok := errors.AsType[*client.HistoryError](err)
	if !ok || history.Fork == nil {
		return err
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	name := h.state + ".fork"
	text, unsaved := json.Marshal(history.Fork)
	if unsaved == nil {
		unsaved = command.WriteFile(name, text)
	}
	if unsaved != nil {
		return fmt.Errorf("%w. The proof is not saved (%v): %s", err, unsaved, text)
	}
	return fmt.Errorf("%w. The proof is in %s", err, name)
}

// warn prints a warning, unless it is the last one again.
func (h *handler) warn(text string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if text != h.warned {
		h.warned = text
		command.Warn(h.env, "%s", text)
	}
}
