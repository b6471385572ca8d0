package nodeapi

import (
	"sync/atomic"

	"synod"
	"synod/app"
	"synod/internal/base/shortage"
	"synod/internal/consensus"
	"synod/internal/node/config"
	"synod/internal/node/core"
	"synod/internal/node/custody"
	"synod/internal/node/filesync"
	"synod/internal/node/frontend"
	"synod/internal/node/historical"
	"synod/internal/node/host"
	"synod/internal/node/join"
	"synod/internal/node/lifecycle"
	"synod/internal/node/membership"
	"synod/internal/node/nodewire"
	"synod/internal/script/js"
	"synod/internal/store/founding"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/sharekey"
	"synod/internal/store/tables"
)

// API serves the endpoints under /node. It reads the other parts of a node.
type API struct {
	Config      *config.Config
	Log         core.Logger
	Progress    *core.Progress
	Pauses      *shortage.Pauses
	ID          *core.Identity
	ReadReplica bool
	Service     *custody.Service
	Platform    *core.Platform
	State       *core.State
	Listeners   *core.Listeners
	Store       *kv.Store
	Ledger      *ledger.Log
	Replica     *consensus.Replica
	Roster      *core.Roster
	Locator     *core.Locator
	Host        *host.Host
	History     *historical.History
	Engine      *js.Engine
	Custody     Custody

	Version string
	App     *app.App // nil: the JavaScript application that members deploy
	Front   *frontend.Server

	MemoryBudget int64 // in bytes

	Peers        *membership.Peers
	Admission    *join.Admission
	PolicyWatch  *join.PolicyWatch
	Initial      *filesync.StartSnapshot
	Backfill     *filesync.Backfill
	Scrubber     *filesync.Scrubber
	Files        *filesync.FileServer
	Recovery     *lifecycle.PublicRecovery
	Private      *lifecycle.PrivateRecovery
	Sealer       *lifecycle.Sealer
	Retention    func() *nodewire.Retention
	TokenMetrics func(*app.Context) (nodewire.KeyRefreshes, error)

	// AppEndpoints and AppModules identify the JavaScript application, for metrics.
	AppEndpoints, AppModules atomic.Uint32
	usage                    usage
	expiring                 expiringUsers
	digests                  founding.DigestCache
	foundings                atomic.Pointer[founding.Answer] // see earlier
}

// Custody is what the endpoints may ask of the key gate. None of these methods returns a secret.
type Custody interface {
	OfferShareKey(certificate string, evidence tables.QuoteInfo, shares map[synod.MemberID]tables.Bytes) (*sharekey.Offer, error)
	RekeysAfter(tx *kv.Tx, id synod.NodeID) bool
	Root() *custody.Root
	SignRecord(nonce []byte) (*founding.SignedRecord, error)
}

// Endpoints are the endpoints under /node (CCF: src/node/rpc/node_frontend.h).
func (n *API) Endpoints() *app.App {
	a := app.New("node").Describe("CCF Public Node API",
		"This API provides public, uncredentialed access to service and node state.", "4.14.0")
	n.stateRoutes(a)
	n.attestationRoutes(a)
	n.serviceRoutes(a)
	n.nodeRoutes(a)
	n.consensusRoutes(a)
	n.metricRoutes(a)
	n.expiryRoutes(a)
	n.changeRoutes(a)
	n.foundingRoutes(a)
	n.watchRoutes(a)
	n.rootRoutes(a)
	n.recoveryRoutes(a)
	n.fileRoutes(a)

	// Only nodes call these.
	a.Post("/join", n.Admission.ServeJoin, app.NoAuth).Forward(app.ForwardNever).Hide()
	a.Post("/create", refuseCreate).Hide()
	a.Post("/jwt_keys/refresh", refuseInternal).NoTx().Hide()
	a.Post("/network/nodes/set_retired_committed", refuseInternal).NoTx().Hide()
	return a
}

func refuseCreate(*app.Context) error {
	return synod.Errorf(403, synod.CodeInternalError, "Node is not in initial state.")
}

// refuseInternal refuses every request. In CCF, nodes send these requests to themselves with
// their own key. Synod's nodes do this work without a request.
func refuseInternal(*app.Context) error {
	return synod.Errorf(401, synod.CodeInvalidAuthenticationInfo, "Only nodes may call this endpoint")
}
