package main

import (
	"os"
	"path/filepath"

	"synod/tools/release/stage"
)

// addDeploy adds the templates and scripts for clouds, without their tests.
func addDeploy(s stage.Stage) error {
	to := filepath.Join(s.Dir, "deploy")
	if err := copyTree("deploy", to, only(".md", ".sh", ".json", ".tf")); err != nil {
		return err
	}
	return os.RemoveAll(filepath.Join(to, "testdata"))
}
