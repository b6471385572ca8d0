package main

import (
	"path/filepath"

	"synod/tools/release/stage"
)

// addDeploy adds the templates and scripts for clouds, without their tests.
func addDeploy(s stage.Stage) error {
	return copyTree("deploy", filepath.Join(s.Dir, "deploy"), only(".md", ".sh", ".json", ".tf"))
}
