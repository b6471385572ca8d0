package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"synod/tools/release/image"
	"synod/tools/release/stage"
)

// packOperator writes what Kubernetes needs: the image of the operator, its Helm chart, and plain
// manifests. The stages are those of the other images.
func (b *builder) packOperator(ctx context.Context, dist string, nodes []stage.Stage) error {
	var operators []stage.Stage
	chart := []string{"-C", "operator", "run", "./internal/chart/pack", "-out", dist, "-version", b.source.version, "-time", fmt.Sprint(b.source.time.Unix())}
	for _, s := range nodes {
		chart = append(chart, "-node", s.Arch+"="+filepath.Join(s.Dir, "bin", "synod-node"))
		chart = append(chart, "-ledger", s.Arch+"="+filepath.Join(s.Dir, "bin", "synod-ledger"))
		s.Dir += "-operator"
		if err := b.compile(ctx, s, "operator", "./cmd/synod-operator"); err != nil {
			return err
		}
		if err := b.license(ctx, s, fmt.Sprintf("synod-operator-%s-image.tar/%s/usr/bin/", s.Version, s.Arch)); err != nil {
			return err
		}
		operators = append(operators, s)
	}
	if _, err := image.BuildOperator(operators, dist); err != nil {
		return err
	}
	return b.run(ctx, nil, "go", chart...)
}

// license adds the licences of Synod and of the libraries in the stage's binaries. prefix is their directory in
// the release.
func (b *builder) license(ctx context.Context, s stage.Stage, prefix string) error {
	libraries, err := b.readBinaries(ctx, s, prefix)
	if err != nil {
		return err
	}
	license, err := os.ReadFile("LICENSE")
	if err != nil {
		return err
	}
	return errors.Join(
		write(filepath.Join(s.Dir, "share", "doc", "LICENSE"), license),
		write(filepath.Join(s.Dir, "share", "doc", "THIRD-PARTY-LICENSES.txt"), notices(libraries)),
	)
}

// completion is a script that kubectl asks for the completion of a plugin's command line.
var completion = map[bool][2]string{ // by whether the platform is Windows: name and text
	false: {"kubectl_complete-synod", "#!/bin/sh\nexec kubectl-synod __complete \"$@\"\n"},
	true:  {"kubectl_complete-synod.cmd", "@kubectl-synod __complete %*\r\n"},
}

// packPlugin writes the archive with the plugin kubectl synod for the platform of a stage.
func (b *builder) packPlugin(ctx context.Context, dist string, s stage.Stage) error {
	s.Dir += "-kubectl"
	if err := b.compile(ctx, s, "operator", "./cmd/kubectl-synod"); err != nil {
		return err
	}
	directory := fmt.Sprintf("synod-kubectl-%s-%s-%s", s.Version, s.OS, s.Arch)
	if err := b.license(ctx, s, directory+"/bin/"); err != nil {
		return err
	}
	script := completion[s.OS == "windows"]
	if err := write(filepath.Join(s.Dir, "bin", script[0]), []byte(script[1])); err != nil {
		return err
	}
	return archive(s, directory, dist)
}
