// Command verifier is the WASI module of the TypeScript and Python clients. It reads a trust.Input from
// standard input, and writes the trust.Output to standard output, both as JSON.
package main

import (
	"encoding/json"
	"os"

	"synod/internal/verify/trust"
)

func main() {
	var in trust.Input
	var out trust.Output
	if err := json.NewDecoder(os.Stdin).Decode(&in); err != nil {
		out.Error = &trust.Error{Stage: trust.StagePolicy, Reason: trust.ReasonMalformed, Message: "the verifier's input: " + err.Error()}
	} else {
		out = trust.Check(in)
	}
	if json.NewEncoder(os.Stdout).Encode(out) != nil {
		os.Exit(1)
	}
}
