//go:build !linux || nonodes

package seatcmd

import (
	"errors"

	"github.com/spf13/cobra"
)

func (r *running) run(*cobra.Command, []string) error {
	return errors.New("synod seat run starts nodes, which run only on Linux: run it on the machine that hosts your node")
}
