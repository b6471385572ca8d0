package command

import "github.com/spf13/cobra"

// ConnOf returns the connection of a running command that has called NewConn.
func ConnOf(cmd *cobra.Command) *Conn {
	n, ok := cmd.Context().Value(connKey{}).(*Conn)
	if !ok {
		panic(cmd.CommandPath() + " has no connection")
	}
	return n
}

// Env returns the environment of the connection's command.
func (n *Conn) Env() *Env { return n.env }
