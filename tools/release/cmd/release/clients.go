package main

import (
	"context"
	"os"
	"path/filepath"
)

// packClients writes the packages of the TypeScript and Python clients, with the release's version.
// prepare has built the first.
func (b *builder) packClients(ctx context.Context, dist string) error {
	if err := b.run(ctx, nil, "tools/python/client", "wheel", dist, b.source.version); err != nil {
		return err
	}
	// npm takes the version only from a file, so it packs a copy.
	dir := filepath.Join(b.temp, "typescript")
	if err := copyTree("clients/typescript/dist", filepath.Join(dir, "dist"), only(".js", ".ts")); err != nil {
		return err
	}
	for _, name := range []string{"package.json", "README.md", "LICENSE", "verifier.wasm"} {
		text, err := os.ReadFile(filepath.Join("clients/typescript", name)) //nolint:gosec // the names above
		if err != nil {
			return err
		}
		if err := write(filepath.Join(dir, name), text); err != nil {
			return err
		}
	}
	const pack = `cd "$1" && npm pkg set version="$2" && npm pkg delete scripts devDependencies && npm pack --silent --pack-destination "$3"`
	return b.run(ctx, nil, "sh", "-c", pack, "-", dir, b.source.version, dist)
}
