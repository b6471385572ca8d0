package cli

import (
	"net"

	"github.com/rogpeppe/go-internal/testscript"
)

// cmdFreeAddr is "freeaddr VARIABLE…". Each variable gets a free host:port of its own, for
// commands that must publish an address before they listen on it, and so cannot take port 0.
func cmdFreeAddr(ts *testscript.TestScript, _ bool, args []string) {
	var listeners []net.Listener
	for _, variable := range args {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		ts.Check(err)
		listeners = append(listeners, listener)
		ts.Setenv(variable, listener.Addr().String())
	}
	for _, listener := range listeners {
		ts.Check(listener.Close())
	}
}
