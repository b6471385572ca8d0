package main

import (
	"os"
	"path/filepath"
	"testing"

	"synod/tools/release/stage"
)

func TestTemplatesShipWithoutTheirTests(t *testing.T) {
	s := stage.Stage{Dir: t.TempDir()}
	t.Chdir("../../../..")
	if err := addDeploy(s); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]bool{
		"README.md": true, "common.sh": true, "azure-containers/node.json": true, "azure-vms/template.json": true, "google-tdx/main.tf": true,
		"testdata": false, "deploy_test.go": false,
	} {
		if _, err := os.Stat(filepath.Join(s.Dir, "deploy", name)); (err == nil) != want {
			t.Errorf("%s: got %v, want it there: %t", name, err, want)
		}
	}
}
