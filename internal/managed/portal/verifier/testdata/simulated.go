package main

import (
	"os"

	"synod/internal/crypto/attest/simulated"
)

// The table of recoveries lays this file over the package. With a build tag instead, one wrong flag would
// make a release that trusts simulated chips.
func init() { simulatedRoots = simulated.Trusted(os.Getenv("SYNOD_SIMULATED_ROOTS")) }
