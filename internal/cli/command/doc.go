// Package command has what all commands of synod share: their environment (command.go) and its
// escaping (streams.go), results and warnings (output.go, text.go), progress (progress.go), files and
// standard input (input.go), the connection to a node (conn.go), contexts (context*.go), IDs and names as
// arguments (ids.go, resolve.go), and errors with exit codes and hints (exit.go, hints.go).
//
// Its only goroutine reads the answer to a question (prompt.go).
package command
