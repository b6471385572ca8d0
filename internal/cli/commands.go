package cli

// linuxCommands are the commands that run nodes or a managed service on this machine, with what
// each of them runs. They work on Linux only. A build with the tag nonodes is without them on
// Linux too, as on macOS and Windows.
var linuxCommands = map[string]string{
	"bench":    "nodes",
	"node":     "a node",
	"sandbox":  "nodes",
	"selftest": "a node",
	"server":   "a managed service",
	"sim":      "simulated nodes",
}

// IsLinuxOnly reports whether a command of the first level, such as "server", works on Linux only.
func IsLinuxOnly(name string) bool { return linuxCommands[name] != "" }
