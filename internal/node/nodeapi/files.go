package nodeapi

import (
	"synod/app"
	"synod/internal/node/filesync"
)

// fileRoutes declares the endpoints for snapshots and ledger files, with the paths of CCF 7 (CCF:
// src/node/rpc/file_serving_handlers.h, doc/operations/ledger_snapshot.rst). Package filesync has their handlers.
func (n *API) fileRoutes(a *app.App) {
	// file declares GET and HEAD, and returns the endpoint for GET.
	file := func(path string, h app.Handler) *app.Endpoint {
		e := a.Get(path, h, app.MemberCert, app.NoAuth).Historical().Hide()
		a.Head(path, h, app.MemberCert, app.NoAuth).Historical().Hide()
		return e
	}
	describe(file("/snapshot", n.Files.ServeNewestSnapshot), text{
		summary: "Redirect to the newest snapshot",
		query:   []parameter{{"since", "only snapshots after this seqno; with SnapshotRead also at it"}},
	})
	describe(file("/snapshot/{snapshot_name}", n.Files.ServeSnapshot), text{
		summary:     "One snapshot file",
		description: "Needs the same rights as a ledger file, or an interface with SnapshotRead. Others learn only its name, size and digest.",
	})
	describe(a.Post("/snapshot:create", n.Files.ServeCreateSnapshot), text{
		summary:     "Take a snapshot at the next signature",
		description: "Only for trusted nodes, and on interfaces with SnapshotCreate. Other nodes redirect to the primary.",
	}).Forward(app.ForwardNever).Hide()

	const access = "Needs the certificate of a member or of a trusted node, or an interface with LedgerChunkRead."
	describe(file("/ledger_chunk", n.Files.ServeFindChunk), text{
		summary: "Redirect to the ledger file with an entry", description: access,
		query: []parameter{
			{"since", "seqno of the entry; required"},
			{"include_committed_prefix", "true: accept committed entries of an incomplete file"},
		},
	})
	describe(file("/ledger_chunk/{chunk_name}", n.Files.ServeChunk), text{summary: "One committed ledger file", description: access})
	file("/ledger-chunk", n.Files.ServeFindChunk) // the older spelling
	file("/ledger-chunk/{chunk_name}", n.Files.ServeChunk)
	describe(file(filesync.PrefixPath+"{chunk_name}", n.Files.ServePrefix), text{
		summary: "Committed entries of a ledger file that need not be complete", description: "Needs the same rights as a ledger file.",
	})
	get(a, "/ledger_chunks", n.Files.ListChunks, text{
		summary: "Committed ledger files of this node", description: access,
		query: []parameter{
			{"since", "only files with entries from this seqno on"},
			{"limit", "at most this many files. If the response has `next`, pass it as `since` for the next page"},
		},
	}, app.MemberCert, app.NoAuth).Historical().Hide()
	describe(a.Get("/ledger_entries", n.Files.ServeEntries, app.MemberCert, app.NoAuth), text{
		summary: "Committed entries, in the format of an incomplete ledger file", description: access,
		query: []parameter{{"since", "seqno of the first entry; required"}},
	}).Historical().Hide()
}
