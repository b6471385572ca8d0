package gov

import (
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"synod"
	"synod/app"
	"synod/internal/script/js"
)

// Node is the node as governance sees it. It must be safe for concurrent use.
type Node interface {
	// RootAt returns the Merkle root over the ledger up to seqno.
	RootAt(seqno synod.SeqNo) ([32]byte, error)
	// Committed returns the last transaction that the service has committed.
	Committed() synod.TxID
	// Status returns the status of a transaction, as this node knows it.
	Status(synod.TxID) synod.TxStatus
	// Effects returns the functions with which apply can act on the node in tx. This
	// package replaces those for JWT signing keys.
	Effects(tx app.Tx) *js.Effects
	// OnMemberActive is called when a member that takes part in recovery becomes active in
	// tx. An open service then gives it a recovery share.
	OnMemberActive(tx app.Tx, id synod.MemberID) error
	// OpenShare decrypts a share that a member has encrypted for the service's nodes; see
	// package sharekey.
	OpenShare(id synod.MemberID, sealed []byte) ([]byte, error)
	// SubmitShare stores a recovery share in tx. It returns the number of submitted shares,
	// and whether this share is the whole key.
	SubmitShare(tx app.Tx, id synod.MemberID, share []byte) (submitted int, full bool, err error)
	// Recover begins the recovery of private data with the shares in tx. wrong has the
	// members whose shares are wrong.
	Recover(tx app.Tx) (wrong []synod.MemberID, err error)
	// ReadsPrivate reports whether this node is recovering private data.
	ReadsPrivate() bool
}

// viewer is a Node that also knows the view of a sequence number.
type viewer interface {
	ViewOf(synod.SeqNo) (synod.View, bool)
}

// Config has the parts of the /gov application. Engine, Node and Log are required.
type Config struct {
	Engine *js.Engine
	Node   Node
	Log    *slog.Logger
	// Now is the clock. Without it, as when a ledger is replayed, the limits for single
	// members do not apply: see checkAhead and checkOpen.
	Now func() time.Time
	// OnHardware makes a new constitution end all open proposals; see DropOpen.
	OnHardware bool
	// OlderNodes returns the trusted nodes that are known to run release 0.6.0. It may be nil.
	OlderNodes func() []synod.NodeID
	// Wrote is only for a replay. It reports whether the replayed transaction has written a table.
	Wrote func(table string) bool
}

// gov has the configuration of the handlers. Its only other state is the keepers' reports.
type gov struct {
	engine *js.Engine
	node   Node
	log    *slog.Logger
	now    func() time.Time
	app    *app.App

	onHardware bool
	olderNodes func() []synod.NodeID
	wrote      func(table string) bool
	reports    reports
}

// auditing reports whether an audit replays a ledger. Earlier releases and CCF wrote it under fewer limits.
func (g *gov) auditing() bool { return g.now == nil }

// Lists has the endpoints whose responses grow with the tables; see frontend.Mount.
var Lists = append([]string{
	"/members/proposals", "/service/javascript-app", "/service/javascript-modules",
	"/service/members", "/service/users", "/service/nodes", "/members", "/proposals", "/jwt_keys/all",
	"/service/ci-keys",
}, classicTablePaths()...)

// handler responds to a request whose api-version has been accepted.
type handler func(c *app.Context) error

// New returns the /gov application with the endpoints of the dated API (CCF:
// src/node/gov/handlers) and of the classic API. The dated ones have their own documents, and
// are hidden from that of the front end.
func New(cfg Config) *app.App {
	g := &gov{engine: cfg.Engine, node: cfg.Node, log: cfg.Log, now: cfg.Now, onHardware: cfg.OnHardware, wrote: cfg.Wrote, app: app.New("gov")}
	g.olderNodes = cfg.OlderNodes
	g.app.Describe("CCF Governance API",
		"This API is used to submit and query proposals which affect CCF's public governance tables.", "4.9.0")

	for _, r := range g.routes() {
		g.add(r)
	}
	g.addClassic()
	return g.app
}

// handle returns the handler for an endpoint of the dated API.
func (g *gov) handle(since version, h handler) app.Handler {
	return g.logged(func(c *app.Context) error {
		if err := since.check(c); err != nil {
			return err
		}
		return h(c)
	})
}

// logged logs each error of h once. All governance requests are public, so the log may
// contain them (CCF: src/node/gov/handlers/helpers.h, set_gov_error).
func (g *gov) logged(h handler) app.Handler {
	return func(c *app.Context) error {
		err := h(c)
		var shown *synod.Error
		if errors.As(err, &shown) {
			level := slog.LevelInfo
			if c.Request.Method == "GET" && shown.Status == 404 {
				level = slog.LevelDebug // clients ask for each ballot that may exist, which would fill the log
			}
			g.log.Log(c.Context(), level,
				fmt.Sprintf("%s %s returning error %d: %s", c.Request.Method, c.Request.Path, shown.Status, shown.Message),
				slog.String("tag", "gov"))
		}
		return err
	}
}

// internal returns an error with status 500 and a text for the member.
func internal(format string, args ...any) *synod.Error {
	return synod.Errorf(500, synod.CodeInternalError, format, args...)
}

// notRun returns the error for a script that something other than itself has stopped.
func notRun(c *app.Context, what string, err error) error {
	if busy := js.Busy(c, err); busy != nil {
		return busy
	}
	return internal("%s: %s", what, err)
}

// errTable returns the error for a table with invalid content.
func errTable(err error) *synod.Error { return internal("%s", err) }

// canonical returns JSON with sorted keys, as CCF prints it. nil becomes null.
func canonical(raw json.RawMessage) (any, error) {
	if raw == nil {
		return nil, nil
	}
	return decodeNumbers(raw)
}

// sortedKeys returns the keys of a map in ascending order.
func sortedKeys[K ~string, V any](m map[K]V) []K {
	keys := make([]K, 0, len(m))
	for k := range m {
		keys = append(keys, k)
	}
	slices.Sort(keys)
	return keys
}
