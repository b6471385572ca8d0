package main

import (
	"path/filepath"

	"synod/tools/release/initdata"
)

// writeInitdata writes initdata for Kata Containers for each image of a node in dist. They are separate, so that
// the host data says which binary runs.
func writeInitdata(dist, version string) error {
	for binary, prefix := range map[string]string{"synod-node": "synod-", "synod-ledger": "synod-ledger-"} {
		text, err := initdata.Document(filepath.Join(dist, binary+"-"+version+"-image.tar"), binary)
		if err != nil || text == nil {
			return err
		}
		if err := write(filepath.Join(dist, prefix+version+"-initdata.toml"), text); err != nil {
			return err
		}
	}
	return nil
}
