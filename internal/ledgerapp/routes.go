package ledgerapp

import (
	"reflect"

	"synod"
	"synod/app"
	"synod/internal/base/holders"
	"synod/internal/ledgerapp/wire"
)

// manageBodyMax is for users and roles, whose lists need many times their size in memory.
const manageBodyMax = 1 << 20

// ledger has what one node keeps outside the key-value store.
type ledger struct {
	index      *app.KeyIndex // by listKey
	byMetadata *app.KeyIndex // by writerKey, fileKey, timedKey and resetKey
	closed     *app.KeyIndex // closed manifests, by periodKey
}

// New returns the application for one node.
func New() *app.App {
	a := app.New("ledger").Describe("Ledger", "An append-only store with the API of Azure Confidential Ledger.", wire.APIVersion)
	a.NameAccessTables(granted.Name(), assigned.Name(), roles.Name(), holders.EndedByAdministrators)
	a.AnnounceExpiry(listCredentials)
	// Ledgers keep these indexes. TestIndexesKeepTheirVersion fails if a function changes without its version.
	l := &ledger{
		index:      a.IndexBy("entries", recordsMap, unlessBlank(listKeysOf)).Version("1"),
		byMetadata: a.IndexBy("metadata", metadataMap, unlessBlank(metadataKeysOf)).Version("1"),
		closed:     a.IndexBy("manifests", manifestMap, unlessBlank(closedKeysOf)).Version("1"),
	}
	a.BeforeHorizon(l.beforeHorizon)

	addAppendRoutes(a)
	route(a, "GET", "/transactions", mayRead, l.listEntries, "Lists committed entries.")
	route(a, "GET", "/transactions/current", mayRead, currentEntry, "Returns the newest entry of a collection.")
	route(a, "GET", "/transactions/{transactionId}", mayRead, l.entryAt, "Returns the newest entry of a collection at a transaction.")
	route(a, "GET", "/transactions/{transactionId}/status", anyUser, statusOf, "Says whether a transaction is committed.")
	route(a, "GET", "/transactions/{transactionId}/receipt", mayRead, receiptOf, "Returns a receipt, with the entry that it proves.")
	route(a, "GET", "/entryCount", mayRead, l.countEntries, "Counts committed entries.")
	route(a, "POST", "/manifests", mayRead, l.writeManifest, "Writes a manifest, whose receipt proves that an export is complete.")
	route(a, "POST", "/timeResets", mayManage, l.resetTime, "Sets the time of new entries back, after a clock was ahead.")
	route(a, "GET", "/collections", mayRead, listCollections, "Lists the collections.")
	route(a, "GET", "/collections/tags", mayRead, listTags, "Lists the tags of a collection.")
	route(a, "GET", "/sources", mayRead, sourceOf, "Says how many entries a source has written.").Forward(app.ForwardAlways)

	for _, form := range []userForm{{path: "/users"}, {path: "/ledgerUsers", allRoles: true}} {
		route(a, "GET", form.path, mayManage, form.list, "Lists the users.")
		route(a, "GET", form.path+"/{userId}", anyUser, form.get, "Returns a user.")
		route(a, "PATCH", form.path+"/{userId}", mayManage, form.set, "Creates a user, or replaces its roles.")
		route(a, "DELETE", form.path+"/{userId}", mayManage, deleteUser, "Removes a user.")
	}
	route(a, "GET", "/roles", mayManage, getRoles, "Returns one role, or all custom roles.")
	route(a, "PUT", "/roles", mayManage, setRoles, "Creates or replaces custom roles.")
	route(a, "PATCH", "/roles", mayManage, setRoles, "Adds actions to custom roles.")
	route(a, "DELETE", "/roles", mayManage, deleteRole, "Removes a custom role, also from its users.")

	route(a, "GET", "/ledger", anyUser, about, "Returns the ledger's type, and the caller's roles.")
	route(a, "GET", "/governance/constitution", anyUser, constitution, "Returns the constitution.")
	route(a, "GET", "/governance/members", anyUser, members, "Lists the members.")
	route(a, "GET", "/enclaveQuotes", anyUser, quotes, "Returns the attestation reports of the nodes.")

	for _, path := range []string{"/userDefinedEndpoints", "/userDefinedEndpoints/{part}", "/userDefinedFunctions", "/userDefinedFunctions/{id}"} {
		for _, method := range []string{"GET", "PUT", "POST", "PATCH", "DELETE"} {
			a.Handle(method, path, func(*app.Context) error { return noUserCode() }, app.NoAuth).NoTx().Hide()
		}
	}
	return a
}

// route declares an endpoint for users with a right. It refuses others before it reads their input.
func route[In, Out any](a *app.App, method, path string, need rights, f func(*app.Context, In) (Out, error), summary string) *app.Endpoint {
	e := app.Typed(a, method, path, f, app.JWT, app.AnyCert).Summary(summary, "")
	e.Authorize(func(c *app.Context) error { return authorize(c, need) })
	typed, known := e.Handler, parametersOf(reflect.TypeFor[In]())
	e.Handler = func(c *app.Context) error {
		if size := len(c.Request.Body); need == mayManage && size > manageBodyMax {
			return synod.Errorf(413, synod.CodeRequestBodyTooLarge, "The body has %d bytes; the maximum is %d. Send several requests.", size, manageBodyMax)
		}
		if err := checkQuery(c, known); err != nil {
			return err
		}
		if err := checkLists(c.Request); err != nil {
			return err
		}
		return nameFile(c, typed(c))
	}
	if method == "GET" {
		e.ReadOnly()
	}
	return e
}

func noUserCode() error {
	return synod.Errorf(400, wire.CodeNoUserCode,
		"This ledger has no user-defined endpoints, functions or hooks, because an administrator could change code without a vote. "+
			"To run your own code, create a network for an application, and deploy it by a proposal: synod app deploy (set_js_app).")
}
