package main

import (
	"path/filepath"

	"synod/tools/release/initdata"
)

// writeInitdata writes the initdata for Kata Containers that allows the node's image in dist.
func writeInitdata(dist, version string) error {
	text, err := initdata.Document(filepath.Join(dist, "synod-node-"+version+"-image.tar"))
	if err != nil || text == nil {
		return err
	}
	return write(filepath.Join(dist, "synod-"+version+"-initdata.toml"), text)
}
