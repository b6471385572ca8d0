// Command synod-ledger runs one node of a ledger: a service with the API of Azure Confidential Ledger.
// Its flags and configuration are those of synod-node.
package main

import (
	"synod/internal/ledgerapp"
	"synod/serve"
)

func main() { serve.Main(ledgerapp.New()) }
