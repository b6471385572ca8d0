package frontend

import (
	"synod"
	"synod/app"
	"synod/internal/consensus"
)

// storeFull responds to a write that the replica has refused for lack of memory.
func storeFull(full *consensus.StoreFullError) *app.Response {
	resp := failure(synod.Errorf(507, synod.CodeStoreFull,
		"Nothing was written: %s. Reads, deletes, writes that add no data, and governance still work. "+
			"Delete data, or move the service to nodes with more memory. Writes then resume by themselves.", full.Error()))
	resp.Header.Set("retry-after", "60") // somebody must act first
	return resp
}
