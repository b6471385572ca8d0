// Command up runs a command, or else a shell, beside a Kubernetes that ends with it. `make
// kubernetes-shell` runs it with the images of the binaries in bin/.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"

	"synod/operator/cluster"
)

func main() {
	machines := flag.Int("machines", 3, "`number` of machines")
	images := flag.String("images", "", "`directory` with archives of images")
	flag.Usage = func() {
		fmt.Fprintln(os.Stderr, "usage: up [options] [COMMAND ARGUMENT…]")
		flag.PrintDefaults()
	}
	flag.Parse()
	archives, err := filepath.Glob(filepath.Join(*images, "*-image.tar"))
	if err == nil {
		err = run(cluster.Options{Machines: *machines, Images: archives}, flag.Args())
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "up:", err)
		os.Exit(1)
	}
}

func run(o cluster.Options, command []string) error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	c, err := cluster.Start(ctx, o)
	if err != nil {
		return err
	}
	if len(command) == 0 {
		fmt.Fprintf(os.Stderr, "Try kubectl get nodes. exit ends the cluster. Other shells need KUBECONFIG=%s\n", c.Kubeconfig())
		command = []string{"bash"}
	}
	cmd := c.Command(context.Background(), command[0], command[1:]...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = os.Stdin, os.Stdout, os.Stderr
	return errors.Join(cmd.Run(), c.Stop())
}
