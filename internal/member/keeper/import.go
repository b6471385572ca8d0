package keeper

import (
	"context"
	"fmt"
	"slices"

	"synod/internal/base/hint"
	"synod/internal/base/words"
	"synod/internal/member/monitor"
	"synod/internal/member/state"
)

// Import gives a keeper the bans and the undecided votes in its member's file. It asks no node, and the keeper may be
// stopped or running.
func Import(ctx context.Context, o Options, file string) (state.Imported, error) {
	_, err := o.load()
	if err != nil {
		return state.Imported{}, err
	}
	f, err := state.ReadImport(file)
	if err != nil {
		return state.Imported{}, err
	}
	keys, err := monitor.Directory(o.Dir).Keys()
	if err != nil {
		return state.Imported{}, err
	}
	if !slices.ContainsFunc(f.Keys(), func(key string) bool { return slices.Contains(keys, key) }) {
		return state.Imported{}, hint.Add(
			fmt.Errorf("%s is the file of another service: it has the key %s, and the keeper has %s", file, words.ShortID(f.Key), words.ShortID(keys[0])),
			"pass the member's file "+keys[0]+".json, or that of a key which has followed it")
	}
	return o.ownState().ImportBans(ctx, keys[0], f)
}
