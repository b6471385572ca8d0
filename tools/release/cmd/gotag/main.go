// Command gotag makes the tag that other Go modules require (package gotag), after it has
// brought the generated files up to date. If make release has made the tag already, the command uses that tag.
//
//	go -C tools/release run ./cmd/gotag
//
// -proxy also writes the version into a directory for GOPROXY. A relative path begins at the
// repository's root.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"

	"synod/tools/release/gotag"
)

func main() {
	proxy := flag.String("proxy", "", "also write the module into this `directory`, for GOPROXY")
	path := flag.String("path", "", "the module's `address` for -proxy, such as git.example.com/group/synod.git")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	if err := run(ctx, *proxy, *path); err != nil {
		fmt.Fprintln(os.Stderr, "gotag:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, proxy, path string) error {
	if (proxy == "") != (path == "") {
		return fmt.Errorf("-proxy and -path need each other")
	}
	tag, found := gotag.Find(ctx, root)
	if !found {
		var err error
		tag, err = makeTag(ctx)
		if err != nil {
			return err
		}
	}
	fmt.Printf("%s is commit %s. Publish it: git push origin %[1]s\n", tag.Name, tag.Commit)
	if proxy == "" {
		return nil
	}
	if !filepath.IsAbs(proxy) {
		proxy = filepath.Join(root, proxy)
	}
	return tag.WriteProxy(ctx, proxy, path)
}

// root is the repository, as seen from tools/release.
const root = "../.."

func makeTag(ctx context.Context) (gotag.Tag, error) {
	for _, args := range [][]string{{"go", "run", "./tools/js-engine"}, {"go", "run", "./tools/web-api"}, {"go", "run", "./tools/client-wasm"}, {"node", "portal/build.mjs"}} {
		cmd := exec.CommandContext(ctx, args[0], args[1:]...) //nolint:gosec // the commands above
		cmd.Dir, cmd.Stdout, cmd.Stderr = root, os.Stderr, os.Stderr
		err := cmd.Run()
		if err != nil {
			return gotag.Tag{}, fmt.Errorf("%s: %w", cmd, err)
		}
	}
	return gotag.Make(ctx, root)
}
