// Command bridge is a node of a network that moves money to and from other networks.
//
//	bridge --config node.json --log-level info
package main

import (
	"synod/examples/bridge/bridgeapp"
	"synod/serve"
)

func main() { serve.Main(bridgeapp.New()) }
